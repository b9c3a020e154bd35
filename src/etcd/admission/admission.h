// Admission control for the calls of one thread. Pure: it reads no clock, and knows neither HTTP nor the
// node.
//
// A call passes up to five stages, and waits at each for the credit of a lane. While it waits for the first
// two, flow control keeps its request at the client. Constants are in constants.h.
//
// Invariant: a ticket waits in at most one lane, and gets its turn only from within Admission::serve().
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "etcd/admission/backlog.h"
#include "etcd/admission/lane.h"
#include "etcd/limits/quota.h"

namespace kvbus::etcd::admission {

// Each kind has its own lane to the node, so that a backlog of writes delays no read and no keep-alive.
enum class Kind : std::uint8_t { write, read, stream };

// What the threads of a server share.
struct Quotas {
    Quota request_bytes{0};  // requests that have not run yet, and what streams keep
    Quota waiting_bytes{0};  // Size and number of the calls that wait for a lock or a worker.
    Quota waiting_calls{waiting_calls_max};
};

// The state of one connection. Calls may outlive their connection, so they share it.
struct Account {
    Flow flow{};
    std::size_t streams_max = SIZE_MAX;
    // A backlog of writes must not delay the connection's other calls, so each has its own.
    struct Traffic {
        Backlog backlog{};
        Lane uploads{{.cost = connection_upload_bytes}};
        Lane reads{{.calls = initial_reads}};  // Transactions are the writes that read.
    } writes, others;
    Lane large_reads{{.calls = initial_reads}};  // Small reads do not wait for the last byte of these.
    std::size_t request_bytes = 0, waiting_bytes = 0, waiting_calls = 0;  // parts of the Quotas
    std::size_t waiting_uploads = 0;
    bool was_held_back = false;
    bool is_due = false;  // Whether the account is in Admission::due_.

    [[nodiscard]] Traffic& of(Kind kind) { return kind == Kind::write ? writes : others; }
};

class Admission {
  public:
    // What this thread may use.
    struct Credit {
        std::uint64_t writes = 0;  // bytes at the node, each call with request_overhead_cost
        std::uint64_t reads = 0;
        std::uint64_t uploads = 0;  // bytes of requests that arrive, or wait for the node
        std::size_t json_calls = SIZE_MAX;
    };

    // `wait_max` is the time that etcd allows a request.
    Admission(Quotas& quotas, Duration wait_max) : quotas_(quotas), wait_max_(wait_max) {}

    void set_credit(const Credit& credit);
    // Call it at the headers of a unary call. Only here is a call refused for the length of a queue.
    [[nodiscard]] std::optional<Refusal> judge(Instant now, Account& account, Kind kind,
                                               Duration timeout) const;

    // Whether flow control should let the client send only free_message_bytes of each new request.
    [[nodiscard]] bool holds_back(Account& account) const;

    void serve();                              // Grants the turns of all lanes but those of unary calls.
    void serve_calls(std::uint64_t cost_max);  // Grants those, for reads and for writes up to this cost each.
    [[nodiscard]] bool is_due() const;         // Whether serve() has work.
    void tick(Instant now, std::uint64_t busy_permille = 0);  // of the thread, since the last tick

    [[nodiscard]] Lane& lane(Kind kind) { return to_node_.at(static_cast<std::size_t>(kind)); }
    [[nodiscard]] const Lane& json_calls() const { return json_calls_; }
    [[nodiscard]] const Lane& uploads() const { return uploads_; }

  private:
    friend class Ticket;

