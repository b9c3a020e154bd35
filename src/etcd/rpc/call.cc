#include "etcd/rpc/call.h"

#include <algorithm>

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

Call::Call(Gateway& gateway, const Method& method, RequestHead head, std::shared_ptr<Origin> origin,
           Responder& responder)
    : gateway_(gateway),
      method_(method),
      head_(std::move(head)),
      origin_(std::move(origin)),
      caller_(*this, method, *origin_, scope_),
      ticket_(gateway.admission, {origin_, &origin_->account},
              {method.kind(), method.run != nullptr, !head_.is_grpc, method.reads}, gateway.iteration_began,
              [this] { take_turn(); }),
      output_(gateway, method, head_.is_grpc, responder),
      log_(gateway, method, origin_->client, caller_.identity()),
      reader_(head_.is_grpc, request_bytes_max_of(method, gateway.options)) {
    gateway.calls.push_back(this);
}

Call::~Call() {
    Call* const last = gateway_.calls.back();
    last->position_ = position_;
    gateway_.calls[position_] = last;
    gateway_.calls.pop_back();
}

void Call::start() {
    if (head_.has_bad_timeout)
        return finish(
            {GrpcCode::invalid_argument, "grpc-timeout: is a number and a unit, such as 5S or 250m"});
    if (head_.timeout) {
        scope_.deadline = log_.started() + *head_.timeout;
        earliest_deadline_ = gateway_.stalls.note_running(log_.started()) + *head_.timeout;
    }
    if (is_at_witness(gateway_) && needs_data(method_)) {
        if (method_.has_reply_stream) return finish(errors::stream_at_witness);
        return finish(head_.is_from_client_3_5 ? errors::call_at_witness_3_5 : errors::call_at_witness);
    }
    if (lacks_leader()) return finish(errors::no_leader);
    if (method_.open != nullptr) {
        if (gateway_.is_stopping) return finish(errors::stopped);
        handler_ = method_.open(*this);
    }
    if (is_open() && method_.has_reply_stream && head_.is_grpc) output_.begin();
    caller_.identify(head_);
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

void Call::check_time(Instant now) {
    if (is_open() && now >= scope_.deadline) cancel(errors::past_deadline);
    if (ticket_.is_waiting() && !handler_) gateway_.shared.overload.note_wait(now - log_.started());
    if (is_open() && ticket_.has_stalled(now)) refuse(Refusal::stall);
}

void Call::tick(Instant now) {
    if (is_open()) caller_.check_root_again();
    if (!is_open()) return;
    log_.note_watches(handler_->watches());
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
    ticket_.leave_node();  // From now on the client sets the pace.
    handler_ = std::move(handler);
    return *handler_;
}

// --- requests ----------------------------------------------------------------------------------------------

void Call::receive(std::string_view piece) {
    if (!takes_requests()) return;
    reader_.append(piece);
    advance();
}

void Call::end_of_body() {
    if (body_ == BodyState::arriving) body_ = BodyState::complete;
    const bool is_empty_json = !head_.is_grpc && !request_bytes_ && reader_.buffered_bytes() == 0;
    if (is_empty_json) return receive("{}");
    advance();
}

void Call::take_requests() {
    advance();
    if (is_open()) output_.resume_reading();
}

void Call::take_turn() {
    prefetch(*this);
    prefetch(*origin_);
    if (begin_large_read_) return std::exchange(begin_large_read_, {})();
    take_requests();
}

void Call::queue_large_read(std::function<void()> begin) {
    if (ticket_.may_read_in_pages()) return begin();
    begin_large_read_ = std::move(begin);
}

void Call::note_kept_size(std::size_t bytes) {
    if (!ticket_.note_kept(bytes)) refuse(Refusal::request_memory);
}

void Call::drained() {
    if (is_open() && handler_) handler_->drained();
    take_requests();
}

void Call::advance() {
    while (may_dispatch())
        dispatch(*reader_.front());
    if (takes_requests() && reader_.error()) finish(*reader_.error());
    if (takes_requests() && body_ == BodyState::complete && !reader_.front()) note_end_of_requests();
    charge_buffer();
}

bool Call::may_dispatch() {
    if (!takes_requests() || !ticket_.may_upload(reader_.first_bytes_max(admission::free_message_bytes)))
        return false;
    if (!reader_.front() || caller_.is_pending()) return false;
    if (stream() != nullptr && (!handler_->is_ready() || output_.is_congested())) return false;
    return ticket_.may_run(reader_.front()->size());
}

void Call::dispatch(std::string_view bytes) {
    const std::unique_ptr<Message> request(method_.request().New());
    const std::optional<Status> error =
        (head_.is_grpc ? parse_binary : parse_json)(bytes, *request, gateway_.shared.txn_parts_max);
    request_bytes_ = bytes.size();
    log_.note_request(bytes.size());
    reader_.pop();
    ticket_.note_running();
    if (error) return finish(*error);
    if (handler_ && !method_.has_reply_stream && !ticket_.begin_wait(1, request->SpaceUsedLong()))
        return refuse(Refusal::waiting_calls);
    if (handler_) return handler_->request(*request);
    method_.run(*this, *request);
}

void Call::note_end_of_requests() {
    transition(body_, BodyState::complete, BodyState::consumed);
    if (method_.has_request_stream && reader_.buffered_bytes() == 0) return handler_->end_of_requests();
    finish({head_.is_grpc ? GrpcCode::internal : GrpcCode::invalid_argument,
            "the request ends before its message does"});
}

void Call::charge_buffer() {
    if (!takes_requests() && reader_.buffered_bytes() > 0)
        reader_ = MessageReader(head_.is_grpc, gateway_.options.request_bytes_max);
    if (!ticket_.note_buffered(reader_.buffered_bytes())) refuse(Refusal::request_memory);
}

// A stream sends a node at most a key and a range end, both derived from its latest request.
std::optional<std::size_t> Call::begin_stream_request() {
    if (stream() == nullptr) return std::nullopt;
    const std::size_t bytes = 2 * std::min(request_bytes_.value_or(0), wire::limits::key_bytes_max);
    gateway_.admission.lane(admission::Kind::stream).take(bytes);
    return bytes;
}

// --- replies -----------------------------------------------------------------------------------------------

void Call::send_message(const Message& message) {
    if (!is_open()) return;
    const std::size_t bytes = output_.send(message);
    if (stream() == nullptr) ticket_.note_reply(bytes);
}

void Call::fail(const Error& error) {
    if (scope_.deadline != never && gateway_.now() >= scope_.deadline) return finish(errors::past_deadline);
    finish(head_.needs_leader && error.code == Code::unavailable ? errors::no_leader : status_of(error));
}

// A new Watch stream counts too, because Go's client opens one to resume its established watches.
bool Call::is_established_stream() const {
    return method_.open == open_watch || (method_.has_reply_stream && output_.sent_bytes() > 0);
}

// A refusal for load that has no reason of the API's own comes from the node.
void Call::finish(const Status& status) {
    if (status == errors::too_many_requests) return refuse(Refusal::by_node);
    if (is_open()) end_with(caller_.note_refusal(status));
}

void Call::refuse(Refusal reason) {
    if (!is_open()) return;
    log_.note_refusal(reason);
    if (reason == Refusal::stall) return end_with(errors::timed_out);  // as in etcd
    end_with(is_established_stream() ? errors::stream_overloaded : errors::too_many_requests);
}

void Call::end_with(const Status& status) {
    if (output_.is_within_message()) log_.note_broken_reply(status);
    note_end(status.code);
    output_.send_status(status);
    output_.close();
    if (status.code == GrpcCode::ok) ticket_.note_served();
    ticket_.release();
    release();
}

void Call::detach() {
    const bool was_open = is_open();
    output_.close();
    is_abandoned_ = true;
    if (!was_open) return;
    note_end(GrpcCode::canceled);
    if (handler_) handler_->abandoned();
    release();
}

void Call::note_end(GrpcCode code) {
    log_.note_end(code, request_bytes_.value_or(0), output_.sent_bytes());
    if (code == GrpcCode::ok || !request_bytes_) return;
    stop_.request_stop();
    for (Client* each : {&gateway_.client, gateway_.root.get()})
        if (each != nullptr) client::note_cancellation(*each);
}

// The handler is destroyed in a later loop iteration, since it may be running now.
void Call::release() {
    ticket_.stop_waiting();
    begin_large_read_ = nullptr;
    charge_buffer();
    if (handler_) gateway_.tasks.post([call = shared_from_this()] { call->handler_.reset(); });
}

}  // namespace kvbus::etcd
