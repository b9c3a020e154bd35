#include "storage/history/block_file.h"

#include <array>

#include <fmt/format.h>
#include <zstd.h>

#include "base/check.h"
#include "base/hash.h"
#include "wire/big_endian.h"

namespace kvbus::storage {
namespace {

// The head has seven numbers of eight bytes, and their hash. The hash's seed is the format's version.
using HeadNumbers = std::array<std::uint64_t, 7>;
constexpr std::size_t block_head_bytes = sizeof(HeadNumbers) + sizeof(std::uint64_t);
constexpr std::uint64_t block_format = 1;
constexpr std::uint32_t section_bytes_max = 64 << 20;  // A block may end with two of the largest values.
constexpr int compression_level = 1;

Error damaged_block(const File& file, std::uint64_t offset) {
    return {Code::damaged, fmt::format("{} is damaged at byte {}", file.path().native(), offset)};
}

}  // namespace

struct BlockCodec::Contexts {
    std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> compression{ZSTD_createCCtx(), ZSTD_freeCCtx};
    std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> decompression{ZSTD_createDCtx(), ZSTD_freeDCtx};
};

BlockCodec::BlockCodec() : contexts_(std::make_unique<Contexts>()) {}
BlockCodec::~BlockCodec() = default;

std::string BlockCodec::encode(const wire::HistoryBlock& block) {
    const std::string index = block.index();
    std::string out(
        block_head_bytes + ZSTD_compressBound(index.size()) + ZSTD_compressBound(block.values.size()), '\0');
    std::size_t size = block_head_bytes;
    // Returns the section's sizes as one number, and its hash.
    const auto add_section = [&](std::string_view plain) {
        const std::size_t bytes =
            ZSTD_compressCCtx(contexts_->compression.get(), out.data() + size, out.size() - size,
                              plain.data(), plain.size(), compression_level);
        KV_CHECK(ZSTD_isError(bytes) == 0 && bytes <= section_bytes_max, "a block cannot be compressed");
        const std::uint64_t hash = hash_bytes({out.data() + std::exchange(size, size + bytes), bytes});
        return std::pair{std::uint64_t{bytes} << 32 | plain.size(), hash};
    };
    const auto [index_sizes, index_hash] = add_section(index);
    const auto [values_sizes, values_hash] = add_section(block.values);
    const auto& times = block.preamble.times;
    const auto last_time = static_cast<std::uint64_t>(times.empty() ? 0 : times.back().end.count());
    char* at = out.data();
    for (const std::uint64_t number : HeadNumbers{block.end.revision.value, block.end.offset, last_time,
                                                  index_sizes, index_hash, values_sizes, values_hash})
        wire::store_big_endian(std::exchange(at, at + sizeof number), number);
    wire::store_big_endian(at, hash_bytes({out.data(), sizeof(HeadNumbers)}, block_format));
    out.resize(size);
    return out;
}

Result<std::string> BlockCodec::read(const File& file, const BlockSection& section) {
    const Result<std::string> compressed = read_compressed(file, section);
    if (!compressed) return compressed.error();
    std::string plain(section.plain_bytes, '\0');
    if (ZSTD_decompressDCtx(contexts_->decompression.get(), plain.data(), plain.size(), compressed->data(),
                            compressed->size()) != plain.size())
        return damaged_block(file, section.offset);
    return plain;
}

Result<BlockHead> read_block_head(const File& file, std::uint64_t offset) {
    std::array<char, block_head_bytes> bytes{};
    const Result<std::size_t> read = file.read(bytes, offset);
    if (!read) return read.error();
    const auto number = [&](std::size_t index) {
        return wire::load_big_endian<std::uint64_t>(bytes.data() + index * sizeof(std::uint64_t));
    };
    const auto section = [&](std::uint64_t at, std::size_t index) {
        return BlockSection{at, static_cast<std::uint32_t>(number(index) >> 32),
                            static_cast<std::uint32_t>(number(index)), number(index + 1)};
    };
    if (*read < bytes.size() || number(7) != hash_bytes({bytes.data(), sizeof(HeadNumbers)}, block_format))
        return damaged_block(file, offset);
    const BlockSection index = section(offset + block_head_bytes, 3);
    return BlockHead{{Revision{number(0)}, number(1)},
                     std::chrono::milliseconds{number(2)},
                     index,
                     section(index.offset + index.bytes, 5)};
}

Result<std::string> read_compressed(const File& file, const BlockSection& section) {
    if (std::max(section.bytes, section.plain_bytes) > section_bytes_max)
        return damaged_block(file, section.offset);
    std::string bytes(section.bytes, '\0');
    const Result<std::size_t> read = file.read(bytes, section.offset);
    if (!read) return read.error();
    if (*read < bytes.size() || hash_bytes(bytes) != section.hash) return damaged_block(file, section.offset);
    return bytes;
}

}  // namespace kvbus::storage
