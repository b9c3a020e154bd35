// HTTP/2 through libnghttp2, whose default limits protect against the known attacks.
#include <algorithm>
#include <array>
#include <cstring>
#include <list>
#include <span>
#include <utility>
#include <vector>

#include <nghttp2/nghttp2.h>

#include "base/check.h"
#include "base/prefetch.h"
#include "etcd/admission/constants.h"
#include "etcd/http/byte_queue.h"
#include "etcd/http/http.h"
#include "etcd/http/http2_intake.h"

namespace kvbus::etcd {
namespace {

// With the wide window a large value takes one round trip. With the narrow one, it waits at the client.
constexpr std::uint32_t stream_window_wide = 2 << 20;
constexpr std::uint32_t stream_window_narrow = admission::free_message_bytes;
constexpr std::uint32_t wide_update_min = 32 << 10;
constexpr std::size_t connection_window_max = 2 * admission::connection_upload_bytes;
// Above these limits, each stream with unsent bytes is congested.
constexpr std::size_t connection_unsent_max = 16 << 20;
constexpr std::size_t scarce_connection_unsent_max = 16 << 10;

constexpr std::size_t session_bytes = 2816;           // about the size of nghttp2_session, which is opaque
constexpr std::size_t unsent_control_max = 32 << 20;  // frames other than DATA

nghttp2_nv field(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));  // libnghttp2 copies it.
    };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string percent_encoded(std::string_view text) {
    constexpr std::string_view digits = "0123456789ABCDEF";
    std::string encoded;
    for (const unsigned char byte : text) {
        if (byte >= ' ' && byte <= '~' && byte != '%') {
            encoded += static_cast<char>(byte);
        } else {
            encoded += {'%', digits[byte / 16], digits[byte % 16]};
        }
    }
    return encoded;
}

// A client can send this much before it learns that memory is scarce, and many clients may do so at once.
std::int32_t connection_window_of(const Host& host) {
    constexpr std::size_t simultaneous_bursts = 64, window_min = NGHTTP2_INITIAL_CONNECTION_WINDOW_SIZE;
    if (host.requests == nullptr) return connection_window_max;
    return static_cast<std::int32_t>(
        std::clamp(host.requests->capacity() / simultaneous_bursts, window_min, connection_window_max));
}

// What the streams of a connection share.
struct Multiplex {
    Host host;
    nghttp2_session* session = nullptr;
    std::size_t unsent = 0;
    std::vector<std::int32_t> resumed{};  // These streams may be owed a window update.
    std::vector<std::int32_t> drained{};  // These streams are owed a call of Receiver::drained().
};

class Http2Stream final : public Responder {
  public:
    Http2Stream(Multiplex& shared, std::int32_t id) : shared_(shared), id_(id) {}
    ~Http2Stream() override {
        shared_.unsent -= output_.size();
        if (receiver) receiver->detach();
    }

    void respond(int status, Content content, std::string_view body) override {
        submit_head(status, content);
        write(body);
        is_ended_ = true;
    }

    void begin(Content content) override { submit_head(200, content); }

    void write(std::string_view piece) override {
        output_.append(piece);
        shared_.unsent += piece.size();
        resume();
    }

    void end(const Status& status) override {
        is_ended_ = true;
        status_ = status;
        if (!has_head_) submit_status();
        resume();
    }

    void abort() override {
        nghttp2_submit_rst_stream(shared_.session, NGHTTP2_FLAG_NONE, id_, NGHTTP2_INTERNAL_ERROR);
        shared_.host.wake();
    }

    bool is_congested() override {
        const bool has_memory =
            shared_.unsent <
            (shared_.host.is_output_scarce() ? scarce_connection_unsent_max : connection_unsent_max);
        if (output_.size() < (has_memory ? stream_unsent_max : 1)) return false;
        return is_drain_awaited_ = true;
    }
    [[nodiscard]] std::size_t unsent_on_connection() const override { return shared_.unsent; }
    void resume_reading() override {
        if (is_request_complete_) return;
        if (!std::exchange(is_resumed_, true)) shared_.resumed.push_back(id_);
        shared_.host.wake();
    }

