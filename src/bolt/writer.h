// Writes the trees of a bbolt file from their leaves up, with the memory of one node for each level. Pure.
//
// The first pages of a file name its last one. To send a file while it is made, measure the same items first.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvbus::bolt {

using PageId = std::uint64_t;

// The contents of a meta page.
struct FileRoot {
    PageId root = 0;  // Root page of the tree of buckets.
    std::uint64_t pages = 0;
    std::uint64_t transaction = 1;
    bool has_free_list = true;
};

// Returns the pages that precede those of a Writer. bbolt uses the root with the higher transaction.
[[nodiscard]] std::string first_pages(const FileRoot& first, const FileRoot& second);
[[nodiscard]] std::string first_pages(const FileRoot& root);

struct Item {
    std::string key;
    std::string value;
};

class Writer {
  public:
    enum class Mode : std::uint8_t { writes, measures };
    explicit Writer(Mode mode = Mode::writes) : mode_(mode) {}

    // The keys of one tree must rise. The value is the concatenation of its parts.
    void add(std::string_view key, std::initializer_list<std::string_view> value);
    void add_bucket(std::string_view name, PageId root);
    // Returns the root of the items since the last call.
    [[nodiscard]] PageId finish_tree();
    [[nodiscard]] PageId add_tree(const std::vector<Item>& items);

    [[nodiscard]] std::uint64_t pages() const { return pages_; }  // The first pages count too.
    [[nodiscard]] std::string& output() { return output_; }       // The caller may remove finished pages.

  private:
    struct Element {
        std::size_t offset;  // The key begins there in the node's data.
        std::size_t key_bytes;
        std::uint64_t value_bytes_or_child;
        bool is_bucket = false;
    };
    struct Child {
        std::string first_key;
        PageId page;
    };
    struct Node {
        std::vector<Element> elements;
        std::string data;  // While measuring, it is empty.
        std::size_t data_bytes = 0;
        std::string first_key;
        std::optional<Child> next;  // A branch adds each child late, so that its last node gets two.
    };

    void append(std::size_t level, std::string_view key, std::initializer_list<std::string_view> value);
    void add_child(std::size_t level, Child child);
    void append_next(std::size_t level);
    void close_if_full(std::size_t level, std::size_t more_bytes);
    [[nodiscard]] Child close(std::size_t level);

    Mode mode_;
    std::vector<Node> levels_{1};  // The open leaf comes first, and then its open ancestors.
    std::uint64_t pages_ = 3;
    std::string output_;
};

}  // namespace kvbus::bolt
