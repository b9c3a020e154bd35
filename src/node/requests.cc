#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/mutant.h"
#include "base/overloaded.h"
#include "base/random.h"
#include "base/sometimes.h"
#include "node/state.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

Instant deadline_of(Instant now, const wire::Request& request, const Config& config) {
    const Duration wanted =
        request.timeout_ms == 0 ? config.request_timeout : std::chrono::milliseconds{request.timeout_ms};
    return now + std::min(wanted, config.request_timeout_max);
}

bool is_about_the_node(const wire::Request& request) {
    return std::holds_alternative<wire::StatusRequest>(request.body) ||
           std::holds_alternative<wire::MembersRequest>(request.body);
}

}  // namespace

void Node::client_frame(Instant now, const Route& route, std::string_view body) {
    auto& node = *state_;
    ++node.counters.client_frames_in;
    const auto refuse = [&](std::uint64_t id, wire::RequestType type, Code code, std::string_view message) {
        sometimes(Sometimes::malformed_client_frame);
        ++node.counters.bad_client_frames;
        node.answers.error({.route = route, .forwarded_by = {}, .id = id, .type = type}, code, message);
    };
    wire::RequestReader reader(body);
    if (reader.done())
        return refuse(0, wire::RequestType{}, Code::malformed, "the message has no request in it");
    bool is_ours = true;  // whether what follows is for this cluster
    for (std::size_t count = 0; !reader.done(); ++count) {
        if (count == wire::limits::requests_per_frame_max) {
            return refuse(
                0, wire::RequestType{}, Code::too_large,
                "more than " + std::to_string(count) + " requests in one message; the rest was dropped");
        }
        auto decoded = reader.next();
        if (const auto* bad = std::get_if<wire::BadRequest>(&decoded)) {
            refuse(bad->id.value_or(0), bad->type.value_or(wire::RequestType{}), bad->error.code,
                   bad->error.message);
            continue;
        }
        auto& request = std::get<wire::Request>(decoded);
        if (const auto* addressee = std::get_if<wire::Addressee>(&request.body);
            addressee && !reader.done()) {
            is_ours = addressee->cluster == node.config.cluster;
            if (is_ours && !route.single) node.tell_members(route, request.id, addressee->members_as_of);
            continue;
        }
        if (route.single && !reader.done()) {
            return refuse(request.id, type_of(request), Code::malformed,
                          "a REQ socket sends one request per message; several go through a DEALER");
        }
        if (is_ours || is_about_the_node(request)) {
            node.serve(now, route, request);
        } else {
            node.answers.error(
                {.route = route, .forwarded_by = {}, .id = request.id, .type = type_of(request)},
                Code::wrong_cluster,
                "the request is for another cluster than the one that node " + node.config.name +
                    " belongs to: that may have been restored from a backup, or come to this address later; "
                    "start the client anew if you mean this one");
        }
    }
}

void Node::surplus_client_frame(const Route& route, std::string_view body) {
    auto& node = *state_;
    ++node.counters.client_frames_in;
    wire::RequestReader reader(body);
    for (std::size_t count = 0; !reader.done() && count < wire::limits::requests_per_frame_max; ++count) {
        const auto decoded = reader.next();
        const auto* request = std::get_if<wire::Request>(&decoded);
        if (request == nullptr || std::holds_alternative<wire::Addressee>(request->body)) continue;
        node.answers.error({.route = route, .forwarded_by = {}, .id = request->id, .type = type_of(*request)},
                           Code::overloaded,
                           "the node gets more requests than it has time for; try again later");
    }
}

void Node::State::serve(Instant now, const Route& route, wire::Request& request) {
    Asker asker{.route = route, .forwarded_by = {}, .id = request.id, .type = type_of(request)};
    const auto deadline = deadline_of(now, request, config);
    if (!is_trusted() && !is_about_the_node(request))
        return answers.error(asker, Code::unavailable, alarms.message(AlarmType::corrupt));
    if (const auto refusal = refusal_alone(now);
        refusal && !std::holds_alternative<wire::StatusRequest>(request.body))
        return answers.error(asker, refusal->code, refusal->message);
    if (core.membership().voters.empty() && !is_about_the_node(request))
        return answers.error(asker, Code::unavailable, "this node is in no cluster yet; ask another");
    std::visit(Overloaded{[&](machine::Command& command) { serve(now, std::move(asker), deadline, command); },
                          [&](const wire::StatusRequest&) { answers.status(asker, status(now)); },
                          [&](const wire::MembersRequest&) {
                              answers.members(asker, members.list(), members_as_of);
                          },
                          [&](const wire::Addressee&) {
                              answers.error(asker, Code::malformed, "no request follows the addressee");
                          },
                          [&](const wire::SnapshotChunkRequest& request) { serve(now, asker, request); },
                          [&](const auto& query) { serve(std::move(asker), deadline, query); }},
               request.body);
}

void Node::State::tell_members(const Route& route, std::uint64_t id, Index as_of) {
    if (!as_of || as_of >= members_as_of) return;
    answers.members({.route = route, .forwarded_by = {}, .id = id, .type = wire::RequestType::members},
                    members.list(), members_as_of);
}

