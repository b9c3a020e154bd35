// A connection between a client and a server in one process. Each end belongs to one thread.
//
// Invariant: frames arrive whole, once and in order. The pipe has no limit, so each writer checks bytes().
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include <kvbus/types.h>

#include "base/poll_set.h"
#include "base/wake.h"

namespace kvbus {

// One direction of a pipe. The reader may go to sleep only while the queue is empty.
class FrameQueue {
  public:
    explicit FrameQueue(std::shared_ptr<Wake> reader) : reader_(std::move(reader)) {}

    // The reader is not woken before flush(), so that the frames of one turn cost one wake-up. Without a
    // flush, the frame waits until something else wakes the reader.
    void push(std::string frame) {
        const std::lock_guard lock(mutex_);
        needs_wake_ = needs_wake_ || frames_.empty();
        bytes_ += memory_of(frame);
        frames_.push_back(std::move(frame));
    }
    void flush() {
        if (std::exchange(needs_wake_, false) && !empty()) wake_reader();
    }
    void wake_reader() { reader_->wake(); }

    [[nodiscard]] std::optional<std::string> pop() {
        if (empty()) return std::nullopt;
        const std::lock_guard lock(mutex_);
        std::string frame = std::move(frames_.front());
        frames_.pop_front();
        bytes_ -= memory_of(frame);
        return frame;
    }
    void poll_for(PollSet& polled) const { polled.add(reader_->fd()); }
    // The reader calls this after its wait, before it looks at the queue and at the state of the pipe.
    void clear_wake(const PollSet& polled) {
        if (polled.is_ready(reader_->fd())) reader_->clear();
    }

    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] bool empty() const { return bytes_ == 0; }

  private:
    static std::size_t memory_of(const std::string& frame) { return sizeof(std::string) + frame.size(); }

    std::shared_ptr<Wake> reader_;
    bool needs_wake_ = false;  // belongs to the writer
    std::mutex mutex_;
    std::deque<std::string> frames_;
    std::atomic<std::size_t> bytes_ = 0;
};

class FramePipe {
  public:
    enum class State : std::uint8_t { connecting, open, closed };

    // Why a pipe that stands for a network connection was closed.
    struct Failure {
        std::string reason;
        bool is_refusal = false;  // Another try would fail in the same way.
    };

    // Either side may give all of its pipes the same Wake.
    explicit FramePipe(std::shared_ptr<Wake> server = std::make_shared<Wake>(),
                       std::shared_ptr<Wake> client = std::make_shared<Wake>())
        : requests(std::move(server)), replies(std::move(client)) {}

    [[nodiscard]] State state() const { return state_; }
    void accept() {
        State expected = State::connecting;
        if (state_.compare_exchange_strong(expected, State::open)) replies.wake_reader();
    }
    void close() {
        state_ = State::closed;
        requests.wake_reader();
        replies.wake_reader();
    }

    // Only the server calls this, and only once.
    void fail(Failure failure) {
        failure_ = std::move(failure);
        close();
    }
    // The client may read it once the server has closed the pipe.
    [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }

    // A node in this process publishes each new revision before it looks whether it may sleep. A client reads
    // the revision after it has pushed a request. So either the client sees the revision, or the node the
    // request.
    void publish(Revision revision) {
        if (revision_.load(std::memory_order_relaxed) != revision) revision_ = revision;
    }
    // False if the server publishes no revisions.
    [[nodiscard]] bool is_server_before(Revision revision) const {
        const Revision published = revision_;
        return published && published < revision;
    }

    FrameQueue requests;
    FrameQueue replies;

  private:
    std::atomic<State> state_ = State::connecting;
    std::optional<Failure> failure_;
    std::atomic<Revision> revision_{};
};

}  // namespace kvbus