    void receive(std::string_view piece) {
        used_window_ += std::ssize(piece);
        if (receiver) receiver->receive(piece);
        if (used_window_ > 0 && !std::exchange(is_resumed_, true)) shared_.resumed.push_back(id_);
    }

    void end_request() {
        is_request_complete_ = true;
        if (receiver) receiver->end_of_body();
    }

    // Whatever the size of the window is or becomes, it then has space for the granted bytes.
    void open_window(bool is_narrow) {
        is_resumed_ = false;
        if (is_request_complete_) return;
        if (receiver && !receiver->wants_more()) return;
        const auto granted = static_cast<std::ptrdiff_t>(receiver ? receiver->granted_bytes() : 0);
        const std::ptrdiff_t increment = used_window_ + granted;
        if (increment < (is_narrow ? stream_window_narrow / 2 : wide_update_min)) return;
        used_window_ = -granted;
        nghttp2_submit_window_update(shared_.session, NGHTTP2_FLAG_NONE, id_,
                                     static_cast<std::int32_t>(increment));
    }

    std::shared_ptr<Receiver> receiver;
    std::list<Http2Stream>::iterator position;  // in the list that owns it

  private:
    void submit_head(int status, Content content) {
        has_head_ = true;
        is_grpc_ = content == Content::grpc;
        const std::string number = std::to_string(status);
        const std::array fields{field(":status", number), field("content-type", content_type_of(content))};
        const nghttp2_data_provider body{
            {.ptr = this},
            [](nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t capacity, std::uint32_t* flags,
               nghttp2_data_source* source,
               void*) { return static_cast<Http2Stream*>(source->ptr)->fill(to, capacity, *flags); }};
        nghttp2_submit_response(shared_.session, id_, fields.data(), fields.size(), &body);
        shared_.host.wake();
    }

    void resume() {
        if (std::exchange(is_deferred_, false)) nghttp2_session_resume_data(shared_.session, id_);
        shared_.host.wake();
    }

    ssize_t fill(std::uint8_t* to, std::size_t capacity, std::uint32_t& flags) {
        is_deferred_ = output_.empty() && !is_ended_;
        if (is_deferred_) return NGHTTP2_ERR_DEFERRED;
        const std::size_t size = std::min(capacity, output_.size());
        std::memcpy(to, output_.view().data(), size);
        output_.drop(size);
        shared_.unsent -= size;
        if (output_.empty() && std::exchange(is_drain_awaited_, false)) shared_.drained.push_back(id_);
        if (output_.empty() && is_ended_) {
            flags |= NGHTTP2_DATA_FLAG_EOF | (is_grpc_ ? NGHTTP2_DATA_FLAG_NO_END_STREAM : 0);
            if (is_grpc_) submit_status();
        }
        return static_cast<ssize_t>(size);
    }

    // Without a head this is a trailers-only response, which overtakes replies that wait for flow control.
    void submit_status() {
        const std::string code = std::to_string(static_cast<int>(status_.code));
        const std::string text = percent_encoded(status_.text);
        const std::array fields{field(":status", "200"),
                                field("content-type", content_type_of(Content::grpc)),
                                field("grpc-status", code), field("grpc-message", text)};
        const auto sent = std::span(fields).first(text.empty() ? 3 : 4).subspan(has_head_ ? 2 : 0);
        if (has_head_) {
            nghttp2_submit_trailer(shared_.session, id_, sent.data(), sent.size());
        } else {
            nghttp2_submit_response(shared_.session, id_, sent.data(), sent.size(), nullptr);
        }
    }

    Multiplex& shared_;
    std::int32_t id_;
    ByteQueue output_;
    Status status_;
    std::ptrdiff_t used_window_ = 0;  // bytes received, less the increments; negative after a grant
    bool is_resumed_ = false;         // It is in Multiplex::resumed.
    bool is_request_complete_ = false;
    bool has_head_ = false;
    bool is_grpc_ = false;
    bool is_ended_ = false;
    bool is_deferred_ = false;
    bool is_drain_awaited_ = false;
};

