#include "node/answers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/sometimes.h"
#include "machine/auth.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

// Answers share a frame up to this; a larger one goes alone.
constexpr std::size_t forwarded_bytes_max = 4 << 20;
static_assert(machine::Limits{}.value_bytes_max == wire::limits::short_value_bytes_max);
static_assert(machine::Limits{}.range_bytes_max <= wire::limits::reply_bytes_max);
static_assert(machine::Limits{}.answer_bytes_max_later >= wire::limits::request_bytes_max);
static_assert(machine::Limits{}.answer_bytes_max_later + forwarded_bytes_max <=
              wire::limits::peer_frame_bytes_max);

std::string_view explain(Code code) {
    switch (code) {
        case Code::stale_request:
            return "sequence: already answered, and the answer forgotten; never applied again";
        case Code::overloaded:
            return "session: too many writes of this client, or large replies to all clients, are not "
                   "confirmed as answered; try again later";
        case Code::outcome_unknown:
            return "the write was applied, but its large reply was dropped for lack of memory; read the keys "
                   "again";
        case Code::key_not_found:
            return "key: there is none of this name, so it has no value or lease to keep";
        case Code::lease_not_found:
            return "lease: there is none with this id; it expired, was revoked, or was never granted";
        case Code::lease_exists:
            return "lease: the id is taken; choose another, or none to have one drawn";
        case Code::wrong_type:
            return "value: not a decimal integer of 64 bits, so it cannot be incremented";
        case Code::overflow:
            return "value: the result would be beyond 64 bits, or longer than a value may be";
        case Code::compacted:
            return "revision: compacted, no longer held";
        case Code::future_revision:
            return "revision: not reached yet";
        case Code::too_large:
            return "the answer would be too large; ask for less of it";
        case Code::permission_denied:
            return "the user was not allowed to do that when it was first asked for";
        default:
            return name_of(code);
    }
}

bool is_failure_of_the_cluster(Code code) {
    return code == Code::unavailable || code == Code::overloaded || code == Code::timeout ||
           code == Code::outcome_unknown || code == Code::no_space;
}

constexpr std::size_t large_reply_bytes_min = 16 << 10;
// Of answers that are kept until the end of the turn.
constexpr std::size_t gathered_bytes_max = 1 << 20;
constexpr std::size_t body_bytes_full = 256 << 10;  // a fuller frame would only make the client wait
// A frame for a client with a key goes at this size. It is encrypted and decrypted while the next is made.
constexpr std::size_t encrypted_body_bytes_full = 48 << 10;

}  // namespace

std::string explain_revision(Code code, const machine::Machine& machine, Revision revision) {
    if (code == Code::compacted) {
        return "revision: " + std::to_string(revision.value) + " is compacted; the first that is held is " +
               std::to_string(machine.compacted().value);
    }
    return "revision: " + std::to_string(revision.value) + " is not reached yet; the store is at " +
           std::to_string(machine.revision().value);
}

std::string explain_write(Code code, const machine::Machine& machine, const machine::Command& command) {
    if (code == Code::overloaded && machine.session_count() >= machine.sessions_max())
        return "session: the cluster remembers " + std::to_string(machine.sessions_max()) +
               " clients that wrote within ten minutes, and takes up no further one before some of them were "
               "idle for so long; write more with each client";
    if (code == Code::ok) return {};
    if (std::holds_alternative<machine::ChangeAuth>(command.operation) && machine::is_evaluated(code)) {
        const auto next = machine.auth_after(machine.auth(), command);
        return next ? "" : next.error().message;
    }
    if (code == Code::permission_denied) {
        const Result<void> allowed = machine.check_permission(command);
        return allowed ? "" : allowed.error().message;
    }
    if (const auto* migrate = std::get_if<machine::Migrate>(&command.operation);
        migrate && machine::is_evaluated(code)) {
        const Result<void> fits = machine.check_step(*migrate->step);
        return fits ? "" : fits.error().message;
    }
    if (code == Code::too_large && std::holds_alternative<machine::Erase>(command.operation))
        return "the cluster remembers up to " + std::to_string(machine::Erasures::entries_max) +
               " erased keys or prefixes, with " + std::to_string(machine::Erasures::key_bytes_max >> 10) +
               " KiB together; erase a prefix that they share, which takes their place";
    if (code != Code::future_revision && code != Code::compacted) return {};
    const auto* compaction = std::get_if<machine::Compact>(&command.operation);
    return compaction == nullptr ? std::string{} : explain_revision(code, machine, compaction->revision);
}

bool Answers::admit_request(const Requester& requester, std::size_t bytes) {
    if (requests_left_ == 0 || bytes > request_bytes_left_) {
        overloaded(requester, "the member has too many requests under way; try again later",
                   Refusal::node_memory);
        return false;
    }
    if (!shares_.take(requester.by, bytes)) {
        overloaded(requester, "this user has too many requests under way at the member; try again later",
                   Refusal::node_memory);
        return false;
    }
    --requests_left_;
    request_bytes_left_ -= bytes;
    return true;
}

