// Feeds arbitrary bytes to kvetcd's HTTP/1, HTTP/2 and WebSocket servers, and request bodies to the message
// framing. The first byte of an input chooses the protocol, and the size of the pieces in which the rest
// arrives.
#include <cstdint>
#include <memory>
#include <string>

#include "base/check.h"
#include "etcd/http/framing.h"
#include "etcd/http/http.h"
#include "http/request_reader.h"

namespace kvbus::etcd {
namespace {

// Streams each message of a request back.
class MessageEcho final : public Receiver {
  public:
    MessageEcho(const RequestHead& head, Responder& responder)
        : messages_(head.is_grpc, 1 << 10), responder_(&responder) {
        responder.begin(head.is_grpc ? Content::grpc : Content::json);
    }

    void receive(std::string_view piece) override {
        KV_CHECK(responder_ != nullptr && !has_ended_);
        messages_.append(piece);
        while (const auto message = messages_.front()) {
            responder_->write(*message);
            messages_.pop();
        }
    }
    void end_of_body() override {
        KV_CHECK(responder_ != nullptr && !has_ended_);
        has_ended_ = true;
        responder_->end(messages_.error().value_or(Status{}));
    }
    [[nodiscard]] bool wants_more() const override { return true; }
    void drained() override {}
    void detach() override { responder_ = nullptr; }

  private:
    MessageReader messages_;
    Responder* responder_;
    bool has_ended_ = false;
};

std::shared_ptr<Receiver> route(const RequestHead& head, Responder& responder) {
    if (head.is_post) return std::make_shared<MessageEcho>(head, responder);
    responder.respond(404, Content::text, head.target);
    return nullptr;
}

void serve(bool is_http2, std::size_t piece, std::string_view bytes) {
    const auto drops = [](const RequestHead& head) { return head.target.size() % 4 == 3; };
    auto protocol = (is_http2 ? make_http2 : make_http1)({.route = route, .wake = [] {}, .drops = drops});
    for (std::size_t at = 0; at < bytes.size() && !protocol->is_over(); at += piece) {
        protocol->consume(bytes.substr(at, piece));
        std::string out;
        do {
            out.clear();
            protocol->produce(out, 1 << 10);
            if (auto successor = protocol->take_successor()) protocol = std::move(successor);
        } while (!out.empty());
    }
}

// The reader of a member's own pages, of kvlab and of the console.
void read_page_request(std::size_t piece, std::string_view bytes) {
    const http::ServerOptions options{.answer = {}, .head_bytes_max = 1 << 10, .body_bytes_max = 256};
    http::RequestReader reader(options);
    while (!bytes.empty()) {
        const std::string_view next = bytes.substr(0, std::min(piece, reader.free_bytes()));
        KV_CHECK(!next.empty(), "a reader without free bytes has given its outcome");
        if (reader.take(next)) return;
        bytes.remove_prefix(next.size());
    }
}

}  // namespace
}  // namespace kvbus::etcd

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
    kvbus::etcd::serve(data[0] % 2 == 1, 1 + data[0] / 2, bytes);
    kvbus::etcd::read_page_request(1 + data[0] / 2, bytes);
    return 0;
}
