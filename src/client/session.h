// A client's side of the protocol without I/O: numbers requests, packs them into frames, matches replies, and
// sends a request again, elsewhere or later, until it is settled or out of time. The client library and the
// simulator run it.
//
// Owned by one thread; time is an argument. Inputs only change the session; its output is collected by
// next_frame(), one connected endpoint at a time, and take_completions(). Calls that arrive between two
// rounds of next_frame() share frames; send_interval.h decides how often the library starts a round.
//
// A call is on exactly one list:
//
//                  +------- backoff <-- a refusal that may pass -------+
//                  +------- no reply in time, or connection lost ------+
//                  v                                                   |
//     submit --> queued ---------------- next_frame ---------------> sent --> reply: completed
//        |         | a write, and the sequence window is full        ^  ^
//        |         +------> held ------- the window has room --------+  |
//        +-- with a URL --> pinned ----- next_frame, one try only ------+
//
// Each endpoint has its own `pinned` and `sent`. The deadline and close() complete a call on any list. A read
// for the local node begins on that node's `pinned`, and is queued for further tries. An idle watch may wait
// on `parked` instead of `sent`, without a deadline (session_holds.cc). A write waits on `paced` while its
// node has no memory for more.
//
// Always true: each call submitted is completed exactly once; a write goes out under the same (client,
// sequence) in every try; a write that may have been applied never completes as one that was not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/queues/backlog_limit.h"
#include "base/random.h"
#include "base/time.h"
#include "client/call_table.h"
#include "client/cluster_check.h"
#include "client/endpoints.h"
#include "client/sequence_window.h"
#include "client/stored_operation.h"
#include "client/try_timeout.h"
#include "client/write_pacer.h"
#include "wire/client_frames.h"

namespace kvbus::client {

constexpr std::size_t watches_max = 8192;       // of a program
constexpr std::size_t lock_watches_max = 4096;  // of its locks' keys, besides; further keys are polled

struct SessionOptions {
    std::vector<std::string> endpoints;
    bool stay_on_endpoints = false;  // neither learn others nor move to the leader
    bool takes_etcd_urls = false;    // as endpoints
    bool has_lossless_link = false;  // to its only node, so that no timer repeats a request
    ClientId client;                 // unique among all clients of the cluster, never none
    std::uint64_t seed = 1;          // of the jitter
    std::size_t calls_max = 8192;    // under way at once; further ones fail with overloaded. At most 16,384
    std::uint64_t bytes_max = 64 << 20;                   // of the encoded calls under way
    std::size_t watches_max = client::watches_max;        // under way at once, apart from the other calls
    Duration connect_timeout = std::chrono::minutes{1};   // how long a call waits for any connection
    Duration try_timeout = std::chrono::seconds{1};       // at least; then another endpoint is tried
    Duration watch_wait = std::chrono::seconds{5};        // how long a node may hold a watch
    Duration backoff_min = std::chrono::milliseconds{4};  // before the next try of what was refused; doubles,
    Duration backoff_max = std::chrono::milliseconds{250};  // up to this
    Duration probe_after = std::chrono::milliseconds{100};  // then a call is overdue (session_probe.cc)
    bool compare_clusters = false;            // of the endpoints, before the first call (cluster_check.h)
    std::vector<std::string> cluster_keys{};  // public; none: the client has no key
    std::string token{};
};

// The end of a call. An Error in the body may be the session's own; then the head says nothing.
struct Completion {
    Token token = 0;
    wire::Reply reply;
};

class Session {
  public:
    explicit Session(SessionOptions options);
    Session(const Session&) = delete;
    Session& operator=(const Session&) = delete;

    // --- calls. The deadline is the end of all tries. A node may hold a watch longer than it may take over
    // other calls, and a campaign up to the deadline; a watch waits for a connection up to its deadline.
    // With a URL, exactly that endpoint is asked, once.
    void submit(Instant now, Token token, const Operation& operation, Instant deadline,
                std::string_view url = {});
    // The same for an operation that another thread has stored. Swaps its buffer for an unused one.
    void submit_stored(Instant now, Token token, StoredOperation& operation, Instant deadline,
                       std::string_view url = {});
    [[nodiscard]] std::size_t calls_under_way() const;  // without watches, and without the session's own
    // Some operations' `stop` has been requested. The next tick() ends the writes among them, also at their
    // nodes.
    void note_cancellation() { has_cancellations_ = true; }