bool Answers::admit_reply(const Requester& requester, std::size_t bytes) {
    if (requester.forwarded_by || port_.has_room(requester.route, bytes)) {
        if (bytes >= large_reply_bytes_min && on_large_reply_) on_large_reply_(requester, bytes);
        return true;
    }
    overloaded(
        requester,
        "too many answers wait for clients that have not read them yet; read those, and try again later",
        Refusal::reply_memory);
    return false;
}

std::string& Answers::open(const Route& route) {
    if (route.single) return bodies_.emplace_back(Body{route, {}}).bytes;
    if (latest_ < bodies_.size()) {
        auto& latest = bodies_[latest_];
        if (!latest.route.single && latest.bytes.size() < body_bytes_full &&
            latest.route.address == route.address)
            return latest.bytes;
    }
    const auto [found, is_new] = open_.try_emplace(route.address.view(), bodies_.size());
    if (!is_new && bodies_[found->second].bytes.size() >= body_bytes_full) found->second = bodies_.size();
    if (found->second == bodies_.size()) bodies_.push_back(Body{route, {}});
    latest_ = found->second;
    return bodies_[latest_].bytes;
}

void Answers::appended(std::size_t bytes) {
    bytes_ += bytes;
    const Body& latest = bodies_[latest_];
    const bool is_due = !latest.route.key().empty() && latest.bytes.size() >= encrypted_body_bytes_full;
    if (is_due || bytes_ >= gathered_bytes_max) send_bodies();
}

void Answers::send_bodies() {
    frames_ += bodies_.size();
    open_.clear();
    for (Body& body : bodies_)
        port_.send(body.route, std::move(body.bytes));
    bodies_.clear();
    bytes_ = latest_ = 0;
}

void Answers::outcome(const Requester& requester, const machine::Outcome& outcome,
                      std::string_view explanation) {
    if (outcome.code != Code::ok) {
        error(requester, outcome.code, explanation.empty() ? explain(outcome.code) : explanation);
    } else if (requester.forwarded_by) {
        add_forwarded(requester, {requester.id, outcome, {}});
    } else if (!requester.is_this_node()) {
        // The header may predate the write's entry. Only a keep-alive may be ahead of this node's state.
        auto about = head(requester);
        about.header.revision = std::max(about.header.revision, outcome.revision);
        wire::append_write_reply(open(requester.route), about, outcome);
        appended(outcome.answer ? wire::answer_bytes_max(*outcome.answer) : 0);
    }
}

void Answers::error(const Requester& requester, Code code, std::string_view message,
                    Revision first_revision) {
    if (code == Code::overloaded) return overloaded(requester, message);
    send_error(requester, code, message, first_revision);
}

void Answers::send_error(const Requester& requester, Code code, std::string_view message,
                         Revision first_revision) {
    if (requester.forwarded_by) {
        add_forwarded(requester, {requester.id, {code, {}, 0, {}}, std::string(message)});
    } else if (!requester.is_this_node()) {
        if (on_denial_ && (code == Code::permission_denied || code == Code::unauthenticated))
            on_denial_(requester, code, message);
        if (is_failure_of_the_cluster(code)) ++failures_;
        wire::append_error_reply(open(requester.route), head(requester), code, message, first_revision);
    }
}

void Answers::overloaded(const Requester& requester, std::string_view message, Refusal reason) {
    sometimes(Sometimes::request_refused_as_overload);
    if (on_refusal_) on_refusal_(requester, reason, message);
    send_error(requester, Code::overloaded, message, {});
}

void Answers::watch(const Requester& requester, const wire::WatchReplyBuilder& reply, Revision next,
                    std::uint64_t next_offset) {
    reply.append_to(open(requester.route), head(requester), next, next_offset);
    appended(reply.bytes());
}

void Answers::encoded_reply(const Requester& requester, std::string reply) {
    if (!admit_reply(requester, reply.size())) return;
    appended(bodies_.emplace_back(Body{requester.route, std::move(reply)}).bytes.size());
}

void Answers::add_forwarded(const Requester& requester, wire::ForwardedOutcome outcome) {
    const std::size_t bytes = outcome.outcome.answer ? wire::answer_bytes_max(*outcome.outcome.answer) : 0;
    const auto has_room = [&](const ForwardedReply& reply) {
        return reply.to == requester.forwarded_by && reply.body.refuses_for_good == requester.asks_once &&
               (bytes == 0 || reply.bytes + bytes <= forwarded_bytes_max);
    };
    auto reply = std::ranges::find_if(forwarded_, has_room);
    if (reply == forwarded_.end())
        reply = forwarded_.insert(reply, ForwardedReply{requester.forwarded_by, {{}, requester.asks_once}});
    reply->bytes += bytes;
    reply->body.outcomes.push_back(std::move(outcome));
}

}  // namespace kvbus::node
