// One call of a method, by gRPC or by JSON: messages in, messages out, and an end with a status. Owned by the
// loop thread, through its HTTP stream and through whatever it waits for.
//
// Invariant: a call that has ended sends nothing more, and runs no more callbacks of its method. Its node
// then makes no further copy of a write that was sent through client().
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/prefetch.h"
#include "etcd/http/framing.h"
#include "etcd/rpc/call_identity.h"
#include "etcd/rpc/call_log.h"
#include "etcd/rpc/call_output.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {

template <class State>
void transition(State& state, State from, State to) {
    KV_CHECK(state == from, "a call or watch stream changes its state out of order");
    state = to;
}

// The caller's identity, for a method that runs on a worker.
struct Caller {
    Client& client;
    Gateway& gateway;  // A worker may use only its clients, options and shared state.
    bool is_anonymous;
    const std::atomic<bool>& is_gone;
    const client::Identity& identity;
    const client::Scope& scope;
    const std::vector<std::string>& endpoints;  // The first is the local node.
};

class Call final : public Receiver, public std::enable_shared_from_this<Call> {
  public:
    Call(Gateway& gateway, const Method& method, RequestHead head, std::shared_ptr<Origin> origin,
         Responder& responder);
    ~Call() override;
    void start();
    void check_time(Instant now);  // Call it at each tick. It destroys no call.
    [[nodiscard]] bool is_long_lived() const { return is_open() && handler_; }
    void tick(Instant now);  // of a long-lived call
    // Whether the deadline may have passed at the client, whose clock ran during a stall of this process.
    [[nodiscard]] bool may_be_overdue() const { return gateway_.now() >= earliest_deadline_; }
    void stop();  // Ends the call because the server is shutting down.

    // --- for the method ---

    [[nodiscard]] Gateway& gateway() const { return gateway_; }
    [[nodiscard]] CallIdentity& caller() { return caller_; }
    [[nodiscard]] admission::Ticket& ticket() { return ticket_; }
    [[nodiscard]] CallOutput& output() { return output_; }
    [[nodiscard]] CallLog& log() { return log_; }
    [[nodiscard]] Client& client() { return caller_.client(); }
    [[nodiscard]] bool is_open() const { return output_.is_open(); }
    [[nodiscard]] bool is_grpc() const { return head_.is_grpc; }
    // Returns the handler of a stream of replies, or null.
    [[nodiscard]] const Handler* stream() const {
        return method_.has_reply_stream ? handler_.get() : nullptr;
    }

    template <class Reply>
    void send(Reply&& reply) {
        if constexpr (requires { reply.mutable_header(); }) output_.complete(*reply.mutable_header());
        send_message(reply);
    }
    template <class Reply>
    void answer(Reply&& reply) {
        send(reply);
        finish({});
    }
    // Hands a call of Method::run to a handler that replies over time. The handler gets no request.
    Handler& continue_with(std::unique_ptr<Handler> handler);
    void finish(const Status& status);
    void fail(const Error& error);
    void refuse(Refusal reason);  // Ends the call because of load.
    // Charges the memory that a stream keeps after a read, and ends the call if that exceeds its share.
    void note_kept_size(std::size_t bytes);
    void queue_large_read(std::function<void()> begin);  // A connection has few at a time.
    void cancel(const Status& status);  // Tells the handler that the call is abandoned, and finishes it.
    void take_requests();               // A handler calls this when it is ready again.

    // Factories of callbacks for the client library, to be called once. `use` runs on the loop thread.
    template <class Use>
    [[nodiscard]] auto on_result(Use use) {
        return gateway_.tasks.on_delivery([call = shared_from_this(), use = std::move(use),
                                           bytes = begin_stream_request()](auto& result) mutable {
            prefetch(*call);
            prefetch(*call->origin_);
            if (bytes) call->gateway_.admission.lane(admission::Kind::stream).give_back(*bytes);
            if (result.ok()) call->gateway_.cluster.note(result->header);
            if (call->is_open()) use(result);
        });
    }
    // The call ends with the error, or with the reply that `translate` makes of the value.
    template <class Translate>
    [[nodiscard]] auto answer_with(Translate translate) {
        return on_result([this, translate = std::move(translate)](auto& result) {
            if (!result.ok()) return fail(result.error());
            answer(translate(*result));
        });
    }

