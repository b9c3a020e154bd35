#include "comparison/fleetload/grpc_session.h"

#include <array>
#include <stdexcept>
#include <utility>

#include <nghttp2/nghttp2.h>

#include "comparison/fleetload/connection.h"
#include "wire/big_endian.h"

namespace kvbus::fleet {
namespace {

constexpr int prefix_bytes = 5;  // Of a message: a byte that says "not compressed", and the length.

nghttp2_nv header(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {bytes(name), bytes(value), name.size(), value.size(), 0};
}

}  // namespace

struct GrpcSession::Callbacks {
    static ssize_t read_body(nghttp2_session*, int id, std::uint8_t* out, std::size_t room,
                             std::uint32_t* flags, nghttp2_data_source*, void* self);
    static int on_data(nghttp2_session*, std::uint8_t, int id, const std::uint8_t* bytes, std::size_t size,
                       void* self);
    static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t size, const std::uint8_t* value, std::size_t, std::uint8_t, void* self);
    static int on_close(nghttp2_session*, int id, std::uint32_t, void* self);
};

GrpcSession::GrpcSession(std::int32_t stream_window_bytes, std::int32_t connection_window_bytes) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::on_close);
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry window{NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
                                        static_cast<std::uint32_t>(stream_window_bytes)};
    nghttp2_submit_settings(session_, 0, &window, 1);
    nghttp2_session_set_local_window_size(session_, 0, 0, connection_window_bytes);
}

GrpcSession::~GrpcSession() {
    nghttp2_session_del(session_);
}

int GrpcSession::start(std::string_view request, Call call) {
    const std::string timeout = call.timeout ? std::to_string(call.timeout->count()) + 'm' : "";
    const std::array head{header(":method", "POST"),
                          header(":scheme", "http"),
                          header(":authority", "localhost"),
                          header(":path", call.path),
                          header("content-type", "application/grpc"),
                          header("te", "trailers"),
                          header("grpc-timeout", timeout)};
    const std::size_t fields = call.timeout ? head.size() : head.size() - 1;
    const nghttp2_data_provider body{{}, Callbacks::read_body};
    const int id = nghttp2_submit_request(session_, nullptr, head.data(), fields, &body, nullptr);
    if (id < 0) throw std::runtime_error(nghttp2_strerror(id));
    Stream& stream = streams_.emplace(id, Stream{std::move(call)}).first->second;
    append_big_endian(stream.unsent, request.size() + stream.call.request_tail.size(), prefix_bytes);
    stream.unsent += request;
    return id;
}

void GrpcSession::cancel(int id) {
    nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
    streams_.at(id) = {};
}

std::size_t GrpcSession::streams_max() const {
    return nghttp2_session_get_remote_settings(session_, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
}

bool GrpcSession::consume(std::string_view bytes) {
    if (nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                 bytes.size()) < 0)
        throw std::runtime_error("the server does not speak HTTP/2");
    return true;
}

std::string GrpcSession::produce() {
    std::string out;
    produce(out, SIZE_MAX);
    return out;
}

void GrpcSession::produce(std::string& out, std::size_t bytes_max) {
    const std::uint8_t* bytes = nullptr;
    for (ssize_t size = 0; out.size() < bytes_max && (size = nghttp2_session_mem_send(session_, &bytes)) > 0;)
        out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
}

ssize_t GrpcSession::Callbacks::read_body(nghttp2_session*, int id, std::uint8_t* out, std::size_t room,
                                          std::uint32_t* flags, nghttp2_data_source*, void* self) {
    Stream& stream = static_cast<GrpcSession*>(self)->streams_.at(id);
    std::string_view& tail = stream.call.request_tail;
    if (stream.unsent.empty() && tail.empty()) return NGHTTP2_ERR_DEFERRED;
    const std::size_t size = stream.unsent.copy(reinterpret_cast<char*>(out), room);
    const std::size_t tail_size = tail.copy(reinterpret_cast<char*>(out) + size, room - size);
    stream.unsent.erase(0, size);
    tail.remove_prefix(tail_size);
    if (stream.unsent.empty() && tail.empty() && !stream.call.stays_open) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size + tail_size);
}

int GrpcSession::Callbacks::on_data(nghttp2_session*, std::uint8_t, int id, const std::uint8_t* bytes,
                                    std::size_t size, void* self) {
    Stream& stream = static_cast<GrpcSession*>(self)->streams_.at(id);
    if (!stream.call.on_message) return 0;
    std::string_view rest = stream.received.append(reinterpret_cast<const char*>(bytes), size);
    while (rest.size() >= prefix_bytes) {
        const std::size_t length = wire::load_big_endian<std::uint32_t>(rest.data() + 1);
        if (rest.size() - prefix_bytes < length) break;
        stream.call.on_message(rest.substr(prefix_bytes, length));
        rest.remove_prefix(prefix_bytes + length);
    }
    stream.received.erase(0, stream.received.size() - rest.size());
    return 0;
}

int GrpcSession::Callbacks::on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                                      std::size_t size, const std::uint8_t* value, std::size_t value_size,
                                      std::uint8_t, void* self) {
    if (std::string_view(reinterpret_cast<const char*>(name), size) == "grpc-status")
        static_cast<GrpcSession*>(self)
            ->streams_.at(frame->hd.stream_id)
            .status.assign(reinterpret_cast<const char*>(value), value_size);
    return 0;
}

int GrpcSession::Callbacks::on_close(nghttp2_session*, int id, std::uint32_t error, void* self) {
    const auto closed = static_cast<GrpcSession*>(self)->streams_.extract(id);
    const Stream& stream = closed.mapped();
    // Go's client reports this reset as RESOURCE_EXHAUSTED.
    if (stream.call.on_end)
        stream.call.on_end(id, error == NGHTTP2_ENHANCE_YOUR_CALM ? "8 by reset" : stream.status);
    return 0;
}

}  // namespace kvbus::fleet
