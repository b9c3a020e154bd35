// The test's thread plays libzmq's, on pairs of sockets.
#include "bus/interpose/write_interest.h"

#include <array>
#include <fstream>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <sys/socket.h>
#include <unistd.h>

namespace kvbus::bus::test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class WriteInterestTest : public testing::Test {
  protected:
    struct Pair {
        int near = -1, far = -1;
    };

    ~WriteInterestTest() override {
        for (const Pair pair : pairs_) {
            (void)control_deferring_writes(epoll_, EPOLL_CTL_DEL, pair.near, {});
            close(pair.near);
            close(pair.far);
        }
        close(epoll_);
    }

    Pair add(std::uint32_t events = EPOLLIN) {
        std::array<int, 2> ends{};
        EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
        pairs_.push_back({ends[0], ends[1]});
        ask(pairs_.back(), events, EPOLL_CTL_ADD);
        return pairs_.back();
    }
    void ask(Pair pair, std::uint32_t events, int operation = EPOLL_CTL_MOD) const {
        const epoll_event event{events, {.u64 = static_cast<std::uint64_t>(pair.near)}};
        EXPECT_EQ(control_deferring_writes(epoll_, operation, pair.near, event), 0);
    }
    [[nodiscard]] std::vector<int> ready_for(std::uint32_t wanted, int events_max = 8) const {
        std::vector<epoll_event> events(static_cast<std::size_t>(events_max));
        events.resize(static_cast<std::size_t>(wait_deferring_writes(epoll_, events.data(), events_max, 0)));
        std::vector<int> descriptors;
        for (const epoll_event event : events)
            if ((event.events & wanted) != 0) descriptors.push_back(static_cast<int>(event.data.u64));
        return descriptors;
    }
    [[nodiscard]] std::string kernel_state() const {
        std::string text;
        std::ifstream file(fmt::format("/proc/self/fdinfo/{}", epoll_));
        std::getline(file, text, '\0');
        return text;
    }
    static void fill(Pair pair) {
        while (write(pair.near, std::string(4096, 'x').data(), 4096) > 0) {
        }
    }
    static void drain(Pair pair) {
        for (std::array<char, 4096> bytes{}; ::read(pair.far, bytes.data(), bytes.size()) > 0;) {
        }
    }

    const int epoll_ = epoll_create1(EPOLL_CLOEXEC);
    std::vector<Pair> pairs_;
};

TEST_F(WriteInterestTest, ASendThatFitsNeverReachesTheKernel) {
    const Pair pair = add();
    const std::string before = kernel_state();
    for (int send = 0; send < 3; ++send) {
        ask(pair, EPOLLIN | EPOLLOUT);
        EXPECT_THAT(ready_for(EPOLLOUT), ElementsAre(pair.near));
        EXPECT_EQ(kernel_state(), before);
        ask(pair, EPOLLIN);
        EXPECT_THAT(ready_for(EPOLLOUT), IsEmpty());
    }
}

TEST_F(WriteInterestTest, AFullSocketIsReportedOnceAndThenWhenItHasRoom) {
    const Pair pair = add();
    fill(pair);
    ask(pair, EPOLLIN | EPOLLOUT);
    EXPECT_THAT(ready_for(EPOLLOUT), ElementsAre(pair.near));
    EXPECT_THAT(ready_for(EPOLLOUT), IsEmpty());
    drain(pair);
    EXPECT_THAT(ready_for(EPOLLOUT), ElementsAre(pair.near));
    ask(pair, EPOLLIN);
    EXPECT_THAT(ready_for(EPOLLOUT), IsEmpty());
}

TEST_F(WriteInterestTest, ASocketThatDoesNotReadGetsNoEarlyEvent) {
    const Pair pair = add(0);
    fill(pair);
    ask(pair, EPOLLOUT);
    EXPECT_THAT(ready_for(EPOLLOUT), IsEmpty());
}

TEST_F(WriteInterestTest, ARemovedSocketIsNotReported) {
    const Pair pair = add();
    ask(pair, EPOLLIN | EPOLLOUT);
    ask(pair, 0, EPOLL_CTL_DEL);
    EXPECT_THAT(ready_for(EPOLLOUT), IsEmpty());
}

TEST_F(WriteInterestTest, MoreSocketsThanOneWaitHoldsAreAllReported) {
    const Pair first = add(), second = add(), third = add();
    for (const Pair pair : pairs_)
        ask(pair, EPOLLIN | EPOLLOUT);
    EXPECT_THAT(ready_for(EPOLLOUT, 2), ElementsAre(first.near, second.near));
    EXPECT_THAT(ready_for(EPOLLOUT, 2), ElementsAre(third.near));
}

TEST_F(WriteInterestTest, ASocketThatKeepsSendingDoesNotStarveInput) {
    const Pair sender = add(), receiver = add();
    ASSERT_EQ(write(receiver.far, "x", 1), 1);
    ask(sender, EPOLLIN | EPOLLOUT);
    EXPECT_THAT(ready_for(EPOLLIN), IsEmpty());
    ask(sender, EPOLLIN);
    ask(sender, EPOLLIN | EPOLLOUT);
    EXPECT_THAT(ready_for(EPOLLIN), ElementsAre(receiver.near));
}

}  // namespace
}  // namespace kvbus::bus::test
