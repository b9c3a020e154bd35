#include "migration/source.h"

#include <utility>

#include "base/clock.h"
#include "migration/target.h"

namespace kvbus::migration {
namespace {

constexpr std::size_t calls_in_flight_max = 64;
constexpr Duration greeted_call_timeout = std::chrono::seconds{30};

Error at_member(const char* server, const EtcdUrl& url, Error error) {
    if (error.code == Code::closed) return error;
    error.message = std::string(server) + " at " + text_of(url) + ": " + error.message;
    if (error.code == Code::permission_denied)
        error.message += "; give --user, or --cert, of a user with the role root";
    return error;
}

}  // namespace

machine::Record record_of(const pb::KeyValue& kv) {
    return {kv.key(),
            kv.value(),
            Revision(kv.create_revision()),
            Revision(kv.mod_revision()),
            static_cast<std::uint64_t>(kv.version()),
            LeaseId(kv.lease())};
}

Result<Source> Source::connect(const Options& options, std::size_t first) {
    std::string reasons;
    for (std::size_t tried = 0; tried < options.from.size(); ++tried) {
        const EtcdUrl& url = options.from[(first + tried) % options.from.size()];
        Result<Source> source = open(options, url, grpc::answer_timeout);
        const Result<void> greeted = source ? source->greet() : source.error();
        if (greeted) return source;
        if (!is_transient(greeted.error())) return greeted.error();
        reasons += (reasons.empty() ? "" : "; ") + greeted.error().message;
    }
    return Error{Code::connection, reasons};
}

Result<void> Source::greet() {
    needs_leader_ = true;
    if (Result<void> logged_in = log_in(); !logged_in) return logged_in;
    const Result<Revision> served = revision();
    timeout_ = greeted_call_timeout;
    if (!served) return served.error();
    return {};
}

Result<Source> Source::open(const Options& options, const EtcdUrl& url, Duration timeout,
                            const char* server) {
    Result<grpc::Connection> connection = grpc::Connection::open(url, options.tls, monotonic_now() + timeout);
    if (!connection) return at_member(server, url, connection.error());
    Source source(options, url, std::move(*connection));
    source.server_ = server;
    source.timeout_ = timeout;
    return source;
}

Result<Source> Source::connect_to(const EtcdUrl& url, Duration timeout) const {
    Result<Source> other = open(*options_, url, timeout);
    if (!other) return other;
    other->token_ = token_;
    other->cluster_ = cluster_;
    return other;
}

Result<void> Source::log_in() {
    token_.clear();
    if (options_->user.empty()) return {};
    pb::User user;
    user.set_name(options_->user);
    user.set_password(options_->password);
    const auto replies = try_exchange("Auth/Authenticate", std::vector{user.SerializeAsString()});
    if (!replies && replies.error().message.ends_with("authentication is not enabled")) return {};
    if (!replies) return replies.error();
    pb::TokenReply reply;
    if (!reply.ParseFromString(replies->front())) return malformed_reply();
    token_ = reply.token();
    return {};
}

Result<Revision> Source::revision() {
    pb::Range range;
    range.set_key(all_keys);
    range.set_count_only(true);
    const auto reply = call<pb::RangeReply>("KV/Range", range);
    if (!reply) return reply.error();
    if (cluster_ == 0) cluster_ = reply->header().cluster_id();
    if (reply->header().cluster_id() == cluster_) return Revision(reply->header().revision());
    return at_member(server_, url_, {Code::wrong_cluster, "it belongs to another cluster now"});
}

// A token expires, also when users or roles change.
Result<std::vector<std::string>> Source::exchange(std::string_view method,
                                                  const std::vector<std::string>& requests) {
    Result<std::vector<std::string>> replies = try_exchange(method, requests);
    const Code needs_login = token_.empty() ? Code::permission_denied : Code::unauthenticated;
    if (replies || replies.error().code != needs_login || options_->user.empty()) return replies;
    if (const Result<void> logged_in = log_in(); !logged_in) return logged_in.error();
    return try_exchange(method, requests);
}

Result<std::vector<std::string>> Source::try_exchange(std::string_view method,
                                                      std::span<const std::string> requests) {
    std::vector<grpc::CallId> calls;
    std::vector<std::string> replies;
    while (replies.size() < requests.size()) {
        while (calls.size() < std::min(requests.size(), replies.size() + calls_in_flight_max))
            calls.push_back(connection_.start(method, requests[calls.size()], token_, needs_leader_));
        const Instant deadline = monotonic_now() + timeout_;
        auto reply = connection_.next(calls[replies.size()], deadline);
        if (!reply) return at_member(server_, url_, reply.error());
        if (!*reply) return malformed_reply();
        if (const auto end = connection_.next(calls[replies.size()], deadline); !end)
            return at_member(server_, url_, end.error());
        replies.push_back(std::move(**reply));
    }
    return replies;
}

grpc::CallId Source::open_stream(std::string_view method, const google::protobuf::MessageLite& request) {
    return connection_.start(method, request.SerializeAsString(), token_, true);
}

Result<bool> Source::read(grpc::CallId stream, google::protobuf::MessageLite& message, Instant deadline) {
    const auto bytes = connection_.next(stream, deadline);
    if (!bytes) return at_member(server_, url_, bytes.error());
    if (*bytes && !message.ParseFromString(**bytes)) return malformed_reply();
    return bytes->has_value();
}

Error Source::malformed_reply() const {
    return at_member(server_, url_, {Code::malformed, "its reply is not one of etcd's v3 API"});
}

}  // namespace kvbus::migration
