#include <future>
#include <stdexcept>
#include <thread>

#include <kvbus/async.h>
#include <kvbus/lock.h>
#include <kvbus/testing.h>

#include "system/system_test.h"

namespace kvbus {
namespace {

using namespace std::chrono_literals;

// A coroutine type of another library, which knows no executor.
struct Detached {
    struct promise_type {
        Detached get_return_object() { return {}; }
        std::suspend_never initial_suspend() { return {}; }
        std::suspend_never final_suspend() noexcept { return {}; }
        void return_void() {}
        void unhandled_exception() { std::terminate(); }
    };
};

Detached tell_if_on_client_thread(Future<PutResult> future, std::promise<bool>& told) {
    EXPECT_TRUE((co_await future).ok());
    told.set_value(is_client_thread());
}

Task<std::int64_t> count_up(AsyncClient& async) {
    const std::thread::id thread = std::this_thread::get_id();
    const Result<IncrementResult> counted = co_await async.increment("count");
    EXPECT_EQ(std::this_thread::get_id(), thread);
    if (counted->value == 200) throw std::overflow_error("enough");
    co_return counted->value;
}

Task<> count_for_ever(AsyncClient& async, Client& client) {
    for (;;) {
        const std::int64_t count = co_await count_up(async);
        EXPECT_EQ(get(client, "count"), std::to_string(count));  // a blocking call
    }
}

Task<Code> code_of_a_read(AsyncClient& async, int depth) {
    if (depth > 0) co_return co_await code_of_a_read(async, depth - 1);
    const Result<GetResult> read = co_await async.get("a");
    co_return read.ok() ? Code::ok : read.error().code;
}

Task<int> one_at_once() {
    co_return 1;
}

Task<int> sum_of_ones(int count) {
    int sum = 0;
    while (sum < count)
        sum += co_await one_at_once();
    co_return sum;
}

TEST(TaskTest, ALoopOfAwaitsDoesNotGrowTheStack) {
    EXPECT_EQ(sum_of_ones(1'000'000).run(), 1'000'000);
}

class FutureTest : public testing::Test {
  protected:
    Result<TestNode> node_ = TestNode::start({.program = harness::kvd_path()});
    Client client_{{.endpoints = {node_->endpoint()}, .timeout = 30s}};
    AsyncClient async_{client_};
};

TEST_F(FutureTest, ATaskResumesOnTheThreadThatRunsItAndPassesExceptionsOn) {
    EXPECT_THROW(count_for_ever(async_, client_).run(), std::overflow_error);
    EXPECT_EQ(get(client_, "count"), "200");
}

TEST_F(FutureTest, AnotherCoroutineResumesOnTheClientsThreadOrByItsExecutor) {
    node_->kill();  // so that no result is there before its co_await
    std::promise<bool> plain, moved;
    std::promise<std::function<void()>> job;
    tell_if_on_client_thread(async_.put("a", "1"), plain);
    tell_if_on_client_thread(async_.put("b", "2").via([&](auto given) { job.set_value(std::move(given)); }),
                             moved);
    ASSERT_TRUE(node_->restart());
    job.get_future().get()();
    EXPECT_TRUE(plain.get_future().get());
    EXPECT_FALSE(moved.get_future().get());
}

TEST_F(FutureTest, ATaskThatIsRunInACallbackGetsAnErrorAndNoDeadlock) {
    std::promise<Code> code;
    client_.put_async("a", "1", {},
                      [&](const Result<PutResult>&) { code.set_value(code_of_a_read(async_, 1).run()); });
    EXPECT_EQ(code.get_future().get(), Code::invalid_argument);
}

TEST_F(FutureTest, WaitingInACallbackIsAnErrorAndNoDeadlock) {
    std::promise<Code> code;
    client_.put_async("a", "1", {},
                      [&](const Result<PutResult>&) { code.set_value(async_.get("a").get().error().code); });
    EXPECT_EQ(code.get_future().get(), Code::invalid_argument);
}

TEST_F(FutureTest, RunMakesAFutureOfABlockingCall) {
    Result<Lock> held = Lock::acquire(client_, "printer");
    ASSERT_TRUE(held);
    Future<Lock> waiting = async_.run([&] { return Lock::acquire(client_, "printer"); });
    EXPECT_FALSE(waiting.wait_for(50ms));
    EXPECT_TRUE(held->unlock());
    EXPECT_TRUE(waiting.get());
    EXPECT_EQ(waiting.get().error().code, Code::invalid_argument);
}

TEST(TestNode, SaysWhyItCannotStart) {
    EXPECT_NE(TestNode::start({.program = "/no/kvd"}).error().message.find("KVBUS_KVD"), std::string::npos);
    const Error refusal =
        TestNode::start({.program = harness::kvd_path(), .flags = {"--no-such-flag"}}).error();
    EXPECT_NE(refusal.message.find("--no-such-flag"), std::string::npos) << refusal.message;
}

}  // namespace
}  // namespace kvbus