    // Everything under way completes with Code::closed.
    void close();

    // --- connections. The owner keeps one to each wanted endpoint, and reports what becomes of it.
    [[nodiscard]] const Endpoints& endpoints() const { return endpoints_; }
    void connected(Instant now, EndpointId endpoint);
    // Lost, or not to be had; the reason is for a person. What was outstanding there is sent elsewhere at
    // once.
    void disconnected(EndpointId endpoint, std::string_view reason);
    void moved(EndpointId endpoint);  // its host name has a new address, to which the owner connects
    void fall_back_on_members() { endpoints_.fall_back_on_members(); }
    void read_locally() { endpoints_.read_locally(); }
    // Nobody waits for so many more of the watches under way.
    void note_cancelled_watches(std::size_t count) { cancelled_watches_ += count; }
    // The endpoint does not let the client in. When none does, calls fail at once.
    void refused_by(EndpointId endpoint, std::string_view reason);
    [[nodiscard]] const std::vector<std::string>& cluster_keys() const {
        return options_.cluster_keys;
    }  // the latest
    void received(Instant now, EndpointId endpoint, std::string_view body);

    // --- time
    void tick(Instant now);
    [[nodiscard]] Instant deadline() const;  // when tick() must be called next

    // --- results
    [[nodiscard]] bool has_frame(Instant now, EndpointId endpoint);  // there may be something to send there
    // The next frame for a connected endpoint that can take one; empty when there is nothing to send. Counts
    // as sent. Valid until the next call of the session.
    [[nodiscard]] std::string_view next_frame(Instant now, EndpointId endpoint);
    // The lowest awaited_revision() of the requests in that frame; 0 if any request has work for the node.
    [[nodiscard]] Revision revision_awaited_by_frame() const { return frame_awaits_; }
    // The spare vector's memory is used again.
    [[nodiscard]] std::vector<Completion> take_completions(std::vector<Completion> spare = {});

    // Frames or replies that made no sense.
    [[nodiscard]] std::uint64_t bad_replies() const { return bad_replies_; }

  private:
    struct Hold {
        Instant due = never;  // of its next request, or of the reply to the last one; never: there is no hold
        bool awaits_reply = false;
        bool is_due = false;        // the next request waits to be sent
        bool restarts = false;      // with the next request
        std::uint64_t ids_end = 0;  // of the watches before the last request
    };
    struct Lists {        // per endpoint
        CallList pinned;  // to be sent to it and no other
        CallList sent;
        CallList parked;
        std::vector<std::uint64_t> cancelled;  // the ids of requests, until the node is told
        Instant busy_until{};                  // the node has shed a write lately
        Hold hold;
        Instant hold_sent_at = never;  // the oldest unanswered request, also of an abandoned hold
        Instant probe_at = never;      // when `sent` is next searched for an overdue call
    };
    static constexpr Duration shedding_interval = std::chrono::milliseconds{100};

    struct Patience {  // with a try
        Instant until;
        Duration server_timeout;  // the part of the try that the node may take
        bool is_last = false;     // the try has all the time that the call has left
    };

    // session.cc: the way of a call
    [[nodiscard]] Lists& lists(EndpointId endpoint);
    void start(Instant now, Token token, StoredOperation& operation, Instant deadline, EndpointId only,
               bool internal);
    // These four return false when the frame is full.
    [[nodiscard]] bool pack_all(Instant now, EndpointId endpoint, CallList& from);
    [[nodiscard]] bool pack_held(Instant now, EndpointId endpoint);
    [[nodiscard]] bool pack_paced(Instant now, EndpointId endpoint);
    [[nodiscard]] bool pack(Instant now, EndpointId endpoint, Slot slot);
    [[nodiscard]] Patience patience_of(Instant now, EndpointId endpoint, const Call& call);
    void append_cancellations(EndpointId endpoint);
    void append_bearer(const SharedIdentity& identity);
    void append_request(Instant now, EndpointId endpoint, Slot slot);
    [[nodiscard]] std::optional<Error> too_much_under_way(bool is_watch) const;
    void complete(Slot slot, wire::Reply&& reply);
    void fail(Slot slot, Error error);
    void refuse(Token token, Error error);

