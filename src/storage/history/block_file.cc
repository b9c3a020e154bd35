#include "storage/history/block_file.h"

#include <array>

#include <fmt/format.h>

#include "base/check.h"
#include "base/hash.h"
#include "wire/big_endian.h"

namespace kvbus::storage {
namespace {

using HeadNumbers = std::array<std::uint64_t, 7>;
static_assert(block_head_bytes == sizeof(HeadNumbers) + sizeof(std::uint64_t));
constexpr std::uint64_t block_format = 1;              // The seed of the head's hash.
constexpr std::uint32_t section_bytes_max = 64 << 20;  // A block may end with two of the largest values.

Error damaged_block(const File& file, std::uint64_t offset) {
    return {Code::damaged, fmt::format("{} is damaged at byte {}", file.path().native(), offset)};
}

bool is_intact(std::string_view bytes, const BlockSection& section) {
    return bytes.size() == section.bytes && hash_bytes(bytes) == section.hash;
}

}  // namespace

std::uint64_t BlockHead::offset() const {
    return index.offset - block_head_bytes;
}

std::string encode_block(const wire::HistoryBlock& block, Compressor& compressor) {
    std::string out(block_head_bytes, '\0');
    // Returns the section's sizes as one number, and its hash.
    const auto add_section = [&](std::string_view plain) {
        const std::size_t begin = out.size();
        compressor.append(out, plain);
        const std::string_view frame = std::string_view(out).substr(begin);
        KV_CHECK(frame.size() <= section_bytes_max, "a block is too large");
        return std::pair{std::uint64_t{frame.size()} << 32 | plain.size(), hash_bytes(frame)};
    };
    const auto [index_sizes, index_hash] = add_section(block.index());
    const auto [values_sizes, values_hash] = add_section(block.values);
    const auto& times = block.preamble.times;
    const auto last_time = static_cast<std::uint64_t>(times.empty() ? 0 : times.back().end.count());
    char* at = out.data();
    for (const std::uint64_t number : HeadNumbers{block.end.revision.value, block.end.offset, last_time,
                                                  index_sizes, index_hash, values_sizes, values_hash})
        wire::store_big_endian(std::exchange(at, at + sizeof number), number);
    wire::store_big_endian(at, hash_bytes({out.data(), sizeof(HeadNumbers)}, block_format));
    return out;
}

std::optional<BlockHead> decode_block_head(std::string_view bytes, std::uint64_t offset) {
    if (bytes.size() < block_head_bytes) return std::nullopt;
    const auto number = [&](std::size_t index) {
        return wire::load_big_endian<std::uint64_t>(bytes.data() + index * sizeof(std::uint64_t));
    };
    const auto section = [&](std::uint64_t at, std::size_t index) {
        return BlockSection{at, static_cast<std::uint32_t>(number(index) >> 32),
                            static_cast<std::uint32_t>(number(index)), number(index + 1)};
    };
    if (number(7) != hash_bytes(bytes.substr(0, sizeof(HeadNumbers)), block_format)) return std::nullopt;
    const BlockSection index = section(offset + block_head_bytes, 3);
    const BlockSection values = section(index.offset + index.bytes, 5);
    if (std::max({index.bytes, index.plain_bytes, values.bytes, values.plain_bytes}) > section_bytes_max)
        return std::nullopt;
    return BlockHead{{Revision{number(0)}, number(1)}, std::chrono::milliseconds{number(2)}, index, values};
}

std::optional<std::string> decode_section(std::string_view bytes, const BlockSection& section) {
    return is_intact(bytes, section) ? decompress(bytes, section.plain_bytes) : std::nullopt;
}

Result<BlockHead> read_block_head(const File& file, std::uint64_t offset) {
    std::array<char, block_head_bytes> bytes{};
    const Result<std::size_t> read = file.read(bytes, offset);
    if (!read) return read.error();
    const std::optional<BlockHead> head = decode_block_head({bytes.data(), *read}, offset);
    if (!head) return damaged_block(file, offset);
    return *head;
}

Result<std::string> read_compressed(const File& file, const BlockSection& section) {
    std::string bytes(section.bytes, '\0');
    const Result<std::size_t> read = file.read(bytes, section.offset);
    if (!read) return read.error();
    if (!is_intact({bytes.data(), *read}, section)) return damaged_block(file, section.offset);
    return bytes;
}

Result<std::string> read_section(const File& file, const BlockSection& section) {
    const Result<std::string> compressed = read_compressed(file, section);
    if (!compressed) return compressed.error();
    std::optional<std::string> plain = decompress(*compressed, section.plain_bytes);
    if (!plain) return damaged_block(file, section.offset);
    return std::move(*plain);
}

}  // namespace kvbus::storage
