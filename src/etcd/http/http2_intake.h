// Stands before libnghttp2's session, and decodes the header blocks itself, so that a dropped request never
// becomes a stream. The session's own refusal costs a fifth of a put, and a threefold overload of those
// would take most of the processor. No I/O; owned by the loop thread.
//
// The session gets all other frames unchanged, and each header block as an empty HEADERS frame. So the
// session still enforces the states of streams, flow control and its limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "etcd/http/http.h"

struct nghttp2_hd_inflater;

namespace kvbus::etcd {

class Http2Intake {
  public:
    using ErrorCode = std::uint32_t;  // of RFC 9113, 7; 0 is no error
    using Pass = std::function<void(std::string_view bytes)>;

    // `drops` may be empty. `pass` gets the input of the session.
    Http2Intake(std::function<bool(const RequestHead&)> drops, Pass pass);

    // Returns a connection error, if any. All input after an error is ignored.
    [[nodiscard]] ErrorCode consume(std::string_view bytes);
    [[nodiscard]] RequestHead& head() { return head_; }  // of the HEADERS frame that is being passed
    // Appends the frames that reset the dropped streams, and return their part of the connection's window.
    void produce(std::string& out);
    [[nodiscard]] std::size_t unsent_bytes() const { return resets_.size(); }

  private:
    struct Frame {
        std::size_t length = 0;
        std::uint8_t type = 0;
        std::uint8_t flags = 0;
        std::uint32_t stream = 0;
    };
    enum class Part : std::uint8_t { frame_header, passed, dropped, header_fragment };

    [[nodiscard]] ErrorCode begin_frame(std::string_view header);
    [[nodiscard]] ErrorCode decode_fragment(std::string_view payload);
    [[nodiscard]] bool inflate(std::string_view fragment, bool is_last);
    void end_block();
    void expect(Part part, std::size_t bytes);
    // The session would take such a stream for one that has not begun.
    [[nodiscard]] bool is_dropped(std::uint32_t stream) const {
        return stream > last_passed_ && stream <= last_dropped_;
    }

    std::function<bool(const RequestHead&)> drops_;
    Pass pass_;
    std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> inflater_;
    ErrorCode error_ = 0;

    Part part_ = Part::passed;
    std::size_t left_;      // the missing bytes of the part
    std::string gathered_;  // the start of a frame header or a header fragment
    Frame frame_;

    Frame block_;  // the HEADERS frame of an unfinished block; otherwise its stream is 0
    std::size_t block_frames_ = 0;
    RequestHead head_;

    std::uint32_t last_passed_ = 0;
    std::uint32_t last_dropped_ = 0;
    std::string resets_;
    std::size_t dropped_data_bytes_ = 0;
};

}  // namespace kvbus::etcd