// A cluster that began by mistake has nothing that anybody needs.
std::optional<Error> Node::State::refusal_alone(Instant now) const {
    if (began_by_mistake && alarms.is_raised(AlarmType::split))
        return Error{Code::wrong_cluster, alarms.message(AlarmType::split)};
    if (had_data || now - started >= config.lone_wait || members.list().size() != 1) return std::nullopt;
    return Error{
        Code::unavailable,
        "the node began a cluster just now, and waits for a moment whether another one takes it for a "
        "member; try again"};
}

bool Node::State::admit(const Asker& asker, std::size_t bytes) {
    if (in_flight_requests >= config.in_flight_requests_max ||
        in_flight_bytes + bytes > config.in_flight_bytes_max) {
        sometimes(Sometimes::request_refused_as_overload);
        answers.error(asker, Code::overloaded, "the node has too many requests under way; try again later");
        return false;
    }
    ++in_flight_requests;
    in_flight_bytes += bytes;
    return true;
}

void Node::State::settled(std::size_t bytes) {
    --in_flight_requests;
    in_flight_bytes -= bytes;
}

void Node::State::serve(Instant now, Asker asker, Instant deadline, machine::Command& command) {
    if (auto* grant = std::get_if<machine::LeaseGrant>(&command.operation); grant && !grant->lease)
        grant->lease = draw_lease(now);
    if (machine::answers_records(command.operation) && !answers.admit(asker)) return;
    if (const auto* txn = std::get_if<machine::Txn>(&command.operation)) {
        if (const auto flaw = machine::flaw_of(*txn, config.txn_operations_max))
            return answers.error(asker, flaw->code, flaw->message);
        // In the log it would be read again by every node, and at every start.
        if (machine::only_reads(*txn) && !asker.forwarded_by)
            return read(std::move(asker), deadline, command);
    }
    if (std::holds_alternative<machine::Campaign>(command.operation) && !campaigns.has_room()) {
        sometimes(Sometimes::request_refused_as_overload);
        return answers.error(asker, Code::overloaded,
                             "the node has too many candidates waiting; try again later, or another node");
    }
    if (!may_log(now, asker, command.operation)) return;
    const auto bytes = wire::command_bytes_max(command);
    if (!has_room_for(now, asker, command.operation) || !admit(asker, bytes)) return;
    PendingWrite write{std::move(asker), deadline, static_cast<std::uint32_t>(bytes)};
    if (leads()) {
        proposals.add(command, std::move(write), clock.at(now));
    } else {
        forwarding.hold(command, std::move(write));
    }
}

// An older node would end at what it cannot read. What another node forwards has passed here, by a log that
// this one has, too.
bool Node::State::may_log(Instant now, const Asker& asker, const machine::Change& change) {
    const machine::Level needed = machine::level_of(change);
    if (needed <= machine.level() || asker.forwarded_by || mutated(Mutant::entry_above_the_level))
        return true;
    const std::string older = members.names_below(now, needed);
    if (older.empty()) {
        answers.error(asker, Code::unavailable, "the cluster's level is being raised; try again");
    } else {
        answers.error(asker, Code::unsupported,
                      "it takes level " + std::to_string(needed.value) + " of the cluster, which is at " +
                          std::to_string(machine.level().value) + " until all members run a newer release: " +
                          older + " do not, or were not heard lately");
    }
    return false;
}

// Below 2^53: JavaScript and jq keep every number as a double, and would round a larger one.
LeaseId Node::State::draw_lease(Instant now) {
    Random random{config.session.value ^ ++leases_drawn * 0x9e3779b97f4a7c15 ^
                  static_cast<std::uint64_t>(now.time_since_epoch().count())};
    LeaseId lease;
    while (!lease)
        lease = LeaseId{random.next() >> 11};
    return lease;
}

void Node::State::read(Asker asker, Instant deadline, const machine::Command& txn) {
    const std::size_t bytes = wire::command_bytes_max(txn);
    if (!admit(asker, bytes)) return;
    reads.add(std::move(asker), deadline, TxnRead{std::make_shared<const wire::OwnedCommand>(txn)}, bytes);
}

void Node::State::serve(Asker asker, Instant deadline, const Reads::Query& query) {
    const auto* range = std::get_if<wire::RangeRequest>(&query);
    if ((range != nullptr && range->serializable) || mutated(Mutant::local_read))
        return answer_read(asker, deadline, query);
    if (!admit(asker, 0)) return;
    reads.add(std::move(asker), deadline, query);
}

// A place that this map has not reached may be one that a node told that is further: whoever comes from there
// waits until this one has caught up.
void Node::State::serve(Asker asker, Instant deadline, const wire::WatchRequest& watch) {
    if (Watches::is_ahead(watch, machine.revision()))
        return serve(std::move(asker), deadline, Reads::Query(watch));
    this->watch(std::move(asker), deadline, watch);
}