class Http2 final : public Protocol {
  public:
    explicit Http2(Host host) : shared_{std::move(host)} {
        nghttp2_session_callbacks* callbacks = nullptr;
        nghttp2_option* options = nullptr;
        KV_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0);
        nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
        nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
        nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_sent);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
        nghttp2_option_set_no_http_messaging(options, 1);  // Go's client of 3.4 has a whole URL as :authority
        nghttp2_option_set_no_auto_window_update(options, 1);
        nghttp2_option_set_no_closed_streams(options, 1);
        // A client may cancel all of its streams at once, and do so every few seconds.
        const std::uint64_t streams =
            std::clamp(shared_.host.streams_max, usual_streams_max, 16 * usual_streams_max);
        nghttp2_option_set_stream_reset_rate_limit(options, 2 * streams, streams / 4);
        KV_CHECK(nghttp2_session_server_new2(&shared_.session, callbacks, this, options) == 0);
        nghttp2_session_callbacks_del(callbacks);
        nghttp2_option_del(options);
        const std::array<nghttp2_settings_entry, 2> settings{
            {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, shared_.host.streams_max},
             {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window()}}};
        nghttp2_submit_settings(shared_.session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
        nghttp2_session_set_local_window_size(shared_.session, NGHTTP2_FLAG_NONE, 0,
                                              connection_window_of(shared_.host));
    }
    ~Http2() override {
        nghttp2_session_del(shared_.session);
        streams_.clear();
    }

    void prefetch() const override {
        kvbus::prefetch(*this);
        kvbus::prefetch(shared_.session, session_bytes);
    }

    void consume(std::string_view bytes) override {
        if (const auto error = intake_.consume(bytes); error != NGHTTP2_NO_ERROR)
            nghttp2_session_terminate_session(shared_.session, error);
    }

    void produce(std::string& out, std::size_t bytes) override {
        if (holds_back() != is_narrow_) change_windows();
        for (const std::int32_t id : shared_.resumed)
            if (Http2Stream* stream = find(id)) stream->open_window(is_narrow_);
        shared_.resumed.clear();
        if (unconsumed_ > 0 && !awaits_narrowing())
            nghttp2_session_consume_connection(shared_.session, std::exchange(unconsumed_, 0));
        while (!is_broken_ && out.size() < bytes) {
            const std::uint8_t* data = nullptr;
            const ssize_t size = nghttp2_session_mem_send(shared_.session, &data);
            is_broken_ = size < 0;
            if (size == 0) intake_.produce(out);  // The session is between two frames.
            if (size <= 0) break;
            out.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
        }
        for (const std::int32_t id : std::exchange(shared_.drained, {}))
            if (Receiver* receiver = receiver_of(id)) receiver->drained();
    }

    // RFC 9113, 6.8: the last stream is named one round trip after the notice.
    void shut_down() override {
        nghttp2_submit_shutdown_notice(shared_.session);
        nghttp2_submit_ping(shared_.session, NGHTTP2_FLAG_NONE, nullptr);
    }

    [[nodiscard]] std::size_t unsent_bytes() const override {
        return shared_.unsent + unsent_control_bytes();
    }
    // Go's client stops reading while it cannot write, so both sides would wait for ever if this one did too.
    // When the memory for output runs out, the slowest readers are disconnected.
    [[nodiscard]] bool wants_input(bool is_output_blocked) const override {
        return !is_output_blocked || shared_.host.unsent == nullptr || !shared_.host.unsent->is_exhausted();
    }
    [[nodiscard]] bool is_broken() const override {
        return is_broken_ || unsent_control_bytes() > unsent_control_max;
    }
    [[nodiscard]] bool is_over() const override {
        return is_broken_ || (nghttp2_session_want_read(shared_.session) == 0 &&
                              nghttp2_session_want_write(shared_.session) == 0);
    }

  private:
    [[nodiscard]] std::size_t unsent_control_bytes() const {
        constexpr std::size_t bytes_per_frame = 256;  // in libnghttp2's queue
        return intake_.unsent_bytes() +
               bytes_per_frame * nghttp2_session_get_outbound_queue_size(shared_.session);
    }

    void pass_to_session(std::string_view bytes) {
        const auto* data = reinterpret_cast<const std::uint8_t*>(bytes.data());
        is_broken_ = is_broken_ || nghttp2_session_mem_recv(shared_.session, data, bytes.size()) < 0;
    }

    static Http2& of(void* self) { return *static_cast<Http2*>(self); }
    static bool begins_request(const nghttp2_frame& frame) {
        return frame.hd.type == NGHTTP2_HEADERS && frame.headers.cat == NGHTTP2_HCAT_REQUEST;
    }
    static bool ends_stream(const nghttp2_frame& frame) {
        return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
               (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    }

    Http2Stream* find(std::int32_t id) {
        return static_cast<Http2Stream*>(nghttp2_session_get_stream_user_data(shared_.session, id));
    }
    Receiver* receiver_of(std::int32_t id) {
        const Http2Stream* stream = find(id);
        return stream == nullptr ? nullptr : stream->receiver.get();
    }

    static int on_data(nghttp2_session*, std::uint8_t, std::int32_t id, const std::uint8_t* data,
                       std::size_t size, void* self) {
        of(self).unconsumed_ += size;
        if (Http2Stream* stream = of(self).find(id))
            stream->receive({reinterpret_cast<const char*>(data), size});
        return 0;
    }

    static int on_frame(nghttp2_session* session, const nghttp2_frame* frame, void* self) {
        if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0)
            nghttp2_submit_goaway(session, NGHTTP2_FLAG_NONE,
                                  nghttp2_session_get_last_proc_stream_id(session), NGHTTP2_NO_ERROR, nullptr,
                                  0);
        const std::int32_t id = frame->hd.stream_id;
        if (begins_request(*frame)) of(self).begin_request(id);
        if (Http2Stream* stream = ends_stream(*frame) ? of(self).find(id) : nullptr) stream->end_request();
        return 0;
    }

    void begin_request(std::int32_t id) {
        Http2Stream& stream = streams_.emplace_front(shared_, id);
        stream.position = streams_.begin();
        nghttp2_session_set_stream_user_data(shared_.session, id, &stream);
        stream.receiver = shared_.host.route(std::move(intake_.head()), stream);
    }

    // A client that has its whole response need not send the rest of its request.
    static int on_sent(nghttp2_session* session, const nghttp2_frame* frame, void* /*self*/) {
        if (ends_stream(*frame) && nghttp2_session_get_stream_remote_close(session, frame->hd.stream_id) == 0)
            nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
        return 0;
    }

    static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t, void* self) {
        if (const Http2Stream* stream = of(self).find(id)) of(self).streams_.erase(stream->position);
        return 0;
    }

    [[nodiscard]] bool holds_back() const { return shared_.host.holds_back && shared_.host.holds_back(); }
    [[nodiscard]] std::uint32_t stream_window() const {
        return is_narrow_ ? stream_window_narrow : stream_window_wide;
    }

    void change_windows() {
        is_narrow_ = !is_narrow_;
        const nghttp2_settings_entry setting{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window()};
        nghttp2_submit_settings(shared_.session, NGHTTP2_FLAG_NONE, &setting, 1);
        // A stream may have used more of the wide window than the narrow one has.
        for (Http2Stream& stream : streams_)
            stream.open_window(is_narrow_);
    }

    // Until the client has acknowledged the narrow windows, only the connection's window holds it back.
    [[nodiscard]] bool awaits_narrowing() const {
        return is_narrow_ && nghttp2_session_get_local_settings(
                                 shared_.session, NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE) == stream_window_wide;
    }

    Multiplex shared_;
    Http2Intake intake_{shared_.host.drops, [this](std::string_view bytes) { pass_to_session(bytes); }};
    std::list<Http2Stream> streams_;
    std::size_t unconsumed_ = 0;  // These bytes are not yet returned to the connection's window.
    bool is_narrow_ = holds_back();
    bool is_broken_ = false;
};

}  // namespace

std::unique_ptr<Protocol> make_http2(Host host) {
    return std::make_unique<Http2>(std::move(host));
}

}  // namespace kvbus::etcd
