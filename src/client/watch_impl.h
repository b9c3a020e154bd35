// One watch of a client: asks for its changes one request after the other, and tells them. A request is sent
// only when the batch before has been dealt with, so nothing queues anywhere.
//
// Any thread may own it. Always true: at most one request is under way; after cancel() nothing is told.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string_view>

#include <kvbus/watch.h>

#include "client/callbacks.h"
#include "client/guarded_callback.h"
#include "client/loop_gate.h"
#include "client/watch_place.h"

namespace kvbus {

class Watch::Impl : public std::enable_shared_from_this<Watch::Impl> {
  public:
    // When the next batch is asked for: when `tell` has returned, or when next() is called.
    enum class Pace : std::uint8_t { automatic, asked };

    // `tell` runs on the loop thread, or at once when the watch cannot even begin. An error is the last.
    Impl(std::shared_ptr<client::LoopGate> gate, std::string_view key, const WatchOptions& options, Pace pace,
         OnWatch tell);
    ~Impl();

    [[nodiscard]] static Impl& of(Watch& watch) { return *watch.impl_; }

    // These three before start(). The second gate is used from the second batch on.
    void allow_hold() { may_be_held_ = true; }  // though it reports progress
    void resume() { place_.resume(); }
    void continue_through(std::shared_ptr<client::LoopGate> gate) { later_gate_ = std::move(gate); }
    void start();
    // False: the watch neither knows its first revision nor has failed within that time.
    [[nodiscard]] bool await_revision(Duration timeout);
    void next();
    void skip_to_present() { place_.skip_to_present(); }  // next() may then follow an error
    void next_and_go_on();                                // with Pace::automatic
    // Waits for a `tell` that is running, unless called in it.
    void cancel();

    // Other callbacks that end with the watch.
    template <class F>
    void run(F&& call) {
        tell_.run(std::forward<F>(call));
    }
    [[nodiscard]] client::LoopGate& gate() const { return *gate_; }

  private:
    void answered(Result<client::WatchAnswer> answer);
    void fail(const Error& error);
    void end_wait();

    std::shared_ptr<client::LoopGate> gate_;
    std::shared_ptr<client::LoopGate> later_gate_ = gate_;
    bool entered_;
    Pace pace_;
    bool may_be_held_;
    std::atomic<bool> is_asking_ = false;  // by a request that may be held
    client::WatchPlace place_;
    std::optional<std::promise<void>> revision_known_;  // only while it is not
    std::future<void> revision_wait_;
    client::GuardedCallback<void(Result<WatchBatch>)> tell_;
};

}  // namespace kvbus
