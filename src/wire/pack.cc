#include "wire/pack.h"

#include <limits>

#include <msgpack/pack.hpp>

#include "base/check.h"

namespace kvbus::wire {
namespace {

using Msgpack = msgpack::packer<Packer>;

std::uint32_t packed_length(std::size_t size) {
    KV_CHECK(size <= std::numeric_limits<std::uint32_t>::max(), "more than msgpack can express");
    return static_cast<std::uint32_t>(size);
}

}  // namespace

void Packer::nil() {
    Msgpack(*this).pack_nil();
}
void Packer::boolean(bool value) {
    if (value) {
        Msgpack(*this).pack_true();
    } else {
        Msgpack(*this).pack_false();
    }
}
// flatten: once inlined, the size of each write is a constant.
[[gnu::flatten]] void Packer::wide_uint(std::uint64_t number) {
    Msgpack(*this).pack_uint64(number);
}
[[gnu::flatten]] void Packer::integer(std::int64_t number) {
    Msgpack(*this).pack_int64(number);
}
void Packer::int64(std::int64_t number) {
    Msgpack(*this).pack_fix_int64(number);
}
[[gnu::flatten]] void Packer::array(std::size_t count) {
    Msgpack(*this).pack_array(packed_length(count));
}
void Packer::bytes_header(std::size_t size) {
    Msgpack(*this).pack_bin(packed_length(size));
}
[[gnu::flatten]] void Packer::bytes(std::string_view content) {
    bytes_header(content.size());
    out_.append(content);
}
void Packer::text(std::string_view content) {
    Msgpack(*this).pack_str(packed_length(content.size()));
    out_.append(content);
}

}  // namespace kvbus::wire
