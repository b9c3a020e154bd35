// Writes a bbolt file from its first byte to its last, so that it can be sent while it is made. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace kvbus::bolt {

struct Item {
    std::string key;
    std::string value;
};

// Its items are asked for twice, so that none is kept. They are numbered in the order of their keys.
struct Bucket {
    std::string name;
    std::size_t count = 0;
    std::function<Item(std::size_t)> item{};
};

class Writer {
  public:
    explicit Writer(std::vector<Bucket> buckets);  // in the order of their names

    [[nodiscard]] std::uint64_t bytes_left() const;
    // Whole pages: at least so many bytes, or all that are left.
    [[nodiscard]] std::string next(std::size_t bytes);

  private:
    // A branch or a leaf.
    struct Node {
        bool is_leaf;
        std::size_t bucket;
        std::size_t first;  // of the bucket's items, or of the nodes
        std::size_t count;
        std::uint64_t page;
        std::string first_key;
    };

    [[nodiscard]] std::uint64_t lay_out(std::size_t bucket);  // returns its root page
    void lay_out_level(bool is_leaf, std::size_t bucket, std::size_t first, std::size_t end);
    [[nodiscard]] Item item_at(const Node& node, std::size_t place) const;
    void append_first_pages(std::string& out) const;
    void append(std::string& out, const Node& node) const;

    std::vector<Bucket> buckets_;  // and behind them the bucket of all buckets
    std::vector<Node> nodes_;      // in the order of their pages
    std::uint64_t pages_;
    std::size_t nodes_written_ = 0;
};

}  // namespace kvbus::bolt
