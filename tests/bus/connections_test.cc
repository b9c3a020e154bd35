// The test plays the loop, which is short of CPU: it looks at a connection long after its last read.
#include "bus/connections.h"

#include <string>

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>

#include "bus/support/raw_connection.h"
#include "system/harness/ports.h"

namespace kvbus::bus::test {
namespace {

class ALateLook : public testing::Test {
  protected:
    static constexpr std::size_t part_bytes = 64 << 10;

    void send_until_suspected(bool more) {
        ASSERT_TRUE(client_.shake_hands("DEALER"));
        for (int parts = 0; !connections_.has_suspects(); ++parts) {
            ASSERT_LT(parts, 2000);
            ASSERT_TRUE(client_.send(zmtp_frame(std::string(part_bytes, 'x'), more)));
            connections_.end_unwanted({}, [](std::string_view) { return false; });
        }
    }
    void next_turn() {
        while (const auto part = socket_.receive())
            if (!part->more) connections_.heard(socket_.source(), "", part->bytes.size());
        connections_.end_suspects({});
    }

    harness::Port port_;
    zmq::Socket socket_ = std::move(*zmq::Socket::listen(
        *zmq::make_context(), port_.url(), {.type = zmq::Type::router, .frame_bytes_max = part_bytes}));
    std::uint64_t accepted_ = 0, established_ = 0;
    Connections connections_{socket_, "client", part_bytes, {accepted_, established_}};
    RawConnection client_{port_.number()};
};

TEST_F(ALateLook, SparesAClientWhoseMessagesWaitForTheLoop) {
    send_until_suspected(/*more=*/false);
    next_turn();
    for (int parts = 0; parts < 500; ++parts)  // more than the kernel takes for a connection that has ended
        ASSERT_TRUE(client_.send(zmtp_frame(std::string(part_bytes, 'x'), false)));
}

TEST_F(ALateLook, EndsAClientWhoseMessageHasNoEnd) {
    send_until_suspected(/*more=*/true);
    next_turn();
    EXPECT_TRUE(client_.closed_by_peer());
}

TEST_F(ALateLook, LetsARemovedClientHearWhyBeforeItsConnectionEnds) {
    ASSERT_TRUE(client_.shake_hands("DEALER", "alice"));
    ASSERT_TRUE(client_.send(zmtp_frame("watch", false)));
    for (pollfd input{socket_.fd(), POLLIN}; !socket_.receive();)
        ASSERT_EQ(poll(&input, 1, 60'000), 1);
    ASSERT_TRUE(socket_.receive());
    connections_.update({});
    const int descriptor = socket_.source();
    connections_.heard(descriptor, "her key", 5);
    const auto is_removed = [](std::string_view key) { return key == "her key"; };

    connections_.end_unwanted({}, is_removed);
    ASSERT_EQ(::send(descriptor, "why", 3, MSG_NOSIGNAL), 3) << "as libzmq's thread does, a moment later";
    EXPECT_EQ(client_.receive(3), "why");
    connections_.end_unwanted({}, is_removed);
    EXPECT_TRUE(client_.closed_by_peer());
}

}  // namespace
}  // namespace kvbus::bus::test
