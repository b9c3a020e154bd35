// A call over a WebSocket, without sockets.
#include <memory>
#include <string>

#include <gmock/gmock.h>

#include "etcd/http/http.h"

namespace kvbus::etcd {
namespace {

using namespace std::string_literals;

class WebSocketCall : public testing::Test {
  protected:
    struct Recorder final : Receiver {
        void receive(std::string_view piece) override { body += piece; }
        void end_of_body() override {}
        [[nodiscard]] bool wants_more() const override { return is_hungry; }
        void drained() override {}
        void detach() override { is_detached = true; }

        std::string body;
        bool is_hungry = true;
        bool is_detached = false;
    };

    // The key is the example of RFC 6455.
    std::string open(const std::string& more_fields = "") {
        return exchange(
            "GET /v3/watch HTTP/1.1\r\nUpgrade: WebSocket\r\nConnection: keep-alive, Upgrade\r\n"
            "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n" +
            more_fields + "\r\n");
    }

    // The bytes arrive one by one.
    std::string exchange(std::string_view bytes = {}) {
        for (const char& byte : bytes)
            protocol_->consume({&byte, 1});
        std::string out;
        protocol_->produce(out, 1 << 20);
        if (std::unique_ptr<Protocol> successor = protocol_->take_successor()) {
            protocol_ = std::move(successor);
            protocol_->produce(out, 1 << 20);
        }
        return out;
    }

    static std::string client_frame(unsigned char first, std::string payload) {
        const std::string mask = "\x01\x02\x03\x04";
        const std::size_t size = payload.size();
        for (std::size_t at = 0; at < size; ++at)
            payload[at] = static_cast<char>(payload[at] ^ mask[at % 4]);
        const std::string length =
            size < 126 ? std::string{static_cast<char>(0x80 | size)}
                       : std::string{'\xfe', static_cast<char>(size >> 8), static_cast<char>(size)};
        return static_cast<char>(first) + length + mask + payload;
    }

    std::shared_ptr<Recorder> call_ = std::make_shared<Recorder>();
    RequestHead head_;
    Responder* responder_ = nullptr;
    std::unique_ptr<Protocol> protocol_ =
        make_http1({.route = [this](RequestHead head, Responder& responder) -> std::shared_ptr<Receiver> {
                        head_ = std::move(head);
                        responder_ = &responder;
                        if (!head_.is_from_web_page) return call_;
                        responder.respond(403, Content::json, "{}");
                        return nullptr;
                    },
                    .wake = [] {}});
};

TEST_F(WebSocketCall, IsAPostWithTheTokenOfItsSubprotocol) {
    const std::string reply = open("Sec-WebSocket-Protocol: Bearer, secret\r\n");
    EXPECT_THAT(reply, testing::HasSubstr("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
    EXPECT_THAT(reply, testing::EndsWith("Sec-WebSocket-Protocol: Bearer\r\n\r\n"));
    EXPECT_TRUE(head_.is_post);
    EXPECT_EQ(head_.token, "secret");
}

TEST_F(WebSocketCall, IsRefusedBeforeTheUpgrade) {
    EXPECT_THAT(open("Origin: http://page\r\n"), testing::StartsWith("HTTP/1.1 403"));
    EXPECT_TRUE(protocol_->is_over());
}

TEST_F(WebSocketCall, JoinsFragmentsAroundAPingAtTheReceiversPace) {
    open();
    const std::string text(300, 't');
    EXPECT_EQ(exchange(client_frame(0x01, "abcde") + client_frame(0x89, "p") + client_frame(0x80, text)),
              "\x8a\x01p");
    call_->is_hungry = false;
    exchange(client_frame(0x81, "later"));
    EXPECT_EQ(call_->body, "abcde" + text);
    call_->is_hungry = true;
    exchange();
    EXPECT_EQ(call_->body, "abcde" + text + "later");
}

TEST_F(WebSocketCall, SendsNoPongWithinAMessage) {
    open();
    responder_->join_writes(4);
    responder_->write("ab");
    EXPECT_EQ(exchange(client_frame(0x89, "")),
              "\x81\x04"
              "ab");
    responder_->write("cd");
    EXPECT_EQ(exchange(), "cd\x8a\x00"s);
}

TEST_F(WebSocketCall, SendsAReplyOfUnknownSizeInFragments) {
    open();
    responder_->join_writes(0);
    responder_->write("xy");
    responder_->end({});
    EXPECT_EQ(exchange(), "\x01\x00\x00\x02xy\x80\x00\x88\x02\x03\xe8"s);
    EXPECT_TRUE(protocol_->is_over() && call_->is_detached);
}

TEST_F(WebSocketCall, EndsWhenTheClientCloses) {
    open();
    EXPECT_EQ(exchange(client_frame(0x88, "") + client_frame(0x81, "late")), "\x88\x02\x03\xe8");
    EXPECT_TRUE(call_->is_detached && call_->body.empty());
}

TEST_F(WebSocketCall, EndsAtAFrameWithoutAMask) {
    open();
    EXPECT_EQ(exchange("\x81\x01x"), "\x88\x02\x03\xea");
    EXPECT_TRUE(call_->is_detached);
}

}  // namespace
}  // namespace kvbus::etcd
