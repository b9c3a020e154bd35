#include "etcd/rpc/call.h"

#include <algorithm>

#include "base/check.h"
#include "client/extensions.h"
#include "etcd/etcd.pb.h"
#include "etcd/services/services.h"

namespace kvbus::etcd {
namespace {

bool is_at_witness(const Gateway& gateway) {
    const wire::NodeStatus* own = gateway.cluster.own_status();
    return gateway.options.is_in_process && own != nullptr && own->role == "witness";
}

bool needs_data(const Method& method) {
    const std::string_view name = method.name();
    return name != "Maintenance/Status" && name != "Maintenance/Alarm" && name != "Cluster/MemberList" &&
           !name.starts_with("Health/");
}

constexpr std::size_t unread_bytes_max = 128 << 20;  // The limit applies to each connection.
constexpr std::size_t small_reply_bytes_max = 1 << 20;
constexpr std::size_t scarce_piece_bytes = 32 << 10;

// In etcd, a stream that requires a leader ends three to five election timeouts after the last contact with
// one. A member knows of that moment at once, and a cut link needs another second to recover. A separate
// kvetcd has already heard from no member of the cluster.
Duration leaderless_max(const Options& options) {
    return (options.is_in_process ? 6 : 3) *
           std::max<Duration>(options.election_timeout, std::chrono::seconds{1});
}

// A frame of the native protocol holds several requests.
std::size_t request_bytes_max_of(const Method& method, const Options& options) {
    return method.open == open_native ? wire::limits::client_frame_bytes_with(options.request_bytes_max)
                                      : options.request_bytes_max;
}

}  // namespace

Call::Call(Gateway& gateway, const Method& method, RequestHead head, const Origin& origin,
           Responder& responder)
    : gateway_(gateway),
      method_(method),
      head_(std::move(head)),
      record_(origin.client),
      identity_{.host = origin.host,
                .connection = record_->id,
                .port = record_->port,
                .certificate = origin.certificate_name.substr(0, wire::limits::user_name_bytes_max)},
      is_by_certificate_(gateway.options.tls.names_users && !origin.certificate_name.empty() &&
                         origin.certificate_name == identity_.certificate),
      responder_(&responder),
      reader_(head_.is_grpc, request_bytes_max_of(method, gateway.options)),
      held_(gateway.shared.held_bytes, origin.held_bytes),
      kept_(gateway.shared.held_bytes, origin.held_bytes),
      waiting_call_(gateway.shared.waiting_calls, origin.waiting_calls),
      waiting_bytes_(gateway.shared.waiting_bytes, origin.waiting_bytes) {
    if (method.reads) reads_ = origin.reads;
    if (method.run != nullptr) backlog_entry_.emplace(gateway.backlog, origin.backlog);
}

Call::~Call() {
    if (scope_.deadline != never) gateway_.timed_calls.erase(timed_calls_entry_);
    end_wait();  // Until now, the client library may still have held the request.
    leave_admission();
}

void Call::start() {
    started_ = gateway_.now();
    gateway_.shared.meter.started(method_);
    if (!method_.has_request_stream) record_->calls.add(1);
    if (head_.has_bad_timeout)
        return finish(
            {GrpcCode::invalid_argument, "grpc-timeout: is a number and a unit, such as 5S or 250m"});
    if (head_.timeout) {
        scope_.deadline = started_ + *head_.timeout;
        earliest_deadline_ = gateway_.stalls.note_running(started_) + *head_.timeout;
        timed_calls_entry_ = gateway_.timed_calls.insert(gateway_.timed_calls.end(), this);
    }
    if (is_at_witness(gateway_) && needs_data(method_)) {
        if (method_.has_reply_stream) return finish(errors::stream_at_witness);
        return finish(head_.is_from_client_3_5 ? errors::call_at_witness_3_5 : errors::call_at_witness);
    }
    if (lacks_leader()) return finish(errors::no_leader);
    if (method_.open != nullptr) {
        if (gateway_.is_stopping) return finish(errors::stopped);
        gateway_.long_lived_calls.push_back(weak_from_this());
        handler_ = method_.open(*this);
    }
    if (is_open() && method_.has_reply_stream && head_.is_grpc) begin_response();
    identify();
}

// etcd takes no calls before its first leader, so a stream that resumes at a restarted member waits for that.
bool Call::lacks_leader() const {
    const ClusterView& cluster = gateway_.cluster;
    if (!head_.needs_leader || cluster.has_leader()) return false;
    return cluster.has_had_leader() || method_.open == nullptr ||
           cluster.time_without_leader(gateway_.now()) > leaderless_max(gateway_.options);
}

void Call::cancel(const Status& status) {
    if (is_open() && handler_) handler_->abandoned();
    finish(status);
}

bool Call::may_be_overdue() const {
    return gateway_.now() >= earliest_deadline_;
}

void Call::check_deadline(Instant now) {
    if (now >= scope_.deadline) cancel(errors::past_deadline);
}

void Call::tick(Instant now) {
    if (is_open() && caller_ == CallerState::root) check_root_again();
    if (!is_open()) return;
    record_->watches.add(handler_->watches());
    record_->watches.subtract(std::exchange(watches_, handler_->watches()));
    const bool ends_without_leader = head_.needs_leader && method_.open != nullptr;
    if (!ends_without_leader || gateway_.cluster.time_without_leader(now) <= leaderless_max(gateway_.options))
        return handler_->tick(now);
    cancel(errors::no_leader);
}

void Call::stop() {
    if (is_open() && !handler_->delay_stop()) finish(errors::stopped);
}

Handler& Call::continue_with(std::unique_ptr<Handler> handler) {
    KV_CHECK(!handler_);
    gateway_.long_lived_calls.push_back(weak_from_this());
    leave_ordinary_calls();  // From now on the client sets the pace.
    end_wait();
    handler_ = std::move(handler);
    return *handler_;
}

// --- requests ----------------------------------------------------------------------------------------------

void Call::receive(std::string_view piece) {
    if (!takes_requests()) return;
    reader_.append(piece);
    advance();
    // A share that has just shrunk is overdrawn, which is not the fault of a connection that holds little.
    constexpr std::size_t always_held_bytes = 32 << 10;
    if (held_.of_connection() <= always_held_bytes || !held_.is_excessive()) return;
    // Beyond its first window, a request has had its turn to upload. Refusing those would let none complete.
    const bool has_had_turn = head_.is_grpc && held_.amount() > stream_window_narrow;
    if (!has_had_turn || gateway_.shared.held_bytes.is_in_reserve()) finish(errors::too_many_requests);
}

void Call::end_of_body() {
    if (body_ == BodyState::arriving) body_ = BodyState::complete;
    const bool is_empty_json = !head_.is_grpc && !request_bytes_ && reader_.held_bytes() == 0;
    if (is_empty_json) return receive("{}");
    advance();
}

void Call::take_requests() {
    advance();
    if (is_open()) responder_->resume_reading();
}

void Call::drained() {
    if (is_open() && handler_) handler_->drained();
    take_requests();
}

void Call::advance() {
    while (takes_requests() && reader_.front() && is_ready())
        dispatch(*reader_.front());
    if (takes_requests() && reader_.error()) finish(*reader_.error());
    if (takes_requests() && body_ == BodyState::complete && !reader_.front()) note_end_of_requests();
    account();
}

void Call::dispatch(std::string_view bytes) {
    const std::unique_ptr<Message> request(method_.request().New());
    const std::optional<Status> error =
        (head_.is_grpc ? parse_binary : parse_json)(bytes, *request, gateway_.shared.txn_parts_max);
    ++gateway_.shared.meter.of(method_).messages_received;
    const std::size_t size = bytes.size();
    reader_.pop();
    backlog_entry_.reset();
    gateway_.shared.meter.received_bytes += size;
    request_bytes_ = size;
    record_->bytes_in.add(size);
    if (!method_.has_request_stream) record_->request_bytes.add(size);
    if (error) return finish(*error);
    if (handler_ && !is_stream() && !begin_wait(request->SpaceUsedLong())) return;
    if (handler_) return handler_->request(*request);
    gateway_.backlog.note_served();
    gateway_.admission.enter(size);
    admitted_bytes_ = size;
    method_.run(*this, *request);
}

void Call::note_end_of_requests() {
    transition(body_, BodyState::complete, BodyState::consumed);
    if (method_.has_request_stream && reader_.held_bytes() == 0) return handler_->end_of_requests();
    finish({head_.is_grpc ? GrpcCode::internal : GrpcCode::invalid_argument,
            "the request ends before its message does"});
}

void Call::account() {
    if (!takes_requests() && reader_.held_bytes() > 0)
        reader_ = MessageReader(head_.is_grpc, gateway_.options.request_bytes_max);
    held_.set(reader_.held_bytes());
}

// --- replies -----------------------------------------------------------------------------------------------

bool Call::has_too_much_unread() const {
    const Quota& all = gateway_.shared.unsent_bytes;
    // One connection leaves a quarter of the shared memory to the others.
    const std::size_t allowed =
        all.is_exhausted() ? small_reply_bytes_max : std::min(unread_bytes_max, all.capacity() * 3 / 4);
    return is_open() && unsent_on_connection() > allowed;
}

std::size_t Call::output_piece_bytes() const {
    return gateway_.shared.unsent_bytes.is_scarce() ? scarce_piece_bytes : small_reply_bytes_max;
}

void Call::complete(pb::Header& header) const {
    const Header& known = gateway_.cluster.header();
    header.set_cluster_id(known.cluster.value);
    header.set_member_id(known.node.value);
    header.set_raft_term(known.term);
    const Revision newest = std::max(known.revision, gateway_.shared.highest_revision_sent());
    if (header.revision() == 0) header.set_revision(static_cast<std::int64_t>(newest.value));
    gateway_.shared.note_revision_sent(Revision{static_cast<std::uint64_t>(header.revision())});
}

void Call::begin_response() {
    if (response_ == ResponseState::streaming) return;
    transition(response_, ResponseState::pending, ResponseState::streaming);
    responder_->begin(head_.is_grpc ? Content::grpc : Content::json);
}

void Call::send_message(const Message& message) {
    if (!is_open()) return;
    const std::string bytes = head_.is_grpc ? grpc_frame_of(message) : json_of(message);
    if (!is_stream()) note_reply_size(bytes.size());
    ++gateway_.shared.meter.of(method_).messages_sent;
    gateway_.shared.meter.sent_bytes += bytes.size();
    reply_bytes_ += bytes.size();
    if (!head_.is_grpc && !method_.has_reply_stream) return responder_->respond(200, Content::json, bytes);
    begin_response();
    if (head_.is_grpc) return responder_->write(bytes);
    responder_->write(R"({"result":)" + bytes + "}\n");
}

void Call::send_with_fields(Message& message, std::string_view fields) {
    if (head_.is_grpc) {
        ++gateway_.shared.meter.of(method_).messages_sent;
        send_encoded(grpc_frame_of(message, fields.size()));
        return send_encoded(fields);
    }
    KV_CHECK(message.MergeFromString(std::string(fields)));
    send_message(message);
}

void Call::send_encoded(std::string_view bytes) {
    if (!is_open()) return;
    begin_response();
    gateway_.shared.meter.sent_bytes += bytes.size();
    reply_bytes_ += bytes.size();
    responder_->write(bytes);
}

void Call::begin_message(std::size_t bytes) {
    if (!is_open()) return;
    begin_response();
    ++gateway_.shared.meter.of(method_).messages_sent;
    responder_->join_writes(bytes);
    is_within_message_ = true;
}

void Call::note_reply_size(std::size_t bytes) {
    if (reads_) reads_->replied(bytes);
}

void Call::fail(const Error& error) {
    if (scope_.deadline != never && gateway_.now() >= scope_.deadline) return finish(errors::past_deadline);
    finish(head_.needs_leader && error.code == Code::unavailable ? errors::no_leader : status_of(error));
}

void Call::finish(const Status& status) {
    if (!is_open()) return;
    const Status sent = note_refusal(status);
    if (is_within_message_) log_broken_reply(sent);
    note_end(sent.code);
    send_status(sent);
    response_ = ResponseState::ended;
    leave_admission();
    release();
}

void Call::send_status(const Status& status) {
    if (head_.is_grpc) return responder_->end(status);
    if (is_within_message_) return responder_->abort();
    const bool has_failed = status.code != GrpcCode::ok;
    if (response_ == ResponseState::pending && has_failed)
        return responder_->respond(http_status_of(status.code), Content::json,
                                   method_.has_reply_stream ? json_in_stream_of(status) : json_of(status));
    if (response_ == ResponseState::pending && !method_.has_reply_stream) return;  // respond() was called.
    begin_response();
    if (has_failed) responder_->write(json_in_stream_of(status));
    responder_->end(status);
}

void Call::detach() {
    const bool was_open = is_open();
    response_ = ResponseState::ended;
    responder_ = nullptr;
    is_abandoned_ = true;
    if (!was_open) return;
    note_end(GrpcCode::canceled);
    if (handler_) handler_->abandoned();
    release();
}

void Call::note_end(GrpcCode code) {
    const Duration took = gateway_.now() - started_;
    gateway_.shared.meter.ended(method_, code, took);
    log_slow(code, took);
    record_->watches.subtract(std::exchange(watches_, 0));
    if (!method_.has_request_stream) {
        record_->calls.subtract(1);
        record_->request_bytes.subtract(request_bytes_.value_or(0));
    }
    if (code == GrpcCode::ok || !request_bytes_) return;
    stop_.request_stop();
    for (Client* each : {&gateway_.client, gateway_.root.get()})
        if (each != nullptr) client::note_cancellation(*each);
}

// The handler is destroyed in a later loop iteration, since it may be running now.
void Call::release() {
    backlog_entry_.reset();
    account();
    if (handler_) gateway_.tasks.post([call = shared_from_this()] { call->handler_.reset(); });
}

}  // namespace kvbus::etcd
