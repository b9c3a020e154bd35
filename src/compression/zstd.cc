#include "compression/zstd.h"

#include <memory>
#include <utility>

#include <zstd.h>

#include "base/check.h"

namespace kvbus {
namespace {

constexpr int compression_level = 1;
// Level 1 alone looks back only 512 KiB. A whole input is in memory anyway, so a larger window costs nothing.
constexpr int window_log = 23;
// With level 1's own table of 64 KiB, an object's siblings are forgotten before it comes. One of 256 KiB
// finds longer matches, which is both faster and smaller.
constexpr int hash_log = 16;
constexpr std::size_t sample_count = 4;
constexpr std::size_t sample_bytes = 8 << 10;

bool saves_a_quarter(std::size_t compressed_bytes, std::size_t plain_bytes) {
    return compressed_bytes <= plain_bytes - plain_bytes / 4;
}

}  // namespace

Compressor::Compressor() : context_(ZSTD_createCCtx()) {
    KV_CHECK(context_ != nullptr, "there is no memory for compression");
    for (const auto& [parameter, value] : {std::pair(ZSTD_c_compressionLevel, compression_level),
                                           {ZSTD_c_windowLog, window_log},
                                           {ZSTD_c_hashLog, hash_log}})
        KV_CHECK(ZSTD_isError(ZSTD_CCtx_setParameter(context_, parameter, value)) == 0,
                 "libzstd lacks a parameter");
}

Compressor::~Compressor() {
    ZSTD_freeCCtx(context_);
}

void Compressor::append(std::string& out, std::string_view plain) {
    // A string would fill all of the bound with zeros, though most frames need a small part of it.
    const std::size_t bound = ZSTD_compressBound(plain.size());
    const auto frame = std::make_unique_for_overwrite<char[]>(bound);
    const std::size_t bytes = ZSTD_compress2(context_, frame.get(), bound, plain.data(), plain.size());
    KV_CHECK(ZSTD_isError(bytes) == 0, "compression into a buffer of the bound's size cannot fail");
    out.append(frame.get(), bytes);
}

// A sample misses repetitions at a distance, so it is trusted only after input that did not shrink.
std::optional<std::string> Compressor::compress_if_smaller(std::string head, std::string_view plain) {
    if (!last_shrank_ && !sample_shrinks(plain)) return std::nullopt;
    append(head, plain);
    last_shrank_ = saves_a_quarter(head.size(), plain.size());
    return last_shrank_ ? std::optional(std::move(head)) : std::nullopt;
}

bool Compressor::sample_shrinks(std::string_view plain) {
    if (plain.size() <= sample_count * sample_bytes) return true;
    std::string frame;
    for (std::size_t index = 0; index < sample_count; ++index, frame.clear()) {
        append(frame, plain.substr(plain.size() / sample_count * index, sample_bytes));
        if (saves_a_quarter(frame.size(), sample_bytes)) return true;
    }
    return false;
}

std::optional<std::string> decompress(std::string_view frame, std::size_t plain_bytes) {
    if (ZSTD_getFrameContentSize(frame.data(), frame.size()) != plain_bytes) return std::nullopt;
    std::string plain(plain_bytes, '\0');
    if (ZSTD_decompress(plain.data(), plain.size(), frame.data(), frame.size()) != plain.size())
        return std::nullopt;
    return plain;
}

}  // namespace kvbus
