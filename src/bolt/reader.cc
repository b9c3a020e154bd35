#include "bolt/reader.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "bolt/format.h"

namespace kvbus::bolt {
namespace {

// Returns 0 beyond the end of `bytes`.
std::uint64_t little_endian(std::string_view bytes, std::size_t offset, std::size_t size) {
    if (offset + size > bytes.size()) return 0;
    std::uint64_t number = 0;
    for (std::size_t i = size; i-- > 0;)
        number = number << 8 | static_cast<unsigned char>(bytes[offset + i]);
    return number;
}

struct Meta {
    std::size_t page_bytes;
    std::uint64_t root;
    std::uint64_t transaction;
};

std::optional<Meta> meta_at(std::string_view bytes, std::size_t offset) {
    const std::string_view meta = bytes.substr(std::min(bytes.size(), offset + page_head_bytes));
    if (little_endian(meta, 0, 4) != magic || little_endian(meta, 4, 4) != format_version ||
        little_endian(meta, 56, 8) != hash_of_meta(meta) || little_endian(meta, 8, 4) < 512)
        return std::nullopt;
    return Meta{little_endian(meta, 8, 4), little_endian(meta, 16, 8), little_endian(meta, 48, 8)};
}

Error damaged_page() {
    return {Code::damaged, "a page of the snapshot is missing or makes no sense; save it again"};
}

}  // namespace

Result<Reader> Reader::open(std::string_view bytes) {
    std::optional<Meta> meta = meta_at(bytes, 0);
    const std::optional<Meta> second = meta_at(bytes, meta ? meta->page_bytes : usual_page_bytes);
    if (!meta || (second && second->transaction > meta->transaction)) meta = second;
    if (!meta) return Error{Code::damaged, "it is no snapshot of etcd; 'etcdctl snapshot save' makes one"};
    return Reader(bytes, meta->page_bytes, meta->root);
}

std::string_view Reader::from_page(std::uint64_t id) const {
    return id < bytes_.size() / page_bytes_ ? bytes_.substr(id * page_bytes_) : std::string_view();
}

Result<void> Reader::for_each_in(std::string_view bucket, const Visit& visit) const {
    std::optional<std::string_view> found;
    Result<void> searched = walk(from_page(root_), [&](std::string_view name, std::string_view value) {
        if (name == bucket) found = value;
        return Result<void>{};
    });
    if (!searched || !found) return searched;
    if (found->size() < bucket_head_bytes) return damaged_page();
    const std::uint64_t root = little_endian(*found, 0, 8);
    return walk(root == 0 ? found->substr(bucket_head_bytes) : from_page(root), visit);
}

Result<void> Reader::walk(std::string_view top, const Visit& visit) const {
    std::size_t elements_left = bytes_.size() / element_bytes;  // Damaged pages may form a cycle.
    for (std::vector<std::string_view> pages{top}; !pages.empty();) {
        const std::string_view page = pages.back();
        pages.pop_back();
        const std::uint64_t kind = little_endian(page, 8, 2), count = little_endian(page, 10, 2);
        if ((kind != branch_page && kind != leaf_page) || count > elements_left ||
            page.size() < page_head_bytes + count * element_bytes)
            return damaged_page();
        elements_left -= count;
        for (std::size_t i = 0; i < count; ++i) {
            const std::string_view element =
                page.substr(page_head_bytes + (kind == leaf_page ? i : count - 1 - i) * element_bytes);
            if (kind == branch_page) {
                pages.push_back(from_page(little_endian(element, 8, 8)));
                continue;
            }
            const std::size_t at = little_endian(element, 4, 4), key_bytes = little_endian(element, 8, 4),
                              value_bytes = little_endian(element, 12, 4);
            if (at + key_bytes + value_bytes > element.size()) return damaged_page();
            Result<void> visited =
                visit(element.substr(at, key_bytes), element.substr(at + key_bytes, value_bytes));
            if (!visited) return visited;
        }
    }
    return {};
}

}  // namespace kvbus::bolt