void Node::State::watch(Asker asker, Instant deadline, const wire::WatchRequest& watch) {
    const Revision now = machine.revision();
    if (Watches::is_ahead(watch, now)) {
        answers.error(asker, Code::future_revision,
                      "from: " + std::to_string(watch.from.value) +
                          " is not reached yet, nor can it have been told; the store is at " +
                          std::to_string(now.value));
    } else if (!watch.from) {
        answers.watch(asker, {}, Revision{now.value + 1});
    } else if (!watches.add(asker, deadline, watch)) {
        sometimes(Sometimes::request_refused_as_overload);
        answers.error(asker, Code::overloaded,
                      "the node has too many watches waiting; try again later, or another node");
    }
}

void Node::State::answer_read(const Asker& asker, Instant deadline, const Reads::Query& query) {
    ++counters.reads_served;
    std::visit(
        Overloaded{[&](const wire::WatchRequest& request) {
                       sometimes(Sometimes::watch_from_the_future_waited);
                       watch(asker, deadline, request);
                   },
                   [&](const wire::SnapshotRequest&) { wait_for_snapshot(asker, deadline, applied.index); },
                   [&](const TxnRead& read) {
                       const machine::Command command = read.txn->view();
                       answers.outcome(asker, machine.read(std::get<machine::Txn>(command.operation)));
                   },
                   [&](const auto& body) { answers.query(asker, machine, body); }},
        query);
}

void Node::State::answer_reads() {
    std::vector<std::string_view> keys;
    for (const auto& group : reads.take_ready(applied.index)) {
        caught_up = caught_up || group.probe;
        keys.clear();
        for (const auto& read : group.reads)
            if (const auto* range = std::get_if<wire::RangeRequest>(&read.query))
                keys.push_back(range->query.key);
        machine.prefetch(keys);
        for (const auto& read : group.reads) {
            if (is_trusted()) {
                answer_read(read.asker, read.deadline, read.query);
            } else {
                answers.error(read.asker, Code::unavailable, alarms.message(AlarmType::corrupt));
            }
            settled(read.bytes);
        }
    }
}

// A frame that names the term of its leader is for that one alone, and each copy in it is decided on once.
void Node::State::on_forward(Instant now, NodeId from, wire::Forward& forward) {
    const bool asks_once = forward.term > Term{};
    const bool is_for_this = leads() && is_trusted() && (!asks_once || forward.term == role.term);
    for (auto& forwarded : forward.commands) {
        // Who does not lead in that term may have done so, and taken up a copy of which this is a repetition:
        // its refusal is not for good.
        Asker asker{
            .route = {}, .forwarded_by = from, .id = forwarded.id, .asks_once = asks_once && is_for_this};
        if (!is_for_this) {
            sometimes(Sometimes::forward_to_no_leader);
            answers.error(asker, Code::unavailable, "the node that it was forwarded to does not lead");
            continue;
        }
        if (asks_once && repeats.has_seen(now, from, forward.origin, forwarded.id)) {
            sometimes(Sometimes::repeated_forward_passed_over);
            continue;
        }
        const auto left =
            std::min<Duration>(std::chrono::milliseconds{forwarded.timeout_ms}, config.request_timeout_max);
        serve(now, std::move(asker), now + left, forwarded.command);
    }
}

void Node::State::on_forward_reply(Instant now, const wire::ForwardReply& reply) {
    for (const auto& [id, outcome, message] : reply.outcomes) {
        // What the machine said of a sequence it says of every copy, and a stale request is never applied
        // again, by whoever. Every other refusal is of one copy: an earlier one may be in the log.
        if (machine::is_evaluated(outcome.code) || outcome.code == Code::stale_request) {
            const auto held = forwarding.answered(id);
            if (!held) continue;
            answer_or_wait(held->write, outcome, message);
            settled(held->write.bytes);
            continue;
        }
        const bool is_unknown = outcome.code == Code::outcome_unknown;
        const auto given_back = forwarding.refused(
            now, id,
            {.reason = message,
             .for_good = reply.refuses_for_good && !is_unknown,
             .by_any_leader = reply.refuses_for_good && !is_unknown && outcome.code != Code::unavailable});
        if (!given_back) continue;
        answers.error(given_back->write.asker, outcome.code, message);
        settled(given_back->write.bytes);
    }
}

void Node::State::warn_of(Instant now, NodeId from, const wire::Greeting& greeting) {
    if (const auto warning = twins.warning(now, from)) log_warn("node " + config.name + ": " + *warning);
    if (greeting.reads >= machine.level() || !older_release_gate.pass(now)) return;
    log_warn("node " + config.name + ": " + greeting.name + " runs kvbus " + greeting.version +
             ", which cannot follow: the cluster is at level " + std::to_string(machine.level().value) +
             "; install a newer release there");
}

void Node::State::on_greeting(Instant now, NodeId from, const wire::Greeting& greeting) {
    twins.greeted(now, from, greeting);
    warn_of(now, from, greeting);
    if (!twins.runs_twice(now, from)) members.greeted(now, from, greeting);
    connect();
    if (!greeting.reply_wanted) return;
    sometimes(Sometimes::greeting_answered);
    greet(from, false);
}

}  // namespace kvbus::node
