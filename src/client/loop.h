// The event loop of a client: its links, its clock, and the session between them. A turn takes everything
// that waits (submissions, frames, connection news), runs callbacks, then sends what the session has, so that
// calls made since the last turn share frames.
//
// Everything but the members for any thread is owned by the loop thread. That is the client's own thread, or
// the thread of a server that drives the client (links/hosting.h).
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <kvbus/error.h>

#include "base/mailbox.h"
#include "base/time.h"
#include "base/wake.h"
#include "client/callbacks.h"
#include "client/connection.h"
#include "client/links/hosting.h"
#include "client/session.h"
#include "client/timers.h"

namespace kvbus::client {

// How a call is to be made, when not as all others.
struct Route {
    std::string_view url{};             // ask this endpoint only; empty: the session chooses
    std::optional<Duration> timeout{};  // none: the client's
    // Sent by something that has one call under way at most, so that it needs no other bound on what waits.
    bool background = false;
    SharedIdentity identity{};
    std::stop_token
        stop{};  // once requested, no further try is sent; not for a loop's own calls without an identity
    Instant deadline = never;  // cuts the timeout short
};

class Loop final : public Driven {
  public:
    // Fails when the machine has no threads or file descriptors left.
    [[nodiscard]] static Result<std::unique_ptr<Loop>> start(SessionOptions options, Duration timeout,
                                                             OwnKey key, const Hosting& hosting);
    ~Loop() override;  // calls under way get Code::closed; not in a callback
    Loop(const Loop&) = delete;
    Loop& operator=(const Loop&) = delete;

    // Any thread. The callback runs on the loop thread, in a later turn. It is not called, and stays with the
    // caller, when this fails: too much waits already, or no node would accept the operation.
    [[nodiscard]] Result<void> enqueue(const Operation& operation, Callback& done, const Route& route);
    // The same, but for a callback that is called then too, at once and on the calling thread.
    void submit(const Operation& operation, Callback done, const Route& route);
    // On the loop thread only.
    void call_at(Instant due, std::function<void()> call) { timers_.add(due, std::move(call)); }
    [[nodiscard]] Duration timeout() const { return timeout_; }
    // Any thread. The highest in any reply so far: a write that begins now gets a higher one.
    [[nodiscard]] Revision revision() const { return revision_; }
    // Any thread. See Endpoints::fall_back_on_members().
    void fall_back_on_members() { falls_back_ = true; }
    // Any thread. See Endpoints::read_locally().
    void read_locally() { reads_locally_ = true; }
    // On the loop thread. The Route::stop of some calls has been requested.
    void note_cancellation() { session_.note_cancellation(); }
    void note_cancelled_watch() { ++cancelled_watches_; }  // any thread
    [[nodiscard]] bool on_loop_thread() const {
        return std::this_thread::get_id() == driver_.load(std::memory_order_relaxed);
    }

    void poll_for(PollSet& polled) override;
    [[nodiscard]] Instant deadline() const override;
    void receive(Instant now, const PollSet& polled) override;  // runs the callbacks
    [[nodiscard]] std::size_t unread_bytes() const override { return links_.front()->unread_bytes(); }
    void send(Instant now) override {
        for (const auto& links : links_)
            links->send(now);
    }

  private:
    struct Submission {
        StoredOperation operation;
        std::string url;
        Callback done;
        Instant deadline;
        bool background;
    };
    Loop(SessionOptions options, Duration timeout, bool is_encrypted);

    void run();
    void close();
    void take_submissions();
    void deliver_completions();

    Duration timeout_;
    std::size_t waiting_max_;
    std::atomic<std::size_t> waiting_ = 0;  // submissions let in and not taken up yet, but for background
    Mailbox<Submission> mailbox_;
    Wake stop_;
    std::atomic<bool> stopping_ = false;
    std::atomic<bool> falls_back_ = false;
    std::atomic<bool> reads_locally_ = false;
    std::atomic<std::size_t> cancelled_watches_ = 0;
    std::atomic<Revision> revision_{};
    std::atomic<std::thread::id> driver_{};

    bool is_encrypted_;
    bool has_own_thread_ = false;
    Session session_;
    Callbacks callbacks_;
    Timers timers_;
    Instant now_;
    std::vector<std::unique_ptr<Driven>> links_;  // Each endpoint belongs to one of them.
    StoredOperation spare_;
    std::vector<Submission> submissions_;
    std::vector<Completion> completions_;
    std::thread thread_;
};

}  // namespace kvbus::client
