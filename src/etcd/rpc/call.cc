#include "etcd/rpc/call.h"

#include <algorithm>

#include "base/check.h"
#include "client/extensions.h"
#include "etcd/etcd.pb.h"
#include "etcd/services/services.h"
#include "wire/auth.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t unread_bytes_max = 128 << 20;  // of one connection
constexpr std::size_t small_reply_bytes_max = 1 << 20;
constexpr std::size_t scarce_piece_bytes = 32 << 10;

// As in etcd, a stream that requires a leader outlasts three election timeouts without one.
Duration leaderless_max(const Options& options) {
    return 3 * std::max<Duration>(options.election_timeout, std::chrono::seconds{1});
}

}  // namespace

Call::Call(Gateway& gateway, const Method& method, RequestHead head, const Origin& origin,
           Responder& responder)
    : gateway_(gateway),
      method_(method),
      head_(std::move(head)),
      host_(origin.host),
      certificate_name_(origin.certificate_name),
      responder_(&responder),
      reader_(head_.is_grpc, gateway.options.request_bytes_max),
      held_(gateway.shared.held_bytes, origin.held_bytes),
      kept_(gateway.shared.held_bytes, origin.held_bytes),
      waiting_call_(gateway.shared.waiting_calls, origin.waiting_calls),
      waiting_bytes_(gateway.shared.waiting_bytes, origin.waiting_bytes) {
    if (method.reads)
        reads_ = method.has_reply_stream && method.run != nullptr ? origin.range_streams : origin.reads;
}

Call::~Call() {
    if (deadline_ != never) gateway_.timed_calls.erase(among_timed_);
    end_wait();  // not before, since the client library may still have the request
    leave_admission();
}

void Call::start() {
    started_ = gateway_.now();
    gateway_.shared.meter.started(method_);
    if (head_.has_bad_timeout)
        return finish(
            {GrpcCode::invalid_argument, "grpc-timeout: is a number and a unit, such as 5S or 250m"});
    if (head_.timeout) {
        deadline_ = started_ + *head_.timeout;
        earliest_deadline_ = gateway_.stalls.note_running(started_) + *head_.timeout;
        among_timed_ = gateway_.timed_calls.insert(gateway_.timed_calls.end(), this);
    }
    if (head_.needs_leader && !gateway_.cluster.has_leader()) return finish(errors::no_leader);
    if (method_.open != nullptr) {
        if (gateway_.is_stopping) return finish(errors::stopped);
        gateway_.lasting_calls.push_back(weak_from_this());
        handler_ = method_.open(*this);
    }
    if (method_.has_reply_stream && head_.is_grpc) begin_response();
    identify();
}

// A cluster without keys has no users. For JSON a certificate names none, as with etcd: it may be a proxy's.
void Call::identify() {
    const bool has_users = gateway_.options.has_users();
    if (!has_users || !head_.token.empty() || !head_.is_grpc) certificate_name_.clear();
    if (!has_users) return;
    if (method_.need == wire::Need::nothing) return act_as({});
    if (certificate_name_.empty()) return act_as({head_.token.substr(0, wire::token_bytes_max)});
    if (const auto* identity = gateway_.certificate_users.find(certificate_name_)) return act_as(*identity);
    wait_ = Wait::login;
    gateway_.certificate_users.log_in(certificate_name_, [call = shared_from_this()](const auto& identity) {
        if (!identity) return call->fail(identity.error());
        call->wait_ = Wait::none;
        call->act_as(*identity);
        call->take_requests();
    });
}

void Call::act_as(const CertificateUsers::Identity& identity) {
    is_root_ = identity.is_root;
    is_anonymous_ = identity.token.empty() && !is_root_;
    as_caller_ = client::acting_as(is_root_ ? *gateway_.root : gateway_.client,
                                   {identity.token, host_, is_anonymous_});
    if (method_.open != nullptr) credential_ = (is_root_ ? "root " : "token ") + identity.token;
    if (method_.open != nullptr && !identity.token.empty())
        on_stream_ =
            client::acting_as(gateway_.client, {.token = identity.token, .host = host_, .is_stream = true});
    if (!needs_authorization()) return;
    wait_ = Wait::login;
    authorize([this] {
        wait_ = Wait::none;
        take_requests();
    });
}

