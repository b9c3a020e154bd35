#include "etcd/http/http2_intake.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nghttp2/nghttp2.h>

#include "base/check.h"
#include "wire/big_endian.h"

namespace kvbus::etcd {
namespace {

// RFC 9113, 4.1, 4.2 and 6.2
constexpr std::size_t frame_header_bytes = 9, frame_bytes_max = 16 << 10, priority_bytes = 5;
constexpr std::uint32_t stream_mask = 0x7fff'ffff;

constexpr std::size_t header_block_frames_max = 9;
constexpr std::size_t idle_resets_max = 16 << 10;

// `payload` counts only if `length` is 4.
std::array<char, frame_header_bytes + 4> frame_of(std::uint8_t length, std::uint8_t type, std::uint8_t flags,
                                                  std::uint32_t stream, std::uint32_t payload = 0) {
    std::array<char, frame_header_bytes + 4> frame{0, 0, static_cast<char>(length), static_cast<char>(type),
                                                   static_cast<char>(flags)};
    wire::store_big_endian(&frame[5], stream);
    wire::store_big_endian(&frame[frame_header_bytes], payload);
    return frame;
}

void append_frame(std::string& out, std::uint8_t type, std::uint32_t stream, std::uint32_t payload) {
    const auto frame = frame_of(4, type, NGHTTP2_FLAG_NONE, stream, payload);
    out.append(frame.data(), frame.size());
}

nghttp2_hd_inflater* new_inflater() {
    nghttp2_hd_inflater* inflater = nullptr;
    KV_CHECK(nghttp2_hd_inflate_new(&inflater) == 0);
    return inflater;
}

std::string_view view_of(const std::uint8_t* bytes, std::size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
}

}  // namespace

Http2Intake::Http2Intake(std::function<bool(const RequestHead&)> drops, Pass pass)
    : drops_(std::move(drops)),
      pass_(std::move(pass)),
      inflater_(new_inflater(), nghttp2_hd_inflate_del),
      left_(NGHTTP2_CLIENT_MAGIC_LEN) {}

// In a flood, most of the time of a dropped request is spent here.
[[gnu::flatten]] Http2Intake::ErrorCode Http2Intake::consume(std::string_view bytes) {
    while (error_ == NGHTTP2_NO_ERROR && (!bytes.empty() || left_ == 0)) {
        std::string_view piece = bytes.substr(0, left_);
        bytes.remove_prefix(piece.size());
        left_ -= piece.size();
        if (part_ == Part::passed || part_ == Part::dropped) {
            if (part_ == Part::passed && !piece.empty()) pass_(piece);
            if (left_ == 0) expect(Part::frame_header, frame_header_bytes);
            continue;
        }
        if (left_ > 0 || !gathered_.empty()) piece = gathered_.append(piece);
        if (left_ > 0) break;
        error_ = part_ == Part::frame_header ? begin_frame(piece) : decode_fragment(piece);
        gathered_.clear();
    }
    return error_;
}

void Http2Intake::produce(std::string& out) {
    out += resets_;
    resets_.clear();
    if (resets_.capacity() > idle_resets_max) resets_.shrink_to_fit();
    if (dropped_data_bytes_ == 0) return;
    append_frame(out, NGHTTP2_WINDOW_UPDATE, 0,
                 static_cast<std::uint32_t>(std::exchange(dropped_data_bytes_, 0)));
}

void Http2Intake::expect(Part part, std::size_t bytes) {
    part_ = part;
    left_ = bytes;
}

Http2Intake::ErrorCode Http2Intake::begin_frame(std::string_view header) {
    frame_ = {wire::load_big_endian<std::uint32_t>(header.data()) >> 8, static_cast<std::uint8_t>(header[3]),
              static_cast<std::uint8_t>(header[4]),
              wire::load_big_endian<std::uint32_t>(&header[5]) & stream_mask};
    if (frame_.length > frame_bytes_max) return NGHTTP2_FRAME_SIZE_ERROR;
    const bool continues = frame_.type == NGHTTP2_CONTINUATION;
    if (continues != (block_.stream != 0) || (continues && frame_.stream != block_.stream))
        return NGHTTP2_PROTOCOL_ERROR;
    if (frame_.type == NGHTTP2_HEADERS) {
        if (frame_.stream % 2 == 0) return NGHTTP2_PROTOCOL_ERROR;
        block_ = frame_;
        block_frames_ = 0;
        head_ = {};
    }
    if (block_.stream != 0) {
        expect(Part::header_fragment, frame_.length);
        return ++block_frames_ > header_block_frames_max ? NGHTTP2_ENHANCE_YOUR_CALM : NGHTTP2_NO_ERROR;
    }
    expect(is_dropped(frame_.stream) ? Part::dropped : Part::passed, frame_.length);
    if (part_ == Part::passed) pass_(header);
    if (part_ == Part::dropped && frame_.type == NGHTTP2_DATA) dropped_data_bytes_ += frame_.length;
    return NGHTTP2_NO_ERROR;
}

Http2Intake::ErrorCode Http2Intake::decode_fragment(std::string_view payload) {
    if (frame_.type == NGHTTP2_HEADERS) {
        const bool is_padded = (frame_.flags & NGHTTP2_FLAG_PADDED) != 0;
        const std::size_t before =
            (is_padded ? 1 : 0) + ((frame_.flags & NGHTTP2_FLAG_PRIORITY) != 0 ? priority_bytes : 0);
        if (payload.size() < before) return NGHTTP2_FRAME_SIZE_ERROR;
        const std::size_t after = is_padded ? static_cast<std::uint8_t>(payload.front()) : 0;
        if (payload.size() < before + after) return NGHTTP2_PROTOCOL_ERROR;
        payload = payload.substr(before, payload.size() - before - after);
    }
    const bool is_last = (frame_.flags & NGHTTP2_FLAG_END_HEADERS) != 0;
    if (!inflate(payload, is_last)) return NGHTTP2_COMPRESSION_ERROR;
    if (is_last) end_block();
    expect(Part::frame_header, frame_header_bytes);
    return NGHTTP2_NO_ERROR;
}

bool Http2Intake::inflate(std::string_view fragment, bool is_last) {
    for (;;) {
        nghttp2_nv field{};
        int state = NGHTTP2_HD_INFLATE_NONE;
        const ssize_t used = nghttp2_hd_inflate_hd2(inflater_.get(), &field, &state,
                                                    reinterpret_cast<const std::uint8_t*>(fragment.data()),
                                                    fragment.size(), is_last ? 1 : 0);
        if (used < 0) return false;
        fragment.remove_prefix(static_cast<std::size_t>(used));
        const bool has_field = (state & NGHTTP2_HD_INFLATE_EMIT) != 0;
        if (has_field)
            head_.add_field(view_of(field.name, field.namelen), view_of(field.value, field.valuelen));
        if ((state & NGHTTP2_HD_INFLATE_FINAL) != 0)
            return nghttp2_hd_inflate_end_headers(inflater_.get()) == 0;
        if (!has_field && fragment.empty()) return true;
    }
}

// gRPC reports the error code of the reset as RESOURCE_EXHAUSTED.
void Http2Intake::end_block() {
    const Frame block = std::exchange(block_, {});
    if (is_dropped(block.stream)) return;
    const bool is_new = block.stream > last_passed_;
    if (is_new && drops_ && drops_(head_)) {
        last_dropped_ = block.stream;
        return append_frame(resets_, NGHTTP2_RST_STREAM, block.stream, NGHTTP2_ENHANCE_YOUR_CALM);
    }
    last_passed_ = std::max(last_passed_, block.stream);
    const auto flags =
        static_cast<std::uint8_t>(NGHTTP2_FLAG_END_HEADERS | (block.flags & NGHTTP2_FLAG_END_STREAM));
    pass_({frame_of(0, NGHTTP2_HEADERS, flags, block.stream).data(), frame_header_bytes});
}

}  // namespace kvbus::etcd