    // Runs `job(Caller)`, which may block, on a worker. If the job returns a Status, the call ends with it.
    // Otherwise `use` gets the job's value on the loop thread. A host's subjects take turns.
    template <class Job, class Use>
    void on_worker(Workers& workers, const std::string& subject, Job job, Use use) {
        if (!ticket_.begin_wait_for_worker()) return refuse(Refusal::waiting_calls);
        auto end = gateway_.tasks.on_loop([call = shared_from_this(), use = std::move(use)](auto& outcome) {
            if (outcome.index() != 0) return call->finish(std::get<Status>(outcome));
            if (call->is_open()) use(std::get<0>(outcome));
        });
        const Caller caller{caller_.worker_client(), gateway_, caller_.is_anonymous(), is_abandoned_,
                            caller_.identity(),      scope_,   caller_.endpoints()};
        auto work = [job = std::move(job), end = std::move(end), caller]() mutable {
            end(caller.is_gone ? decltype(job(caller))(Status(errors::timed_out)) : job(caller));
        };
        if (!workers.add(std::move(work), caller.identity.host, subject)) refuse(Refusal::workers);
    }

  private:
    enum class BodyState : std::uint8_t {
        arriving,  // The client may send more.
        complete,  // The client has sent everything, but messages may still wait in the buffer.
        consumed,  // The end of the body has been processed.
    };

    void receive(std::string_view piece) override;
    void end_of_body() override;
    [[nodiscard]] bool wants_more() const override {
        return !takes_requests() || (!reader_.front() && !ticket_.is_waiting());
    }
    [[nodiscard]] std::size_t granted_bytes() const override {
        return ticket_.has_upload_turn() ? reader_.missing_bytes_max() : 0;
    }
    void drained() override;
    void detach() override;

    [[nodiscard]] bool lacks_leader() const;  // Whether the call may not begin for lack of a leader.
    [[nodiscard]] bool takes_requests() const {
        return is_open() && (method_.has_request_stream || !request_bytes_);
    }
    [[nodiscard]] bool is_established_stream() const;
    void take_turn();
    void advance();
    [[nodiscard]] bool may_dispatch();
    void dispatch(std::string_view bytes);
    void note_end_of_requests();
    void charge_buffer();
    [[nodiscard]] std::optional<std::size_t> begin_stream_request();
    void send_message(const Message& message);
    void end_with(const Status& status);
    void note_end(GrpcCode code);
    void release();

    Gateway& gateway_;
    const Method& method_;
    const RequestHead head_;
    const std::shared_ptr<Origin> origin_;
    std::size_t position_ = gateway_.calls.size();  // in Gateway::calls
    std::stop_source stop_;  // triggered when the call fails or is abandoned after a request
    client::Scope scope_{.stop = stop_.get_token()};  // start() sets its deadline, if the call has one.
    Instant earliest_deadline_ = never;               // that deadline, less a stall before the start
    std::atomic<bool> is_abandoned_ = false;          // after detach(); read by workers

    CallIdentity caller_;
    admission::Ticket ticket_;
    CallOutput output_;
    CallLog log_;

    BodyState body_ = BodyState::arriving;
    MessageReader reader_;                      // emptied once the call takes no more requests
    std::function<void()> begin_large_read_;    // while a large read waits for its turn
    std::optional<std::size_t> request_bytes_;  // of the latest request; empty before the first
    // Of Method::open or continue_with(), until release(). It is last, since its destructor may use the rest.
    std::unique_ptr<Handler> handler_;
};

}  // namespace kvbus::etcd
