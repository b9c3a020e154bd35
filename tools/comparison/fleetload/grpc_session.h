// The client's end of one gRPC connection. One thread; failures are thrown.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "comparison/fleetload/sockets.h"

struct nghttp2_session;

namespace kvbus::fleet {

class GrpcSession final : public Protocol {
  public:
    struct Call {
        std::string_view path;
        bool stays_open = false;  // The request is the first message of a stream that never ends.
        // Neither may throw, since libnghttp2 calls them. Without `on_message`, replies are not even copied.
        std::function<void(std::string_view message)> on_message{};
        std::function<void(int id, const std::string& status)> on_end{};
        std::string_view request_tail{};  // Sent after the request without a copy, so it outlives the call.
        std::optional<std::chrono::milliseconds> timeout{};  // Only tells the server; see cancel().
    };

    // The status of a call is the text of its grpc-status, or else says how the server has reset it.
    static constexpr std::string_view success = "0";

    explicit GrpcSession(std::int32_t stream_window_bytes = 64 << 20,
                         std::int32_t connection_window_bytes = 64 << 20);
    ~GrpcSession() override;
    GrpcSession(const GrpcSession&) = delete;
    GrpcSession& operator=(const GrpcSession&) = delete;

    int start(std::string_view request, Call call);  // Returns the call's id.
    void cancel(int id);                             // Its `on_end` is not called.
    [[nodiscard]] std::size_t streams_max() const;   // that the server permits at once

    bool consume(std::string_view bytes) override;
    [[nodiscard]] std::string produce() override;
    void produce(std::string& out, std::size_t bytes_max);  // Appends frames while `out` is smaller.

  private:
    struct Stream {
        Call call;
        std::string unsent{}, received{};
        std::string status = "reset";
    };

    struct Callbacks;  // libnghttp2 calls these.

    nghttp2_session* session_ = nullptr;
    std::map<int, Stream> streams_;
};

}  // namespace kvbus::fleet