// Requests for keys are checked by the node that serves them. The token of a stream is checked when the
// stream opens, or for Watch when each watch is created.
bool Call::needs_authorization() const {
    if (method_.need == wire::Need::discovery) return !gateway_.options.has_anonymous_discovery;
    if (method_.need == wire::Need::keys) return method_.open != nullptr && method_.open != open_watch;
    return method_.need != wire::Need::nothing;
}

void Call::authorize(std::string_view rule, std::function<void()> then) {
    if (!as_caller_) return then();
    const Client::OnAuth done = on_result([this, then = std::move(then)](Result<AuthResult>& allowed) {
        allowed ? then() : fail(allowed.error());
    });
    client::auth_async(*as_caller_, {.serializable = true, .etcd_method = std::string(rule)}, done);
}

void Call::send_away(const Status& status) {
    if (is_open() && handler_) handler_->abandoned();
    finish(status);
}

bool Call::may_be_overdue() const {
    return gateway_.now() >= earliest_deadline_;
}

void Call::check_deadline(Instant now) {
    if (now >= deadline_) send_away(errors::past_deadline);
}

// The nodes see the root key, so they cannot end this call when its user loses the role. Clients begin anew.
void Call::check_root_again() {
    const auto take = [call = shared_from_this()](const Result<CertificateUsers::Identity>& identity) {
        call->checks_root_ = false;
        if (!call->is_open() || (identity && identity->is_root)) return;
        call->send_away(
            {GrpcCode::unavailable, "kvbus: the user of the certificate is not known as root any more"});
    };
    if (const auto* known = gateway_.certificate_users.find(certificate_name_)) return take(*known);
    checks_root_ = true;
    gateway_.certificate_users.log_in(certificate_name_, take);
}

// A lease runs out while its keep-alives wait, and ending their stream costs nothing. A watch that ends may
// cost its client a new list, so it outlasts an election, unless its member cannot take part in one.
bool Call::has_lost_leader(Instant now) const {
    const ClusterView& cluster = gateway_.cluster;
    const Duration first_election = gateway_.options.election_timeout / 4;
    if (method_.open == open_keep_alive && cluster.time_in_election(now) > first_election) return true;
    return cluster.is_cut_off() || cluster.time_without_leader(now) > leaderless_max(gateway_.options);
}

void Call::tick(Instant now) {
    if (is_open() && is_root_ && !checks_root_) check_root_again();
    if (!is_open()) return;
    const bool ends_without_leader = head_.needs_leader && method_.open != nullptr;
    if (!ends_without_leader || !has_lost_leader(now)) return handler_->tick(now);
    send_away(errors::no_leader);
}

void Call::stop() {
    if (is_open() && !handler_->delay_stop()) finish(errors::stopped);
}

Handler& Call::continue_with(std::unique_ptr<Handler> handler) {
    gateway_.lasting_calls.push_back(weak_from_this());
    leave_ordinary_calls();  // from here on the client sets the pace, and the reply budget is the limit
    end_wait();
    handler_ = std::move(handler);
    return *handler_;
}

// --- requests ----------------------------------------------------------------------------------------------

void Call::receive(std::string_view piece) {
    if (!takes_requests()) return;
    reader_.append(piece);
    advance();
    if (held_.is_excessive()) finish(errors::too_many_requests);
}

void Call::end_of_body() {
    has_whole_body_ = true;
    const bool is_empty_json = !head_.is_grpc && !has_request_ && reader_.held_bytes() == 0;
    is_empty_json ? receive("{}") : advance();
}

void Call::admit() {
    wait_ = Wait::none;
    is_admitted_ = true;
    take_requests();
}

void Call::admit_among_json_calls() {
    if (!is_open()) return;
    gateway_.json_calls.enter(0);
    ++gateway_.shared.json_calls;
    is_among_json_calls_ = true;
    wait_ = Wait::none;
    take_requests();
}

