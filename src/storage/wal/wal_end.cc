#include "storage/wal/wal_end.h"

#include <algorithm>
#include <array>
#include <bit>

#include "storage/wal/fragment.h"
#include "storage/wal/sectors.h"

namespace kvbus::storage {
namespace {

constexpr std::size_t header_bytes = Fragment::header_bytes;

constexpr auto crc_table = [] {
    constexpr std::uint32_t castagnoli = 0x82f63b78;
    std::array<std::uint32_t, 256> table{};
    for (std::uint32_t byte = 0; byte < table.size(); ++byte) {
        std::uint32_t crc = byte;
        for (int bit = 0; bit < 8; ++bit)
            crc = (crc >> 1) ^ ((crc & 1) != 0 ? castagnoli : 0);
        table[byte] = crc;
    }
    return table;
}();

constexpr std::uint32_t add_byte(std::uint32_t crc, unsigned char byte) {
    return crc_table[(crc ^ byte) & 0xff] ^ (crc >> 8);
}

// Whether a sector, or the part of it that lies between `begin` and `end`, reads as zeros.
bool has_zero_sector(std::string_view wal, std::size_t begin, std::size_t end, std::size_t sector) {
    for (std::size_t from = begin; from < end;) {
        const std::size_t to = std::min(end, from - from % sector + sector);
        if (wal.substr(from, to - from).find_first_not_of('\0') == std::string_view::npos) return true;
        from = to;
    }
    return false;
}

// Returns the offset of the first invalid record, or else of the last one. Checksums are optional.
std::size_t last_begin(std::string_view wal, std::size_t sector, bool by_checksums) {
    std::size_t begin = 0;
    bool is_open = false;
    for (std::size_t at = 0; at < wal.size();) {
        if (end_of_block(at) - at < header_bytes) {
            at = end_of_block(at);
            continue;
        }
        if (!is_open) begin = at;
        if (wal.size() - at < header_bytes) break;
        const Fragment fragment(wal, at);
        const bool fits = is_open ? fragment.continues_record() : fragment.begins_record();
        if (!fits || fragment.end > std::min(end_of_block(at), wal.size())) break;
        // A header across two sectors can lose its length and keep its type, and then leads into the data.
        const bool is_suspect = by_checksums || has_zero_sector(wal, at, at + header_bytes, sector);
        if (is_suspect && !fragment.has_valid_checksum()) break;
        is_open = !fragment.ends_record();
        at = fragment.end;
    }
    return begin;
}

// What a flipped bit changes in a checksum follows from its distance from the end alone.
bool is_one_flipped_bit(const Fragment& fragment) {
    const std::uint32_t right = checksum_of(fragment.summed);
    if (std::has_single_bit(fragment.checksum ^ right)) return true;
    const std::uint32_t change = crc_in(fragment.checksum) ^ crc_in(right);
    std::array<std::uint32_t, 8> changes{};
    for (std::size_t bit = 0; bit < changes.size(); ++bit)
        changes[bit] = crc_table[std::size_t{1} << bit];
    for (std::size_t distance = 0; distance < fragment.summed.size(); ++distance) {
        if (std::ranges::find(changes, change) != changes.end()) return true;
        for (std::uint32_t& each : changes)
            each = add_byte(each, 0);
    }
    return false;
}

enum class Part : std::uint8_t { whole, torn, maybe_flipped, damaged };

// Classifies the part of the last record that lies in one block.
Part judge_part(std::string_view wal, std::size_t at, bool is_first, std::size_t sector) {
    std::size_t end = std::min(end_of_block(at), wal.size());
    if (end - at < header_bytes) return Part::torn;
    const Fragment fragment(wal, at);
    if (fragment.end < end && end_of_block(at) - fragment.end < header_bytes) end = fragment.end;
    const bool fits = is_first ? fragment.begins_record() : fragment.continues_record();
    if (fits && fragment.end == end && fragment.has_valid_checksum()) return Part::whole;

    if (has_zero_sector(wal, at, at + header_bytes, sector)) return Part::torn;
    // If the fragment ends before the data does, either a later write follows or its length is wrong.
    if (!fits || fragment.end < end || fragment.end > end_of_block(at)) return Part::damaged;
    if (fragment.end > end) {
        const bool is_all_there = fragment.checksum == checksum_of(wal.substr(at + 6, end - at - 6));
        return is_all_there ? Part::damaged : Part::torn;
    }
    if (!has_zero_sector(wal, at, end, sector)) return Part::damaged;
    return is_one_flipped_bit(fragment) ? Part::maybe_flipped : Part::torn;
}

LastRecord judge(std::string_view wal, std::size_t begin, std::size_t sector) {
    int torn = 0, flipped = 0;
    bool has_end = true;
    for (std::size_t at = begin; at < wal.size(); at = end_of_block(at)) {
        const Part part = judge_part(wal, at, at == begin, sector);
        if (part == Part::damaged) return LastRecord::damaged;
        torn += part == Part::torn ? 1 : 0;
        flipped += part == Part::maybe_flipped ? 1 : 0;
        has_end = part == Part::whole ? Fragment(wal, at).ends_record() : true;
    }
    // The zeros of the one suspect part may be data, and then one flipped bit is all that is wrong.
    if (torn == 0 && flipped == 1 && has_end) return LastRecord::damaged;
    return torn + flipped == 0 && has_end ? LastRecord::whole : LastRecord::torn;
}

// Whether a whole record begins anywhere after `begin`, which shows that the one there was synced before. Its
// data begin with the number of its first write, which distinguishes it from what a value may hold.
bool has_later_record(std::string_view wal, std::size_t begin, std::uint64_t durable) {
    constexpr std::size_t number_bytes = 8, batch_header_bytes = 12;
    constexpr std::uint64_t later_max = std::uint64_t{1} << 32;
    for (std::size_t at = begin + 1; at + header_bytes + batch_header_bytes <= wal.size(); ++at) {
        const std::uint64_t number = little_endian(wal.substr(at + header_bytes, number_bytes));
        if (number <= durable || number - durable > later_max) continue;
        const Fragment fragment(wal, at);
        const bool fits = fragment.begins_record() && fragment.end <= std::min(end_of_block(at), wal.size());
        if (fits && fragment.has_valid_checksum()) return true;
    }
    return false;
}

}  // namespace

WalEnd end_of_wal(std::string_view wal, std::uint64_t durable, std::size_t sector) {
    WalEnd end{.begin = last_begin(wal, sector, false)};
    end.last = judge(wal, end.begin, sector);
    if (end.last != LastRecord::torn) return end;
    const bool is_whole_before = last_begin(wal, sector, true) == end.begin;
    if (!is_whole_before || has_later_record(wal, end.begin, durable)) end.last = LastRecord::damaged;
    return end;
}

std::optional<std::size_t> torn_end_of_manifest(std::string_view manifest) {
    constexpr std::size_t synced_together_max = 16 << 10;  // An edit has some 200 bytes.
    const std::size_t begin = last_begin(manifest, sector_bytes, true);
    const LastRecord last = judge(manifest, begin, sector_bytes);
    if (last == LastRecord::whole || manifest.size() - begin > synced_together_max) return std::nullopt;
    if (last == LastRecord::torn) return begin;
    const bool is_torn = has_zero_sector(manifest, begin, manifest.size(), sector_bytes) &&
                         !is_one_flipped_bit(Fragment(manifest, begin));
    return is_torn ? std::optional(begin) : std::nullopt;
}

}  // namespace kvbus::storage