    // session_retry.cc: what a reply, a lost connection or the passage of time means for it
    void answered(Instant now, EndpointId from, wire::Reply&& reply);
    void measure(Instant now, const Call& call, std::uint64_t answered_id);
    void refused(Instant now, Slot slot, Error error);
    [[nodiscard]] bool awaits_newer_cursor(Instant now, Slot slot);
    void leave(EndpointId endpoint, std::string_view reason);
    void unanswered(Slot slot);
    void try_again(Slot slot);
    void try_later(Instant now, Slot slot);
    void expire(Slot slot);
    void end_try(Call& call);
    void shed_paced(Instant now);
    void shed(Slot slot);
    void cancel_stopped(EndpointId endpoint);
    void tick_sent(Instant now, EndpointId endpoint);
    void drop_foreign(Instant now, EndpointId endpoint);
    void conclude_check(Instant now);
    void fail_unsent(const Error& error);
    void heard_unasked(Instant now, EndpointId from, const wire::Reply& reply);

    // session_probe.cc: whether another node leads by now
    [[nodiscard]] const Call* oldest_prompt_call(EndpointId endpoint);
    [[nodiscard]] Duration probe_interval() const;
    void plan_probe(Instant now, EndpointId slow);
    [[nodiscard]] bool has_probe_for(EndpointId endpoint);
    void append_probe();
    void leave_deposed(Instant now, const Header& news);

    // session_holds.cc: one renewal for all idle watches of a connection
    void append_hold_if_due(Instant now, EndpointId endpoint);
    void hold_answered(Instant now, EndpointId from, const wire::Reply& reply);
    void tick_hold(Instant now, EndpointId endpoint);
    void suspect_stall(Instant now, EndpointId endpoint);
    void abandon_hold(EndpointId endpoint);

    // session_members.cc: where the members are
    [[nodiscard]] bool may_refresh() const;
    void refresh_members(Instant now);
    void refresh_members_soon();  // though no more often than a try may take
    void learn_members(Instant now, const Header& header, const wire::MembersReply& reply);
    // A node ends the connection at a longer message than it takes. Its answer to members tells how long.
    [[nodiscard]] bool may_send(const Call& call) const;
    void withhold(Instant now, Slot slot);  // a call that may not be sent
    void try_again_if_taken(Slot slot);

    SessionOptions options_;
    TryTimeout direct_timeout_{options_.try_timeout};  // of requests that a node answers by itself
    TryTimeout quorum_timeout_{options_.try_timeout};  // of all others
    Random random_;
    Endpoints endpoints_;
    ClusterCheck check_;
    CallTable calls_;
    SequenceWindow sequences_;
    CallList queued_;  // to be sent to whatever endpoint is the target
    CallList held_;    // writes that wait for the sequence window
    CallList paced_;
    WritePacer pacer_;
    BacklogLimit backlog_limit_;  // of paced_
    Instant next_shedding_ = never;
    CallList backoff_;
    std::deque<Lists> lists_;  // by endpoint; a deque keeps their addresses
    std::vector<Completion> completions_;
    StoredOperation spare_;  // the buffer for the next submit()
    std::string frame_;
    std::size_t frame_requests_ = 0;
    bool frame_has_call_ = false;  // beside what the session asks for itself
    Revision frame_awaits_;
    SharedIdentity frame_identity_;  // of the last call in the frame
    std::uint64_t bytes_ = 0;
    std::size_t watches_ = 0;            // under way
    std::size_t holdable_watches_ = 0;   // of those
    std::size_t cancelled_watches_ = 0;  // since the holds were last restarted
    std::uint64_t bad_replies_ = 0;
    bool has_cancellations_ = false;
    Instant local_node_awaited_until_{};  // by watches that no other node can continue

    EndpointId probe_about_;  // has an overdue call; none: no probe waits to be sent
    EndpointId probe_to_;     // gets that probe, or got the last one

    Instant foreign_until_{};  // when all endpoints are of other clusters: they are asked again then
    Index members_as_of_;      // the log index of the last members reply
    Index cluster_keys_as_of_;
    std::optional<std::size_t> request_bytes_max_;  // the nodes' setting, as heard since the last connection
    bool asks_request_bytes_max_ = false;
    bool refreshing_ = false;  // the members are being fetched
    Instant refreshed_at_{};   // the last time that was begun
    Instant refresh_at_{};
    Duration refresh_interval_;
};

}  // namespace kvbus::client
