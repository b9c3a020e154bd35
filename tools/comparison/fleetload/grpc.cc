// etcd's Put and Range over HTTP/2.
#include <array>
#include <stdexcept>

#include <nghttp2/nghttp2.h>

#include "comparison/fleetload/connection.h"

namespace kvbus::fleet {
namespace {

void append_protobuf_field(std::string& out, int number, std::string_view bytes) {
    out += static_cast<char>(number << 3 | 2);
    std::size_t size = bytes.size();
    for (; size > 127; size >>= 7)
        out += static_cast<char>(size | 128);
    (out += static_cast<char>(size)) += bytes;
}

nghttp2_nv header(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {bytes(name), bytes(value), name.size(), value.size(), 0};
}

class Grpc final : public Connection {
  public:
    explicit Grpc(Tally& tally) : Connection(tally) {
        nghttp2_session_callbacks* callbacks = nullptr;
        nghttp2_session_callbacks_new(&callbacks);
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
        nghttp2_session_client_new(&session_, callbacks, this);
        nghttp2_session_callbacks_del(callbacks);
        nghttp2_submit_settings(session_, 0, nullptr, 0);
        nghttp2_session_set_local_window_size(session_, 0, 0, 64 << 20);
    }
    ~Grpc() override { nghttp2_session_del(session_); }

    bool consume(std::string_view bytes) override {
        if (nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                     bytes.size()) < 0)
            throw std::runtime_error("the server does not speak HTTP/2");
        return true;
    }

    std::string produce() override {
        std::string out;
        const std::uint8_t* bytes = nullptr;
        for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;)
            out.append(bytes, bytes + size);
        return out;
    }

  private:
    struct Stream {
        std::string unsent;
        bool succeeded = false;
    };

    std::uint64_t encode(const std::string& key, std::string_view value) override {
        std::string message;
        append_protobuf_field(message, 1, key);
        if (!value.empty()) append_protobuf_field(message, 2, value);
        const std::array head{
            header(":method", "POST"),
            header(":scheme", "http"),
            header(":authority", "localhost"),
            header(":path", value.empty() ? "/etcdserverpb.KV/Range" : "/etcdserverpb.KV/Put"),
            header("content-type", "application/grpc"),
            header("te", "trailers")};
        const nghttp2_data_provider body{{}, read_body};
        const int id = nghttp2_submit_request(session_, nullptr, head.data(), head.size(), &body, nullptr);
        if (id < 0) throw std::runtime_error(nghttp2_strerror(id));
        std::string& unsent = streams_[id].unsent;
        append_big_endian(unsent, message.size(), 5);  // the first byte says: not compressed
        unsent += message;
        return static_cast<std::uint64_t>(id);
    }

    static ssize_t read_body(nghttp2_session*, int id, std::uint8_t* out, std::size_t room,
                             std::uint32_t* flags, nghttp2_data_source*, void* self) {
        std::string& unsent = static_cast<Grpc*>(self)->streams_.at(id).unsent;
        const std::size_t size = unsent.copy(reinterpret_cast<char*>(out), room);
        if (unsent.erase(0, size).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
        return static_cast<ssize_t>(size);
    }

    static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t size, const std::uint8_t* value, std::size_t, std::uint8_t, void* self) {
        if (std::string_view(reinterpret_cast<const char*>(name), size) == "grpc-status")
            static_cast<Grpc*>(self)->streams_.at(frame->hd.stream_id).succeeded = *value == '0';
        return 0;
    }

    static int on_close(nghttp2_session*, int id, std::uint32_t, void* self) {
        Grpc& connection = *static_cast<Grpc*>(self);
        connection.finish(static_cast<std::uint64_t>(id), connection.streams_.extract(id).mapped().succeeded);
        return 0;
    }

    nghttp2_session* session_ = nullptr;
    std::map<int, Stream> streams_;
};

}  // namespace

std::unique_ptr<Connection> grpc_connection(Tally& tally) {
    return std::make_unique<Grpc>(tally);
}

}  // namespace kvbus::fleet
