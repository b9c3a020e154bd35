// The format of bbolt's files, in which etcd keeps its data and its snapshots. All numbers are little-endian.
//
// A page:                id 8, kind 2, count 2, further pages that it takes 4; then `count` elements.
// An element of a branch: key's offset 4, key's size 4, page 8. Offsets count from the element.
// An element of a leaf:  flags 4, key's offset 4, key's size 4, value's size 4. The value follows the key.
// The value of a bucket: root page 8, sequence 8. With root 0, that page follows in the value.
// A meta page:           magic 4, version 4, page size 4, flags 4, the bucket of all buckets 16, free list 8,
//                        pages 8, transaction 8, and the hash of these 8. Pages 0 and 1 are written in turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvbus::bolt {

constexpr std::uint64_t magic = 0xed0cdaed, format_version = 2;
constexpr std::size_t usual_page_bytes = 4096;
constexpr std::size_t page_head_bytes = 16, element_bytes = 16, bucket_head_bytes = 16;
constexpr std::uint64_t branch_page = 1, leaf_page = 2, meta_page = 4, free_list_page = 16;
constexpr std::uint64_t bucket_flag = 1;  // Marks a leaf element whose value is a bucket.

// FNV-1a.
constexpr std::uint64_t hash_of_meta(std::string_view meta) {
    std::uint64_t hash = 0xcbf29ce484222325;
    for (const unsigned char byte : meta.substr(0, 56))
        hash = (hash ^ byte) * 0x100000001b3;
    return hash;
}

}  // namespace kvbus::bolt
