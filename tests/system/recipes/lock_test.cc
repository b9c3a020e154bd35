// A call for a lock that fails, is cancelled or is forgotten leaves nothing behind, and harms no other call.
#include <atomic>
#include <future>

#include <kvbus/async.h>
#include <kvbus/lock.h>
#include <kvbus/testing.h>

#include "system/system_test.h"

namespace kvbus {
namespace {

using namespace std::chrono_literals;

class LockWaitTest : public testing::Test {
  protected:
    std::uint64_t candidates() { return client_.get("l/", {.range_end = "l0"})->count; }
    void await_candidates(std::uint64_t count) {
        harness::wait_for(std::to_string(count) + " candidates", harness::patience,
                          [&] { return candidates() == count ? "" : "there are more or fewer"; });
    }

    Result<TestNode> node_ = TestNode::start({.program = harness::kvd_path()});
    Client client_{{.endpoints = {node_->endpoint()}, .timeout = 30s}};
    LeaseId lease_ = client_.grant_lease(1h)->lease;
    AsyncClient async_{client_};
};

TEST_F(LockWaitTest, AWaiterWhoseLeaseLapsesInAnOutageGetsAnErrorAndNoCallback) {
    const auto held = Lock::acquire(client_, "l");
    std::atomic<bool> was_called = false;
    auto waiting = async_.run([&] {
        return Lock::acquire(client_, "l", {.ttl = 3s, .lost = [&](const Error&) { was_called = true; }});
    });
    await_candidates(2);
    node_->kill();
    EXPECT_EQ(waiting.get().error().code, Code::lease_not_found);
    EXPECT_FALSE(was_called);
}

TEST_F(LockWaitTest, AReplyThatIsOutdatedWhenItIsReadGivesNoLock) {
    auto held = Lock::acquire(client_, "l");
    std::promise<void> is_paused, goes_on;
    Client paused({.endpoints = {node_->endpoint()}, .timeout = 30s});
    auto waiting =
        std::async(std::launch::async, [&] { return Lock::acquire(paused, "l", {.lease = lease_}); });
    await_candidates(2);
    paused.get_async("k", {}, [&](const auto&) {
        is_paused.set_value();
        goes_on.get_future().wait();
    });
    is_paused.get_future().wait();
    EXPECT_TRUE(held->unlock());
    EXPECT_TRUE(client_.revoke_lease(lease_));
    EXPECT_EQ(waiting.wait_for(150ms), std::future_status::timeout);
    goes_on.set_value();
    EXPECT_FALSE(waiting.get());
}

TEST_F(LockWaitTest, AStopRequestEndsTheWaitAndLeavesTheQueue) {
    const auto held = Lock::acquire(client_, "l");
    Client other({.endpoints = {node_->endpoint()}, .timeout = 30s});
    for (const LeaseId lease : {LeaseId{}, lease_}) {
        std::stop_source stop;
        auto waiting = async_.run([&] {
            return Leadership::campaign_cancellable(other, "l", "me", {.lease = lease}, stop.get_token());
        });
        await_candidates(2);
        stop.request_stop();
        EXPECT_EQ(waiting.get().error().code, Code::closed);
        await_candidates(1);
    }
}

TEST_F(LockWaitTest, DroppingTheFutureCancelsTheWait) {
    const auto held = Lock::acquire(client_, "l");
    {
        const auto waiting = async_.run([&] { return Lock::acquire(client_, "l"); });
        await_candidates(2);
    }
    await_candidates(1);
}

TEST_F(LockWaitTest, DroppingTheFutureReleasesALockThatNobodyTook) {
    EXPECT_TRUE(async_.run([&] { return Lock::acquire(client_, "l"); }).wait_for(30s));
    await_candidates(0);
}

TEST_F(LockWaitTest, DestroyingTheAsyncClientCancelsTheWaitAlsoInAnOutage) {
    const auto held = Lock::acquire(client_, "l");
    std::optional<AsyncClient> async(client_);
    auto waiting = async->run(
        [&](const std::stop_token& stop) { return Lock::acquire_cancellable(client_, "l", {}, stop); });
    await_candidates(2);
    node_->kill();
    async.reset();
    EXPECT_EQ(waiting.get().error().code, Code::closed);
}

TEST_F(LockWaitTest, ACancelledCallSparesTheKeyOfItsRepeatByAnotherClient) {
    auto held = Lock::acquire(client_, "l");
    Client other({.endpoints = {node_->endpoint()}, .timeout = 30s});
    std::stop_source stop;
    auto first = async_.run(
        [&] { return Lock::acquire_cancellable(other, "l", {.lease = lease_}, stop.get_token()); });
    await_candidates(2);
    const Revision before = client_.get("k")->header.revision;
    auto waiting = async_.run([&] { return Lock::acquire(client_, "l", {.lease = lease_}); });
    harness::wait_for("the repeat", harness::patience, [&] {
        return client_.get("k")->header.revision > before ? "" : "it has not written the key";
    });
    stop.request_stop();
    EXPECT_FALSE(first.get());
    EXPECT_TRUE(held->unlock());
    auto lock = waiting.get();
    ASSERT_TRUE(lock);
    EXPECT_TRUE(lock->unlock());
    EXPECT_EQ(candidates(), 0U);
}

TEST_F(LockWaitTest, AnOlderLockSparesTheKeyOfANewerOneWithTheSameLease) {
    auto lock = Lock::acquire(client_, "l", {.lease = lease_});
    lock = Lock::acquire(client_, "l", {.lease = lease_});
    auto newest = Lock::acquire(client_, "l", {.lease = lease_});
    EXPECT_EQ(newest->token(), lock->token());
    EXPECT_FALSE(lock->unlock());
    EXPECT_TRUE(newest->unlock());
    EXPECT_EQ(candidates(), 0U);
}

TEST_F(LockWaitTest, AnUnlockSparesTheKeyAfterAnotherClientsCampaign) {
    auto older = Lock::acquire(client_, "l", {.lease = lease_});
    Client other({.endpoints = {node_->endpoint()}, .timeout = 30s});
    auto newer = Lock::acquire(other, "l", {.lease = lease_});
    EXPECT_FALSE(older->unlock());
    EXPECT_TRUE(newer->unlock());
}

TEST_F(LockWaitTest, AKeyWithANewValueIsStillReleased) {
    auto leadership = Leadership::campaign(client_, "l", "a", {.lease = lease_});
    EXPECT_TRUE(leadership->proclaim("a"));
    EXPECT_TRUE(leadership->resign());
    {
        const auto lock = Lock::acquire(client_, "l", {.lease = lease_});
        EXPECT_TRUE(client_.put(lock->key(), "holder", {.lease = lease_}));
    }
    await_candidates(0);
}

}  // namespace
}  // namespace kvbus
