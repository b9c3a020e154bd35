#include "wire/archive.h"

#include <array>
#include <charconv>
#include <cstdio>

#include "base/hash.h"
#include "wire/big_endian.h"
#include "wire/limits.h"
#include "wire/stored_record.h"

namespace kvbus::wire {
namespace {

// The head has the record's size, its complement and a hash, so a damaged size is not mistaken for the end.
constexpr std::size_t archived_head_bytes = 16;
constexpr std::size_t archived_bytes_max = limits::peer_frame_bytes_max;

}  // namespace

std::string text_of(const SegmentName& name) {
    std::array<char, 48> text{};
    std::snprintf(text.data(), text.size(), "%016jx-%020ju.kva", std::uintmax_t{name.cluster.value},
                  std::uintmax_t{name.first.value});
    return text.data();
}

std::optional<SegmentName> segment_name_of(std::string_view file) {
    constexpr std::size_t cluster_digits = 16;
    if (file.size() <= cluster_digits) return std::nullopt;
    SegmentName name;
    std::from_chars(file.begin(), file.begin() + cluster_digits, name.cluster.value, 16);
    std::from_chars(file.begin() + cluster_digits + 1, file.end(), name.first.value);
    return name.first && text_of(name) == file ? std::optional(name) : std::nullopt;
}

void append_archived(std::string& out, ClusterId cluster, const ArchivedEntry& archived) {
    std::string record;
    write_stored(record, [&](auto& io) {
        archived_fields(io, archived.entry, archived.written, archived.state_hash);
    });
    const auto size = static_cast<std::uint32_t>(record.size());
    std::array<char, archived_head_bytes> head{};
    store_big_endian(head.data(), size);
    store_big_endian(head.data() + 4, ~size);
    store_big_endian(head.data() + 8, hash_bytes(record, cluster.value));
    out.append(head.data(), head.size()).append(record);
}

Result<std::optional<ArchivedEntry>> SegmentReader::next() {
    if (!read(archived_head_bytes)) return end();
    const auto size = load_big_endian<std::uint32_t>(bytes_.data());
    const auto hash = load_big_endian<std::uint64_t>(bytes_.data() + 8);
    if (load_big_endian<std::uint32_t>(bytes_.data() + 4) != ~size || size > archived_bytes_max)
        return damaged("no entry begins there");
    if (!read(size)) return end();
    if (hash_bytes(bytes_, cluster_.value) != hash)
        return damaged("the hash of the entry is not that of its bytes");
    ArchivedEntry archived;
    const auto decoded = read_stored("archived entry", bytes_, [&](auto& io, std::uint64_t) {
        archived_fields(io, archived.entry, archived.written, archived.state_hash);
    });
    if (!decoded) return decoded.error();
    if (archived.entry.id.index != next_) return damaged("it is not entry " + std::to_string(next_.value));
    next_ = next_ + 1;
    offset_ += archived_head_bytes + size;
    return std::optional(std::move(archived));
}

bool SegmentReader::read(std::size_t size) {
    bytes_.resize(size);
    return static_cast<bool>(in_.read(bytes_.data(), static_cast<std::streamsize>(size)));
}

Result<std::optional<ArchivedEntry>> SegmentReader::end() const {
    if (!in_.eof()) return Error{Code::io, "it cannot be read at byte " + std::to_string(offset_)};
    return std::optional<ArchivedEntry>();
}

Error SegmentReader::damaged(std::string_view what) const {
    return {Code::damaged, "at byte " + std::to_string(offset_) + ": " + std::string(what)};
}

}  // namespace kvbus::wire