void Call::take_requests() {
    advance();
    if (is_open()) responder_->read_on();
}

void Call::drained() {
    if (is_open() && handler_) handler_->drained();
    take_requests();
}

bool Call::is_ready() {
    if (wait_ != Wait::none) return false;
    if (!head_.is_grpc && !is_among_json_calls_) {  // with etcd they share one connection, and so its streams
        gateway_.json_calls.add(weak_from_this());
        wait_ = Wait::admission;
        return false;
    }
    if (is_stream() && !reads_) return handler_->is_ready() && !is_congested() && admit_stream_request();
    if (is_admitted_) return true;
    if (reads_ && !is_in_read_window_) {
        if (reads_->waiting() > 0 || !reads_->has_room()) {
            if (reads_->waiting() > std::size_t{2} * usual_streams_max) reads_->forget_gone();
            reads_->add(weak_from_this());
            wait_ = Wait::admission;
            return false;
        }
        enter_read_window();
    }
    next_admission().add(weak_from_this());
    wait_ = Wait::admission;
    return false;
}

void Call::advance() {
    while (takes_requests() && reader_.front() && is_ready())
        dispatch(*reader_.front());
    if (takes_requests() && reader_.flaw()) finish(*reader_.flaw());
    if (takes_requests() && has_whole_body_ && !reader_.front()) note_end_of_requests();
    account();
}

void Call::dispatch(std::string_view bytes) {
    const std::unique_ptr<Message> request(method_.request().New());
    const std::optional<Status> flaw =
        head_.is_grpc ? parse_binary(bytes, *request) : parse_json(bytes, *request);
    const std::size_t size = bytes.size();
    reader_.pop();
    gateway_.shared.meter.received_bytes += size;
    has_request_ = true;
    if (flaw) return finish(*flaw);
    request_bytes_ = size;
    if (handler_ && !is_stream() && !begin_wait(request->SpaceUsedLong())) return;
    if (handler_) return handler_->request(*request);
    gateway_.admission.enter(size);
    admitted_bytes_ = size;
    method_.run(*this, *request);
}

void Call::note_end_of_requests() {
    if (std::exchange(has_told_end_, true)) return;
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
    if (!std::exchange(has_begun_response_, true))
        responder_->begin(head_.is_grpc ? Content::grpc : Content::json);
}

void Call::send_message(const Message& message) {
    if (!is_open()) return;
    const std::string bytes = head_.is_grpc ? grpc_frame_of(message) : json_of(message);
    if (!is_stream()) note_reply_size(bytes.size());
    gateway_.shared.meter.sent_bytes += bytes.size();
    if (!head_.is_grpc && !method_.has_reply_stream) return responder_->respond(200, Content::json, bytes);
    begin_response();
    head_.is_grpc ? responder_->write(bytes) : responder_->write(R"({"result":)" + bytes + "}\n");
}

