// One call of a method, by gRPC or by JSON: messages in, messages out, and an end with a status. Owned by the
// loop thread, through its HTTP stream and through whatever it waits for.
//
// Invariant: a call that has ended sends nothing more, and runs no more callbacks of its method. Its node
// then makes no further copy of a write that was sent through client().
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include <kvbus/client.h>

#include "client/extensions.h"
#include "etcd/gateway.h"
#include "etcd/http/framing.h"
#include "etcd/http/http.h"
#include "etcd/rpc/call_states.h"
#include "etcd/rpc/codec.h"
#include "etcd/rpc/errors.h"
#include "etcd/rpc/methods.h"
#include "etcd/rpc/origin.h"
#include "etcd/rpc/read_window.h"
#include "machine/key_span.h"
#include "wire/limits.h"

namespace kvbus::etcd {

namespace pb {
class Header;
}

// The caller's identity, for a method that runs on a worker.
struct Caller {
    Client& client;
    Gateway& gateway;  // A worker may use only its clients, options and shared state.
    bool is_anonymous;
    const std::atomic<bool>& is_gone;
    const client::Identity& identity;
    const client::Scope& scope;
    const std::string& host;
    const std::vector<std::string>& endpoints;  // The first is the local node.
};

class Call final : public Receiver, public std::enable_shared_from_this<Call> {
  public:
    Call(Gateway& gateway, const Method& method, RequestHead head, const Origin& origin,
         Responder& responder);
    ~Call() override;
    void start();
    void admit();
    void grant_json_slot();
    void tick(Instant now);
    void check_deadline(Instant now);
    // Whether the deadline may have passed at the client, whose clock ran during a stall of this process.
    [[nodiscard]] bool may_be_overdue() const;
    void stop();  // Ends the call because the server is shutting down.

    // --- for the method ---

    [[nodiscard]] Gateway& gateway() const { return gateway_; }
    // Both clients act as the caller. On a stream, only client() keeps working after the token has expired.
    [[nodiscard]] Client& client() { return on_stream_ ? *on_stream_ : token_client(); }
    [[nodiscard]] Client& token_client() { return as_caller_ ? *as_caller_ : gateway_.client; }
    // The same caller, for requests whose result is needed after the call has ended.
    [[nodiscard]] Client& lasting_client();
    // Returns the endpoints of client(). The first is the local node.
    [[nodiscard]] const std::vector<std::string>& endpoints() const {
        return is_root() ? gateway_.options.root_endpoints : gateway_.options.endpoints;
    }
    [[nodiscard]] const std::string& host() const { return identity_.host; }
    [[nodiscard]] std::string address() const { return record_->address(); }
    [[nodiscard]] const client::Identity& identity() const { return identity_; }
    [[nodiscard]] bool is_anonymous() const { return caller_ == CallerState::anonymous; }
    // Whether the call acts under the root key.
    [[nodiscard]] bool is_root() const {
        return caller_ == CallerState::root || caller_ == CallerState::rechecking_root;
    }
    [[nodiscard]] const std::string& token() const { return identity_.token; }
    // Streams with the same credential have the same permissions.
    [[nodiscard]] std::string credential() const {
        if (identity_.is_by_certificate) return "certificate " + identity_.certificate;
        return (is_root() ? "root " : "token ") + token();
    }
    // Authorizes a request that the gateway answers itself. A node checks the caller against that rule of
    // wire/access_rules.h, and audits a refusal, which ends the call.
    void authorize(std::string_view rule, std::function<void()> then);
    void authorize(std::function<void()> then) { authorize(method_.name(), std::move(then)); }
    [[nodiscard]] bool is_open() const { return response_ != ResponseState::ended; }
    [[nodiscard]] bool is_grpc() const { return head_.is_grpc; }
    [[nodiscard]] bool is_congested() const { return !is_open() || responder_->is_congested(); }
    [[nodiscard]] std::size_t unsent_on_connection() const { return responder_->unsent_on_connection(); }

    [[nodiscard]] bool has_too_much_unread() const;  // If so, further reads on the connection are refused.
    // Returns how much may be sent at once, however little memory is left.
    [[nodiscard]] std::size_t output_piece_bytes() const;

    // Fills in the header, but keeps a revision that is already set.
    void complete(pb::Header& header) const;
    template <class Reply>
    void send(Reply&& reply) {
        if constexpr (requires { reply.mutable_header(); }) complete(*reply.mutable_header());
        send_message(reply);
    }
    // Sends a reply together with further fields that are already encoded.
    template <class Reply>
    void send(Reply&& reply, std::string_view fields) {
        complete(*reply.mutable_header());
        send_with_fields(reply, fields);
    }
    template <class Reply>
    void answer(Reply&& reply) {
        send(reply);
        finish({});
    }
    void send_encoded(std::string_view bytes);  // Sends a piece of a reply.
    // These enclose the pieces of one message, whose size is 0 if it is unknown. If the call ends in between,
    // its client sees an error.
    void begin_message(std::size_t bytes = 0);
    void end_message() { is_within_message_ = false; }
    void note_reply_size(std::size_t bytes);
    void note_keys(std::string_view key, std::string_view range_end);  // for the log of slow calls
    void note_decoded_size(std::size_t bytes);  // Charges memory beyond the request's encoded size.
    // Charges the memory that a stream keeps after a read, and ends the call if that exceeds its share.
    void note_kept_size(std::size_t bytes);
    void queue_large_read(std::function<void()> begin);  // A connection has few at a time (read_window.h).
    // Hands a call of Method::run to a handler that replies over time. The handler gets no request.
    Handler& continue_with(std::unique_ptr<Handler> handler);
    void finish(const Status& status);
    void fail(const Error& error);
    Status note_refusal(const Status& status);  // Returns a node's refusal as etcd words it for this caller.
    void take_requests();                       // A handler calls this when it is ready again.