    Quotas& quotas_;
    const Duration wait_max_;
    WaitLimits limits_{wait_max_, overload_wait_max};
    Lane uploads_{{}};
    Lane json_calls_{{}};  // In etcd, all JSON calls share the streams of one connection.
    std::array<Lane, 3> to_node_{Lane({}), Lane({}), Lane({})};  // The index is a Kind.
    std::vector<std::shared_ptr<Account>> due_;  // Accounts whose own lanes have regained credit.
    bool has_written_ = false;                   // since the last tick
    Instant last_write_{};  // the last tick at which writes completed, or none was in flight
};

// The passage of one call through the stages. Its destructor returns all that the call holds.
class Ticket {
  public:
    struct Route {
        Kind kind = Kind::read;
        bool is_unary = true;  // Unary calls count toward their connection's Backlog.
        bool is_json = false;
        bool has_large_reply = false;  // The reply may be far larger than the request.
    };

    // `on_turn` follows each answer "not yet" of a function below, which the call then asks again.
    Ticket(Admission& admission, std::shared_ptr<Account> account, Route route, Instant now,
           std::function<void()> on_turn);
    ~Ticket() { release(); }
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    [[nodiscard]] bool may_upload(std::size_t message_bytes);  // A message of at most this size is arriving.
    [[nodiscard]] bool has_upload_turn() const { return holds(connection_upload) && !waits_for(upload); }
    [[nodiscard]] bool is_waiting() const { return awaited_.has_value(); }
    [[nodiscard]] bool may_run(std::size_t request_bytes);
    void note_running();                     // The next request of a stream passes the stages anew.
    [[nodiscard]] bool may_read_in_pages();  // Leaves the other stages for one that limits such replies.

    // The next two return false if the call must be refused for Refusal::request_memory.
    [[nodiscard]] bool note_buffered(std::size_t bytes);
    [[nodiscard]] bool note_kept(std::size_t bytes);  // by a stream, after its first read
    void note_decoded(std::size_t bytes);             // A running request takes these beside its own.
    void note_reply(std::size_t bytes);

    // A call that waits for a lock or a worker returns its credit. False means Refusal::waiting_calls.
    [[nodiscard]] bool begin_wait(std::size_t calls, std::size_t bytes);
    [[nodiscard]] bool begin_wait_for_worker();
    void leave_node();  // The call goes on, but its client sets the pace.

    [[nodiscard]] bool has_stalled(Instant now);  // Call it at each tick. True means Refusal::stall.
    void stop_waiting();  // The call has ended. A request that is at the node keeps its credit.
    void note_served();   // The call has succeeded.
    void release();

  private:
    friend class Admission;

    // In the order in which a call passes them.
    enum Stage : std::uint8_t { connection_upload, upload, json, connection_read, node, stages };
    struct Share {
        Lane* lane = nullptr;  // set while the ticket waits for the stage or holds it
        std::uint64_t cost = 0;
    };

    [[nodiscard]] bool waits_for(Stage stage) const { return awaited_ == stage; }
    [[nodiscard]] bool holds(Stage stage) const {
        return shares_[stage].lane != nullptr && !waits_for(stage);
    }
    [[nodiscard]] bool pass(Stage stage, Lane& lane, std::uint64_t cost, bool is_batched = false);
    [[nodiscard]] bool pass_shared_upload();
    void grant();
    [[nodiscard]] std::uint64_t awaited_cost() const;
    void end_wait();
    void resize(Stage stage, std::uint64_t cost);
    void leave(Stage stage);
    [[nodiscard]] Backlog& backlog() const { return account_->of(route_.kind).backlog; }

    Admission& admission_;
    const std::shared_ptr<Account> account_;
    const Route route_;
    const std::function<void()> on_turn_;
    const Instant began_;
    Instant upload_seen_ = never;  // the first tick of the turn to upload
    std::array<Share, stages> shares_{};
    std::optional<Stage> awaited_;
    Lane::Place place_;                  // valid with `awaited_`
    bool is_open_ = route_.is_unary;     // counted in Backlog::open
    bool has_to_run_ = route_.is_unary;  // counted in Backlog::waiting
    Quota::Charge buffered_, kept_;
    // A wait is charged beyond the call's end, since the client library may still hold the request.
    Quota::Charge waiting_call_, waiting_bytes_;
};

}  // namespace kvbus::etcd::admission
