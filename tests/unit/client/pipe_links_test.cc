// When a client wakes the node in its own process.
#include "client/links/links.h"
#include "unit/client/session_fixture.h"

namespace kvbus::client {
namespace {

// The node is at revision 10.
class PipeWakeUps : public SessionTest {
  protected:
    explicit PipeWakeUps(std::string_view token = {}) {
        options.token = token;
        options.endpoints = {url(1)};
        start();
        pipe_->accept();
        pipe_->publish(Revision{10});
        links_ = make_pipe_links(
            *session, [this](const std::string& /*url*/) { return pipe_; }, PipesFor::native_endpoints);
        PollSet polled;
        links_->poll_for(polled);
        links_->receive(now, {});
        static_cast<void>(wakes_node());
    }

    void continue_watch(std::uint64_t from, std::string_view key = "k") {
        submit(wire::WatchRequest{.key = key, .from = Revision{from}, .resumes = true});
    }
    // A node that is woken reads all requests.
    [[nodiscard]] bool wakes_node() {
        links_->send(now);
        PollSet polled;
        pipe_->requests.poll_for(polled);
        polled.wait({});
        if (!polled.is_ready(node_->fd())) return false;
        node_->clear();
        while (pipe_->requests.pop()) {
        }
        return true;
    }

    const std::shared_ptr<Wake> node_ = std::make_shared<Wake>();
    const std::shared_ptr<FramePipe> pipe_ = std::make_shared<FramePipe>(node_);
    std::unique_ptr<Driven> links_;
};

TEST_F(PipeWakeUps, AWatchThatHasCaughtUpWaitsInThePipe) {
    continue_watch(11);
    EXPECT_FALSE(wakes_node());
    EXPECT_FALSE(pipe_->requests.empty());
    EXPECT_FALSE(wakes_node());
}

TEST_F(PipeWakeUps, ALaterCallWakesTheNodeAlthoughThePipeIsNotEmpty) {
    continue_watch(11);
    ASSERT_FALSE(wakes_node());
    put("k");
    EXPECT_TRUE(wakes_node());
}

TEST_F(PipeWakeUps, AWatchOfARevisionThatTheNodeHasWakesIt) {
    continue_watch(10);
    EXPECT_TRUE(wakes_node());
    pipe_->publish(Revision{11});
    continue_watch(11);
    EXPECT_TRUE(wakes_node());
}

TEST_F(PipeWakeUps, OneRequestWithAnAnswerSufficesAnywhereInTheFrame) {
    continue_watch(10);
    continue_watch(11);
    EXPECT_TRUE(wakes_node());
    continue_watch(11);
    get("k");
    EXPECT_TRUE(wakes_node());
}

TEST_F(PipeWakeUps, ANewWatchAndAProbeOfProgressWakeTheNode) {
    submit(wire::WatchRequest{.key = "k", .from = Revision{11}});
    EXPECT_TRUE(wakes_node());
    submit(wire::WatchRequest{.key = "k", .from = Revision{11}, .no_wait = true, .resumes = true});
    EXPECT_TRUE(wakes_node());
}

TEST_F(PipeWakeUps, ACancellationWakesTheNode) {
    std::stop_source stop;
    StoredOperation write;
    ASSERT_TRUE(write.store(machine::without_session(machine::Put{"k", "v"})).ok());
    write.stop = stop.get_token();
    session->submit_stored(now, ++tokens, write, now + 5s);
    ASSERT_TRUE(wakes_node());
    stop.request_stop();
    session->note_cancellation();
    advance(0s);
    continue_watch(11);
    EXPECT_TRUE(wakes_node());
}

TEST_F(PipeWakeUps, ACallInTheBufferOfAnEarlierWatchWakesTheNode) {
    StoredOperation buffer;
    ASSERT_TRUE(buffer.store(wire::WatchRequest{.key = "k", .from = Revision{11}, .resumes = true}).ok());
    buffer.clear();
    ASSERT_TRUE(buffer.store(wire::RangeRequest{{.key = "k"}}).ok());
    session->submit_stored(now, ++tokens, buffer, now + 5s);
    EXPECT_TRUE(wakes_node());
}

TEST_F(PipeWakeUps, ManyWatchesDoNotPileUp) {
    const std::string key(1000, 'k');
    for (int watch = 0; watch < 17; ++watch)
        continue_watch(11, key);
    EXPECT_TRUE(wakes_node());
}

// Such a pipe may stand for a network connection.
TEST_F(PipeWakeUps, AServerThatPublishesNoRevisionIsAlwaysWoken) {
    pipe_->publish({});
    continue_watch(11);
    EXPECT_TRUE(wakes_node());
}

class PipeWakeUpsWithAToken : public PipeWakeUps {
  protected:
    PipeWakeUpsWithAToken() : PipeWakeUps("token") {}
};

TEST_F(PipeWakeUpsWithAToken, TheTokenBeforeAWatchIsNoWorkForTheNode) {
    continue_watch(11);
    EXPECT_FALSE(wakes_node());
    EXPECT_FALSE(pipe_->requests.empty());
}

}  // namespace
}  // namespace kvbus::client
