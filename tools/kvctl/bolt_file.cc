// A page: id 8, flags 2, count 2, overflow 4, and `count` elements of 16 bytes. All is little-endian.
// An element of a branch: key's offset 4, key's size 4, page 8. Of a leaf: flags 4, offset 4, key's size 4,
// value's size 4. Offsets count from the element.
#include "kvctl/bolt_file.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace kvbus::kvctl {
namespace {

constexpr std::size_t page_head_bytes = 16, element_bytes = 16, bucket_head_bytes = 16;
constexpr std::uint64_t branch_page = 1, leaf_page = 2;

// 0 beyond the end.
std::uint64_t little_endian(std::string_view bytes, std::size_t offset, std::size_t size) {
    if (offset + size > bytes.size()) return 0;
    std::uint64_t number = 0;
    for (std::size_t i = size; i-- > 0;)
        number = number << 8 | static_cast<unsigned char>(bytes[offset + i]);
    return number;
}

struct BoltMeta {
    std::size_t page_bytes;
    std::uint64_t root;
    std::uint64_t transaction;
};

// Magic 4, version 4, page size 4, flags 4, root 16, free list 8, pages 8, transaction 8, and FNV-1a of
// these.
std::optional<BoltMeta> meta_at(std::string_view bytes, std::size_t offset) {
    const std::string_view meta = bytes.substr(std::min(bytes.size(), offset + page_head_bytes));
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const unsigned char byte : meta.substr(0, 56))
        hash = (hash ^ byte) * 0x100000001b3;
    if (little_endian(meta, 0, 4) != 0xed0cdaed || little_endian(meta, 4, 4) != 2 ||
        little_endian(meta, 56, 8) != hash || little_endian(meta, 8, 4) < 512)
        return std::nullopt;
    return BoltMeta{little_endian(meta, 8, 4), little_endian(meta, 16, 8), little_endian(meta, 48, 8)};
}

Error damaged_page() {
    return {Code::damaged, "a page of the snapshot is missing or makes no sense; save it again"};
}

}  // namespace

// There are two meta pages, which are written in turn.
Result<BoltFile> BoltFile::open(std::string_view bytes) {
    std::optional<BoltMeta> meta = meta_at(bytes, 0);
    const std::optional<BoltMeta> second = meta_at(bytes, meta ? meta->page_bytes : 4096);
    if (!meta || (second && second->transaction > meta->transaction)) meta = second;
    if (!meta) return Error{Code::damaged, "it is no snapshot of etcd; 'etcdctl snapshot save' makes one"};
    return BoltFile(bytes, meta->page_bytes, meta->root);
}

std::string_view BoltFile::from_page(std::uint64_t id) const {
    return id < bytes_.size() / page_bytes_ ? bytes_.substr(id * page_bytes_) : std::string_view();
}

// The value of a bucket names its root page; with 0, that page follows in the value.
Result<void> BoltFile::for_each_in(std::string_view bucket, const Visit& visit) const {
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

Result<void> BoltFile::walk(std::string_view top, const Visit& visit) const {
    std::size_t elements_left = bytes_.size() / element_bytes;  // pages may lead in a circle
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
            if (Result<void> visited =
                    visit(element.substr(at, key_bytes), element.substr(at + key_bytes, value_bytes));
                !visited)
                return visited;
        }
    }
    return {};
}

}  // namespace kvbus::kvctl
