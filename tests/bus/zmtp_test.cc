// The bridge's ZMTP, by itself and against libzmq.
#include "bus/bridge/zmtp.h"

#include <vector>

#include <gtest/gtest.h>
#include <sys/un.h>

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/random.h"
#include "bus/bridge/zmtp_connection.h"
#include "zmq/socket.h"

namespace kvbus::bus {
namespace {

using Messages = std::vector<std::string>;
constexpr std::size_t longest_zmtp_message = 700'000;

Messages messages_at_each_edge() {
    Messages all;
    for (const std::size_t size : {0UL, 1UL, 255UL, 256UL, 65'536UL, longest_zmtp_message, 0UL})
        all.emplace_back(size, static_cast<char>('a' + all.size()));
    return all;
}

std::string zmtp_bytes_of(const Messages& messages) {
    std::string bytes = zmtp_handshake(ZmtpRole::dealer);
    for (const std::string& message : messages) {
        append_zmtp_header(bytes, message.size());
        bytes += message;
    }
    return bytes;
}

// Returns nothing after a protocol error.
std::optional<Messages> decoded_in_pieces(std::string_view bytes, std::size_t piece) {
    ZmtpDecoder decoder(longest_zmtp_message);
    Messages all;
    for (std::size_t at = 0; at < bytes.size(); at += piece)
        if (!decoder.consume(bytes.substr(at, piece),
                             [&](std::string message) { all.push_back(std::move(message)); }))
            return std::nullopt;
    return all;
}

TEST(Zmtp, DecodesTheSameHoweverTheBytesAreCutOrDamaged) {
    EXPECT_EQ(decoded_in_pieces(zmtp_bytes_of(messages_at_each_edge()), 7), messages_at_each_edge());
    Random random(1);
    for (int round = 0; round < 5000; ++round) {
        std::string bytes = zmtp_bytes_of({"a", "", std::string(256, 'b'), "c"});
        for (int count = 0; count < 2; ++count)
            bytes[random.below(130)] = static_cast<char>(random.below(random.chance(0.5) ? 8 : 256));
        ASSERT_EQ(decoded_in_pieces(bytes, 1 + random.below(9)), decoded_in_pieces(bytes, bytes.size()))
            << round;
    }
}

TEST(Zmtp, RefusesALongMessageAtItsHeaderAndAllThatLibzmqWouldNotSendHere) {
    const std::string handshake = zmtp_bytes_of({});
    std::string too_long = handshake;
    append_zmtp_header(too_long, longest_zmtp_message + 1);
    for (const std::string& bytes : {too_long, handshake + "\1\1a", handshake.substr(0, 64) + '\0',
                                     std::string(64, 'x'), std::string(handshake).replace(12, 5, "CURVE")})
        EXPECT_FALSE(decoded_in_pieces(bytes, 64));
}

class UnixStream final : public Stream {
  public:
    explicit UnixStream(const std::string& abstract_name) {
        sockaddr_un address{.sun_family = AF_UNIX};
        const std::size_t size =
            sizeof address.sun_family + 1 + abstract_name.copy(address.sun_path + 1, abstract_name.size());
        KV_CHECK(connect(socket_.fd(), reinterpret_cast<const sockaddr*>(&address),
                         static_cast<socklen_t>(size)) == 0);
    }
    [[nodiscard]] int fd() const override { return socket_.fd(); }
    Transfer read(std::span<char> room) override { return read_socket(fd(), room); }
    Transfer write(std::string_view bytes) override { return write_socket(fd(), bytes); }
    bool is_revoked() override { return false; }

  private:
    Descriptor socket_{socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0)};
};

TEST(Zmtp, LibzmqEchoesMessagesOfEverySize) {
    const std::string name = "kvbus-zmtp-" + std::to_string(random_seed());
    auto router = zmq::Socket::listen(zmq::make_context().value(), "ipc://@" + name,
                                      {.type = zmq::Type::router, .frame_bytes_max = longest_zmtp_message});
    const Instant deadline = monotonic_now() + std::chrono::seconds{30};
    ZmtpConnection connection(std::make_unique<UnixStream>(name), ZmtpRole::dealer, longest_zmtp_message,
                              deadline);
    const Messages sent = messages_at_each_edge();
    Messages echoed;
    for (auto next = sent.begin();
         echoed.size() < sent.size() && !connection.is_closed() && monotonic_now() < deadline;) {
        connection.send(
            [&] { return next == sent.end() ? std::nullopt : std::optional<std::string_view>(*next++); });
        while (const auto part = router->receive())
            ASSERT_TRUE(router->send_copy(part->bytes, part->more));
        PollSet polled;
        connection.poll_for(polled);
        polled.add(router->fd());
        polled.wait(std::min(connection.deadline(), deadline) - monotonic_now());
        connection.receive(monotonic_now(), polled,
                           [&](std::string message) { echoed.push_back(std::move(message)); });
    }
    EXPECT_TRUE(echoed == sent);
}

}  // namespace
}  // namespace kvbus::bus
