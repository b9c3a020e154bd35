#include "storage/wal/sectors.h"

#include <bit>
#include <cstring>

#include "base/hash.h"
#include "wire/big_endian.h"

namespace kvbus::storage {
namespace {

// A trailer is a number of 64 bits: the stamp, a parity bit for the length, and the length.
constexpr int stamp_shift = 16;
constexpr std::uint64_t parity_bit = 1 << 15;

}  // namespace

// Half of the stamp is the number, so stamps of different segments differ. The other half is its hash, so
// they differ in many bits.
SectorStamp::SectorStamp(std::uint64_t segment)
    : segment_(segment),
      stamp_((segment & 0xffffff) << 24 | (hash_bytes("kvbus segment", segment) & 0xffffff)) {
    stamp_ = (stamp_ & ~std::uint64_t{1}) | (std::popcount(stamp_ >> 1) & 1);  // Parity: never in just one.
}

void SectorStamp::seal(char* sector, std::size_t used) const {
    std::memset(sector + used, 0, sector_content_bytes - used);
    const std::uint64_t parity = std::popcount(used) % 2 == 1 ? parity_bit : 0;
    wire::store_big_endian<std::uint64_t>(sector + sector_content_bytes,
                                          stamp_ << stamp_shift | parity | used);
}

bool SectorStamp::is_garbled(const char* sector) const {
    const auto trailer = wire::load_big_endian<std::uint64_t>(sector + sector_content_bytes);
    const std::uint64_t stamp = trailer >> stamp_shift;
    const std::uint64_t writer = segment_ - ((segment_ - (stamp >> 24)) & 0xffffff);
    return trailer != 0 && stamp != SectorStamp(writer).stamp_ &&
           stamp != SectorStamp(writer + (1 << 24)).stamp_;
}

std::optional<std::size_t> SectorStamp::unseal(std::span<char> sectors) const {
    std::size_t size = 0;
    for (std::size_t number = 0; number < sectors.size() / sector_bytes; ++number) {
        const char* sector = sectors.data() + number * sector_bytes;
        const auto trailer = wire::load_big_endian<std::uint64_t>(sector + sector_content_bytes);
        const std::uint64_t difference = (trailer >> stamp_shift) ^ stamp_;
        if (std::has_single_bit(difference)) return std::nullopt;
        if (difference != 0) continue;
        const std::size_t used = trailer % parity_bit;
        if (used > sector_content_bytes || std::popcount(trailer) % 2 == 1) return std::nullopt;
        const std::size_t begin = number * sector_content_bytes;
        std::memset(sectors.data() + size, 0, begin - size);
        std::memmove(sectors.data() + begin, sector, used);
        size = begin + used;
    }
    return size;
}

}  // namespace kvbus::storage
