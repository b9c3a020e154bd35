// The test's thread plays libzmq's, on pairs of sockets.
#include "bus/interpose/hang_ups.h"

#include <array>
#include <deque>
#include <span>
#include <utility>

#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace kvbus::bus::test {
namespace {

class HangUpsTest : public testing::Test {
  protected:
    static constexpr std::size_t clients = 100;
    struct Pair {
        int near = -1, far = -1;
        std::size_t bytes_read = 0;
    };

    ~HangUpsTest() override {
        for (Pair& pair : pairs_) {
            if (pair.near >= 0) end(pair);
            if (pair.far >= 0) close(pair.far);
        }
        close(epoll_);
    }

    Pair& add(bool is_accepted = true) {
        std::array<int, 2> ends{};
        EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
        Pair& pair = pairs_.emplace_back(Pair{ends[0], ends[1]});
        if (is_accepted) pace_hang_up_of(pair.near);
        control(EPOLL_CTL_ADD, pair, 0);
        control(EPOLL_CTL_MOD, pair, EPOLLIN);
        return pair;
    }
    void control(int operation, Pair& pair, std::uint32_t events) const {
        epoll_event event{events, {&pair}};
        EXPECT_EQ(epoll_ctl(epoll_, operation, pair.near, &event), 0);
    }
    void end(Pair& pair) {
        control(EPOLL_CTL_DEL, pair, 0);
        close(std::exchange(pair.near, -1));
        ++ended_;
    }
    static void say_a_byte(const Pair& pair) { EXPECT_EQ(write(pair.far, "x", 1), 1); }

    // Half of them as by a FIN, and half as by a reset, which epoll reports unasked.
    void clients_leave() {
        for (std::size_t i = 0; i < clients; ++i) {
            Pair& pair = add();
            say_a_byte(pair);
            i % 2 == 0 ? shutdown(pair.far, SHUT_WR) : close(std::exchange(pair.far, -1));
        }
    }

    void round() {
        std::array<epoll_event, 256> events{};
        const int count = epoll_wait(epoll_, events.data(), events.size(), -1);
        ASSERT_GE(count, 0);
        for (const epoll_event event : std::span(events).first(count)) {
            Pair& pair = *static_cast<Pair*>(event.data.ptr);
            ASSERT_GE(pair.near, 0) << "an event of a closed connection";
            ssize_t got = 0;
            for (char byte = 0; (got = ::read(pair.near, &byte, 1)) == 1;)
                ++pair.bytes_read;
            if (got == 0) end(pair);
        }
    }
    void rounds_until_all_are_closed() {
        while (ended_ < clients && !HasFailure()) {
            const std::size_t before = ended_;
            round();
            ASSERT_LE(ended_ - before, hang_ups_per_round);
        }
    }

    const int epoll_ = epoll_create1(EPOLL_CLOEXEC);
    std::deque<Pair> pairs_;
    std::size_t ended_ = 0;
};

TEST_F(HangUpsTest, ARequestAndTheEndOfAPeerPassACrowdThatLeaves) {
    clients_leave();
    Pair &client = add(), &peer = add(/*is_accepted=*/false);
    say_a_byte(client);
    shutdown(peer.far, SHUT_WR);
    round();
    EXPECT_EQ(client.bytes_read, 1U);
    EXPECT_LT(peer.near, 0);
    EXPECT_LE(ended_, hang_ups_per_round + 1);
}

TEST_F(HangUpsTest, AllAreShownInTheEndBehindTheirLastBytes) {
    clients_leave();
    rounds_until_all_are_closed();
    for (const Pair& pair : pairs_)
        EXPECT_EQ(pair.bytes_read, 1U);
}

TEST_F(HangUpsTest, APostponedConnectionMayBeChangedOrClosed) {
    clients_leave();
    round();
    for (std::size_t i = 0; i < clients; ++i) {
        if (pairs_[i].near < 0) continue;
        i % 3 == 0 ? end(pairs_[i]) : control(EPOLL_CTL_MOD, pairs_[i], EPOLLIN | EPOLLOUT);
    }
    rounds_until_all_are_closed();
}

TEST_F(HangUpsTest, ConnectionsAreClosedAsFastAsOthersCome) {
    clients_leave();
    for (std::size_t i = 0; i < 2 * clients && ended_ < clients; ++i) {
        say_a_byte(add());
        round();
    }
    EXPECT_EQ(ended_, clients);
}

}  // namespace
}  // namespace kvbus::bus::test
