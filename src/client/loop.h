// The I/O thread of a client: its sockets, its clock, and the session between them. A turn takes everything
// that waits (submissions, frames, connection news), runs callbacks, then sends what the session has, so that
// calls made since the last turn share frames.
//
// Everything but the members for any thread is owned by the loop thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <poll.h>

#include <kvbus/error.h>

#include "base/mailbox.h"
#include "base/resolver.h"
#include "base/time.h"
#include "base/wake.h"
#include "client/callbacks.h"
#include "client/connection.h"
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
    std::stop_token stop{};  // once requested, no further try is sent; not for calls from the loop thread
};

class Loop {
  public:
    // Fails when the machine has no threads or file descriptors left.
    [[nodiscard]] static Result<std::unique_ptr<Loop>> start(SessionOptions options, Duration timeout,
                                                             OwnKey key = {});
    ~Loop();  // calls under way get Code::closed; not on the loop thread
    Loop(const Loop&) = delete;
    Loop& operator=(const Loop&) = delete;

    // Any thread. The callback runs on the loop thread, in a later turn. It is not called, and stays with the
    // caller, when this fails: too much waits already, or no node would accept the operation.
    [[nodiscard]] Result<void> enqueue(const Operation& operation, Callback& done, const Route& route);
    // The same, but for a callback that is called then too, at once and on the calling thread.
    void submit(const Operation& operation, Callback done, const Route& route);
    // The calls that `submit_many` makes leave together. One thread at a time.
    void corked(const auto& submit_many) { mailbox_.corked(submit_many); }
    // On the loop thread only.
    void call_at(Instant due, std::function<void()> call) { timers_.add(due, std::move(call)); }
    [[nodiscard]] Duration timeout() const { return timeout_; }
    // Any thread. The highest in any reply so far: a write that begins now gets a higher one.
    [[nodiscard]] Revision revision() const { return revision_; }
    // Any thread. See Endpoints::fall_back_on_members().
    void fall_back_on_members() { falls_back_ = true; }
    // Any thread. See Endpoints::read_locally().
    void read_locally() { reads_locally_ = true; }
    void note_cancelled_watch() { ++cancelled_watches_; }  // any thread
    [[nodiscard]] bool on_loop_thread() const { return std::this_thread::get_id() == thread_.get_id(); }

  private:
    struct Submission {
        StoredOperation operation;
        std::string url;
        Callback done;
        Instant deadline;
        bool background;
    };
    struct Link {
        std::optional<Connection> connection;
        // A ZeroMQ file descriptor signals edges: more may be there than it shows.
        bool frames_pending = false;
        bool events_pending = false;
        Instant next_try;                   // to connect anew, while it is down
        Instant next_look_up;               // of its host name, while it is down or another node answers
        std::string address;                // of the connection, as a URL
        std::string cluster_key;            // that the connection expects
        std::size_t handshakes_failed = 0;  // chooses among the cluster's keys
        std::size_t keys_failed = 0;        // since a failure was last reported

        // Another endpoint may take its place.
        void close() {
            connection.reset();
            address.clear();
            frames_pending = events_pending = false;
            next_try = next_look_up = {};
        }
    };

    Loop(SessionOptions options, Duration timeout, zmq::Context context, OwnKey key);

    void run();
    void wait();
    void take_submissions();
    void receive(EndpointId endpoint, Link& link, std::size_t bytes_max);
    void take_events(EndpointId endpoint, Link& link);
    void deliver_completions();
    void keep_connections();
    [[nodiscard]] bool is_down(std::size_t link) const;
    [[nodiscard]] bool may_have_moved(std::size_t link) const;
    void look_up(std::size_t link);
    void handshake_failed(EndpointId endpoint, Link& link, std::string_view reason);
    void open(std::size_t link);
    [[nodiscard]] std::string cluster_key_for(const Link& link) const;
    void take_addresses();
    [[nodiscard]] Instant next_try() const;
    void send();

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

    zmq::Context context_;
    OwnKey key_;
    Session session_;
    Callbacks callbacks_;
    Timers timers_;
    Instant now_;
    Resolver resolver_;
    std::vector<Link> links_;  // by endpoint
    std::vector<pollfd> fds_;
    std::vector<Submission> submissions_;
    std::vector<Completion> completions_;
    std::thread thread_;
};

}  // namespace kvbus::client
