// The result of a call that is still in flight, and a coroutine type that awaits such results. async.h makes
// them.
//
// Which thread resumes after co_await:
// - in a Task, the thread that called run(). It may block, and use the blocking calls of the client;
// - after via(executor), in any coroutine, whichever thread that executor chooses;
// - in any other coroutine, the thread that has completed the call. That is usually the client's own, where
//   the rules for callbacks hold (client.h). If the result is there already, the coroutine is not suspended.
#pragma once

#include <chrono>
#include <concepts>
#include <condition_variable>
#include <coroutine>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <utility>

#include <kvbus/error.h>

namespace kvbus {

// Runs its argument once, later, on a thread of its choice. It is called on the client's thread, and must not
// block.
using Executor = std::function<void(std::function<void()>)>;

// Whether this thread runs the callbacks of a client.
[[nodiscard]] bool is_client_thread();

// One thread at a time. The result is taken once. Destroying a future does not cancel its call, except as
// AsyncClient::run() describes.
template <class T>
class [[nodiscard]] Future {
  public:
    // `start` gets the callback that completes the future.
    template <std::invocable<std::function<void(Result<T>)>> Start>
    explicit Future(const Start& start) {
        start([state = state_](Result<T> result) { state->complete(std::move(result)); });
    }
    Future(Future&&) noexcept = default;
    Future& operator=(Future&&) noexcept = default;

    // Waits at most `time`, and returns whether the result is ready.
    [[nodiscard]] bool wait_for(std::chrono::milliseconds time) const {
        std::unique_lock lock(state_->mutex);
        return state_->completed.wait_for(lock, time, [this] { return state_->result.has_value(); });
    }
    [[nodiscard]] bool ready() const { return wait_for({}); }

    // Waits for the result. Errors: those of the call; invalid_argument, instead of waiting in a callback.
    Result<T> get() {
        std::unique_lock lock(state_->mutex);
        if (!state_->result && is_client_thread())
            return Error{Code::invalid_argument,
                         "a future was waited for in a callback, where it would wait for "
                         "itself; use a call with a callback, or co_await outside Task::run()"};
        state_->completed.wait(lock, [this] { return state_->result.has_value(); });
        return std::exchange(*state_->result,
                             Error{Code::invalid_argument, "the future's result was taken before"});
    }

    Future via(Executor executor) && {
        executor_ = std::move(executor);
        return std::move(*this);
    }

    [[nodiscard]] bool await_ready() const { return !executor_ && ready(); }
    template <class Promise>
    bool await_suspend(std::coroutine_handle<Promise> coroutine) {
        Executor executor = executor_;
        if constexpr (requires { coroutine.promise().task_executor; }) {
            if (coroutine.promise().is_run_in_callback) return false;  // so that get() refuses to wait
            if (!executor) executor = coroutine.promise().task_executor;
        }
        const auto resume = [coroutine, executor] { executor ? executor(coroutine) : coroutine.resume(); };
        const std::shared_ptr<State> state = state_;  // the coroutine may destroy this future from here on
        std::unique_lock lock(state->mutex);
        if (!state->result) {
            state->then = resume;
            return true;
        }
        lock.unlock();
        if (executor) resume();
        return executor != nullptr;
    }
    Result<T> await_resume() { return get(); }

  private:
    friend class AsyncClient;

    void stop_when_destroyed(std::stop_source source) {
        state_ = {state_.get(),
                  [kept = state_, source = std::move(source)](State*) mutable { source.request_stop(); }};
    }

    struct State {
        std::mutex mutex;
        std::condition_variable completed;
        std::optional<Result<T>> result;
        std::function<void()> then;

        void complete(Result<T> given) {
            std::unique_lock lock(mutex);
            result.emplace(std::move(given));
            const std::function<void()> resume = std::exchange(then, nullptr);
            lock.unlock();
            completed.notify_all();
            if (resume) resume();
        }
    };

    std::shared_ptr<State> state_ = std::make_shared<State>();
    Executor executor_;
};

namespace detail {

// The executor of Task::run(). An empty job ends it.
class JobQueue {
  public:
    void post(std::function<void()> job) {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(std::move(job));
        posted_.notify_one();
    }
    std::function<void()> take() {
        std::unique_lock lock(mutex_);
        posted_.wait(lock, [this] { return !jobs_.empty(); });
        std::function<void()> job = std::move(jobs_.front());
        jobs_.pop_front();
        return job;
    }

  private:
    std::mutex mutex_;
    std::condition_variable posted_;
    std::deque<std::function<void()>> jobs_;
};

template <class T>
struct TaskValue {
    std::optional<T> value;
    void return_value(T given) { value.emplace(std::move(given)); }
    T take() { return std::move(*value); }
};
template <>
struct TaskValue<void> {
    void return_void() {}
    void take() {}
};

}  // namespace detail

// A coroutine that starts when it is run, or awaited by another Task. Its exceptions pass to that caller.
template <class T = void>
class [[nodiscard]] Task {
  public:
    struct promise_type;
    Task(Task&& other) noexcept : coroutine_(std::exchange(other.coroutine_, nullptr)) {}
    Task& operator=(Task&&) = delete;
    ~Task() {
        if (coroutine_) coroutine_.destroy();
    }

    // Runs the coroutine to its end on this thread. A client's callback must not wait, so there each co_await
    // of an unfinished Future gives invalid_argument, as Future::get() does.
    T run() && {
        coroutine_.promise().is_run_in_callback = is_client_thread();
        const auto queue = std::make_shared<detail::JobQueue>();
        coroutine_.promise().task_executor = [queue](std::function<void()> job) {
            queue->post(std::move(job));
        };
        for (std::function<void()> job = coroutine_; job; job = queue->take())
            job();
        return await_resume();
    }

    [[nodiscard]] bool await_ready() const { return false; }
    template <class Promise>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> caller) {
        if constexpr (requires { caller.promise().task_executor; }) {
            coroutine_.promise().task_executor = caller.promise().task_executor;
            coroutine_.promise().is_run_in_callback = caller.promise().is_run_in_callback;
        }
        coroutine_.promise().caller = caller;
        return coroutine_;
    }
    T await_resume() {
        if (coroutine_.promise().exception) std::rethrow_exception(coroutine_.promise().exception);
        return coroutine_.promise().take();
    }

  private:
    using Handle = std::coroutine_handle<promise_type>;
    explicit Task(Handle coroutine) : coroutine_(coroutine) {}

    Handle coroutine_;
};

template <class T>
struct Task<T>::promise_type : detail::TaskValue<T> {
    Executor task_executor;
    std::coroutine_handle<> caller;
    std::exception_ptr exception;
    bool is_run_in_callback = false;

    // The caller resumes through the queue of run(). An unoptimised build makes no tail call for a direct
    // transfer, so a loop of awaits would overflow the stack.
    struct End : std::suspend_always {
        std::coroutine_handle<> await_suspend(Handle coroutine) noexcept {
            const std::coroutine_handle<> caller = coroutine.promise().caller;
            if (!coroutine.promise().task_executor) return caller;
            const Executor queue =
                std::move(coroutine.promise().task_executor);  // run() may destroy the promise
            queue(caller ? std::function<void()>(caller) : nullptr);
            return std::noop_coroutine();
        }
    };
    Task get_return_object() { return Task(Handle::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    End final_suspend() noexcept { return {}; }
    void unhandled_exception() { exception = std::current_exception(); }
};

}  // namespace kvbus
