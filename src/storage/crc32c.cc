#include "storage/crc32c.h"

#include <algorithm>
#include <string>

#include <dlfcn.h>
#include <isa-l/crc.h>

#include "base/log.h"
#include "base/random.h"

namespace kvbus::storage {

std::uint32_t hardware_crc32c(std::uint32_t crc, const char* bytes, std::size_t size) {
    constexpr std::size_t step_max = 1 << 30;  // ISA-L takes an int, and a pointer that it only reads
    auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes));
    for (std::size_t at = 0; at < size; at += step_max)
        crc = ~crc32_iscsi(data + at, static_cast<int>(std::min(size - at, step_max)), ~crc);
    return crc;
}

Crc32c verified_crc32c(Crc32c fast, Crc32c reference) {
    constexpr std::size_t size_max = 40'000;  // Exceeds a block of the write-ahead log.
    constexpr std::size_t alignments = 16;
    Random random(1);
    std::string sample(size_max + alignments, '\0');
    std::ranges::generate(sample, [&] { return static_cast<char>(random.next()); });
    std::uint32_t crc = 0;
    for (std::size_t size = 0; size <= size_max; size += 1 + size / 16) {
        const char* bytes = sample.data() + random.below(alignments);
        const std::uint32_t expected = reference(crc, bytes, size);
        if (fast(crc, bytes, size) != expected) {
            log_warn("the CRC32C of libisal differs from RocksDB's; the log uses RocksDB's, which is slower");
            return reference;
        }
        crc = expected;
    }
    return fast;
}

Crc32c crc32c_for_rocksdb() {
    static const Crc32c chosen = [] {
        const auto own = reinterpret_cast<Crc32c>(dlsym(RTLD_NEXT, "_ZN7rocksdb6crc32c6ExtendEjPKcm"));
        return own == nullptr ? hardware_crc32c
                              : verified_crc32c(hardware_crc32c, own);  // null: never called
    }();
    return chosen;
}

}  // namespace kvbus::storage

namespace rocksdb::crc32c {

// NOLINTNEXTLINE(readability-identifier-naming): RocksDB's name
std::uint32_t Extend(std::uint32_t crc, const char* bytes, std::size_t size) {
    return kvbus::storage::crc32c_for_rocksdb()(crc, bytes, size);
}

}  // namespace rocksdb::crc32c