void Call::send_with_fields(Message& message, std::string_view fields) {
    if (head_.is_grpc) {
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
    responder_->write(bytes);
}

void Call::note_reply_size(std::size_t bytes) {
    if (reads_) reads_->replied(bytes);
}

void Call::fail(const Error& error) {
    finish(head_.needs_leader && error.code == Code::unavailable ? errors::no_leader : status_of(error));
}

// The user of a certificate may have come or gone since it was looked for.
Status Call::note_refusal(const Status& status) {
    const bool lacks_user = status == errors::denied && is_anonymous_;
    if (status == errors::invalid_token || lacks_user) gateway_.certificate_users.forget(certificate_name_);
    return lacks_user && certificate_name_.empty() ? errors::no_user_name : status;
}

void Call::finish(const Status& status) {
    if (!is_open()) return;
    const Status told = note_refusal(status);
    gateway_.shared.meter.ended(method_, told.code, gateway_.now() - started_);
    send_status(told);
    is_finished_ = true;
    leave_admission();
    release();
}

void Call::send_status(const Status& status) {
    const bool has_failed = status.code != GrpcCode::ok;
    if (!head_.is_grpc && !has_begun_response_ && has_failed)
        return responder_->respond(http_status_of(status.code), Content::json,
                                   method_.has_reply_stream ? json_in_stream_of(status) : json_of(status));
    if (!head_.is_grpc && !method_.has_reply_stream && !has_begun_response_) return;  // the message was all
    if (!head_.is_grpc) begin_response();
    if (!head_.is_grpc && has_failed) responder_->write(json_in_stream_of(status));
    responder_->end(status);
}

void Call::detach() {
    const bool was_open = is_open();
    responder_ = nullptr;
    is_abandoned_ = true;
    if (!was_open) return;
    gateway_.shared.meter.ended(method_, GrpcCode::canceled, gateway_.now() - started_);
    if (handler_) handler_->abandoned();
    release();
}

// The handler goes in a later turn, since it may be running now.
void Call::release() {
    account();
    if (handler_) gateway_.tasks.post([call = shared_from_this()] { call->handler_.reset(); });
}

// --- limits ------------------------------------------------------------------------------------------------

void Call::note_decoded_size(std::size_t bytes) {
    leave_ordinary_calls();
    gateway_.admission.enter(admitted_bytes_.emplace(request_bytes_ + bytes));
}

void Call::note_kept_size(std::size_t bytes) {
    if (is_in_read_window_) note_reply_size(bytes);
    leave_read_window();
    const bool has_grown = bytes > kept_.amount();
    kept_.set(bytes);
    if (has_grown && kept_.is_excessive()) finish(errors::too_many_requests);
}

void Call::leave_ordinary_calls() {
    if (const auto bytes = std::exchange(admitted_bytes_, std::nullopt)) gateway_.admission.leave(*bytes);
}

bool Call::begin_wait(std::size_t bytes) {
    leave_ordinary_calls();
    waiting_call_.set(handler_ ? 1 : 0);  // workers limit the number of their jobs themselves
    // Small requests are limited by their number alone, so that large ones cannot crowd out logins and locks.
    constexpr std::size_t small_request_bytes = 512;
    waiting_bytes_.set(bytes > small_request_bytes ? bytes : 0);
    gateway_.divide_calls();
    if (!waiting_call_.is_excessive() && !waiting_bytes_.is_excessive()) return true;
    end_wait();
    finish(errors::too_many_requests);
    return false;
}

void Call::end_wait() {
    waiting_call_.set(0);
    waiting_bytes_.set(0);
}

Admission<Call>& Call::next_admission() const {
    return is_stream() ? gateway_.stream_requests : gateway_.admission;
}

// While the limit is reached, streams take turns with one request each.
bool Call::admit_stream_request() {
    Admission<Call>& requests = gateway_.stream_requests;
    if (std::exchange(is_admitted_, false) || (requests.waiting() == 0 && requests.has_room())) return true;
    requests.add(weak_from_this());
    wait_ = Wait::admission;
    return false;
}

// A stream sends a node at most a key and a range end, which it has made of its latest request.
std::optional<std::size_t> Call::begin_stream_request() {
    if (!is_stream()) return std::nullopt;
    const std::size_t bytes = 2 * std::min(request_bytes_, wire::limits::key_bytes_max);
    gateway_.stream_requests.enter(bytes);
    return bytes;
}

void Call::leave_admission() {
    leave_ordinary_calls();
    if (std::exchange(is_among_json_calls_, false)) {
        gateway_.json_calls.leave(0);
        --gateway_.shared.json_calls;
    }
    leave_read_window();
}

void Call::enter_read_window() {
    reads_->enter(0);
    is_in_read_window_ = true;
}

// Those that waited only go on to the gateway's admission here, so no method runs inside of another.
void Call::leave_read_window() {
    if (!std::exchange(is_in_read_window_, false)) return;
    reads_->leave(0);
    reads_->admit_waiting([](Call& next) {
        if (!next.is_open()) return;
        next.enter_read_window();
        next.next_admission().add(next.weak_from_this());
    });
}

}  // namespace kvbus::etcd