    // These make callbacks for the client library, to be called once. `use` runs on the loop thread.
    template <class Use>
    [[nodiscard]] auto on_result(Use use) {
        return gateway_.tasks.on_loop([call = shared_from_this(), use = std::move(use),
                                       bytes = begin_stream_request()](auto& result) mutable {
            if (bytes) call->gateway_.stream_requests.leave(*bytes);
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
    // Otherwise `use` gets the job's value on the loop thread.
    template <class Job, class Use>
    void on_worker(Job job, Use use) {
        on_worker(gateway_.shared.workers, {}, std::move(job), std::move(use));
    }
    template <class Job, class Use>
    void on_worker(Workers& workers, const std::string& subject, Job job, Use use) {
        // The size is capped, so that the largest transaction fits if nothing else waits.
        if (admitted_bytes_ && !begin_wait(std::min(*admitted_bytes_, wire::limits::request_bytes_max)))
            return;
        auto end = gateway_.tasks.on_loop([call = shared_from_this(), use = std::move(use)](auto& outcome) {
            if (outcome.index() != 0) return call->finish(std::get<Status>(outcome));
            if (call->is_open()) use(std::get<0>(outcome));
        });
        const Caller caller{client(),  gateway_, is_anonymous(), is_abandoned_,
                            identity_, scope_,   identity_.host, endpoints()};
        auto work = [job = std::move(job), end = std::move(end), caller]() mutable {
            end(caller.is_gone ? decltype(job(caller))(Status(errors::timed_out)) : job(caller));
        };
        if (!workers.add(std::move(work), host(), subject)) finish(errors::too_many_requests);
    }
    template <class Job>
    void answer_on_worker(Job job) {
        on_worker(std::move(job), [this](auto& reply) { answer(reply); });
    }

  private:
    void receive(std::string_view piece) override;
    void end_of_body() override;
    [[nodiscard]] bool wants_more() const override { return !takes_requests() || !reader_.front(); }
    [[nodiscard]] std::size_t held_bytes() const override { return reader_.held_bytes(); }
    [[nodiscard]] std::size_t message_bytes_max() const override { return reader_.first_bytes_max(); }
    void drained() override;
    void detach() override;

    void identify();
    void act_as(const CertificateUsers::Identity& identity);
    void check_root_again();

    [[nodiscard]] bool lacks_leader() const;  // It requires one, and may not begin without.
    [[nodiscard]] bool needs_authorization() const;
    void cancel(const Status& status);
    [[nodiscard]] bool takes_requests() const {
        return is_open() && (method_.has_request_stream || !request_bytes_);
    }
    [[nodiscard]] bool is_ready();
    void advance();
    void dispatch(std::string_view bytes);
    void note_end_of_requests();
    void account();

    void send_message(const Message& message);
    void send_with_fields(Message& message, std::string_view fields);
    void begin_response();
    void send_status(const Status& status);
    void release();
    void note_end(GrpcCode code);
    [[nodiscard]] std::string description() const;  // the method, the keys and the caller
    void log_slow(GrpcCode code, Duration took) const;
    void log_broken_reply(const Status& status) const;
    void queue_in(Admission<Call>& admission);
    void add_to(Admission<Call>& admission);
    void leave_admission();
    void leave_ordinary_calls();
    [[nodiscard]] bool begin_wait(std::size_t bytes);  // Returns false if the call was refused.
    void end_wait();
    [[nodiscard]] bool is_stream() const { return handler_ && method_.has_reply_stream; }
    [[nodiscard]] Admission<Call>& next_admission() const;
    [[nodiscard]] bool admit_stream_request();
    [[nodiscard]] std::optional<std::size_t> begin_stream_request();
    void enter_read_window();
    void leave_read_window();
    void admit_readers();

    Gateway& gateway_;
    const Method& method_;
    RequestHead head_;
    std::shared_ptr<ClientRecord> record_;
    client::Identity identity_;
    bool is_by_certificate_ = false;  // The certificate names the call's user.
    std::stop_source stop_;
    client::Scope scope_{.stop = stop_.get_token()};
    machine::OwnedSpan keys_;  // of the request, shortened
    std::uint64_t reply_bytes_ = 0;
    std::size_t watches_ = 0;  // as `record_` counts them
    std::shared_ptr<ReadWindow<Call>> reads_;
    std::function<void()> begin_large_read_;
    Responder* responder_;
    MessageReader reader_;
    Quota::Charge held_, kept_, waiting_call_, waiting_bytes_;
    std::optional<CallBacklog::Entry> backlog_entry_;  // of a unary call, until its request runs
    std::optional<std::size_t> request_bytes_;         // This is the size of the latest request, if any.
    Instant started_{};

    Instant earliest_deadline_ = never;
    std::list<Call*>::iterator timed_calls_entry_;  // It is valid only with a deadline.
    std::unique_ptr<Client> as_caller_;             // It is null until the caller is identified.
    std::unique_ptr<Client> on_stream_;
    std::unique_ptr<Client> lasting_;
    std::unique_ptr<Handler> handler_;

    CallerState caller_ = CallerState::anonymous;
    BodyState body_ = BodyState::arriving;
    DispatchState dispatch_ = DispatchState::idle;
    ResponseState response_ = ResponseState::pending;
    bool is_within_message_ = false;
    std::atomic<bool> is_abandoned_ = false;  // Workers read this flag.

    // The slots that the call holds, in any combination. An abandoned call keeps them until it is destroyed.
    std::optional<std::size_t> admitted_bytes_;
    bool holds_json_slot_ = false;
    bool holds_read_slot_ = false;
};

}  // namespace kvbus::etcd
