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

// The writer fetches each item twice instead of keeping it. Items are numbered in key order.
struct Bucket {
    std::string name;
    std::size_t count = 0;
    std::function<Item(std::size_t)> item{};
};

class Writer {
  public:
    explicit Writer(std::vector<Bucket> buckets);  // The buckets must be sorted by name.

    [[nodiscard]] std::uint64_t bytes_left() const;
    // Returns whole pages with at least `bytes` bytes, or all that remain.
    [[nodiscard]] std::string next(std::size_t bytes);

  private:
    // A branch or a leaf.
    struct Node {
        bool is_leaf;
        std::size_t bucket;
        std::size_t first;  // It indexes the bucket's items in a leaf, and `nodes_` in a branch.
        std::size_t count;
        std::uint64_t page;
        std::string first_key;
    };

    [[nodiscard]] std::uint64_t lay_out(std::size_t bucket);  // Returns the bucket's root page.
    void lay_out_level(bool is_leaf, std::size_t bucket, std::size_t first, std::size_t end);
    [[nodiscard]] Item item_at(const Node& node, std::size_t index) const;
    void append_first_pages(std::string& out) const;
    void append(std::string& out, const Node& node) const;

    std::vector<Bucket> buckets_;  // The last one is the root bucket.
    std::vector<Node> nodes_;      // They are in page order.
    std::uint64_t pages_;
    std::size_t nodes_written_ = 0;
};

}  // namespace kvbus::bolt
