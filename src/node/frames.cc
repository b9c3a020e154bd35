// Decodes and validates the frames of clients and peers, and dispatches their requests and messages.
#include <numeric>
#include <string>
#include <utility>
#include <variant>

#include "base/overloaded.h"
#include "base/sometimes.h"
#include "node/state.h"
#include "wire/addresses/peer_address.h"
#include "wire/members.h"
#include "wire/socket_directory.h"

namespace kvbus::node {
namespace {

bool is_about_the_node(const wire::Request& request) {
    return std::holds_alternative<wire::StatusRequest>(request.body) ||
           std::holds_alternative<wire::MembersRequest>(request.body);
}

// A member of 0.28 asks for this at its start, to learn whether the leader's log still continues its own.
// Memory may have entries that the disk has dropped.
wire::NodeStatus status_for_peer_port(const wire::NodeStatus& whole, const raft::Core& core) {
    wire::NodeStatus status;
    status.role = whole.role;
    for (std::uint64_t end = whole.log_start; status.log_start < end;) {
        const std::uint64_t middle = std::midpoint(status.log_start, end);
        if (core.term_of(Index{middle})) {
            end = middle;
        } else {
            status.log_start = middle + 1;
        }
    }
    return status;
}

// Keeps a message from advancing the commit index. Returns false if it must be dropped, which Raft tolerates.
bool strip_commit(raft::Message& message) {
    if (auto* heartbeat = std::get_if<raft::Heartbeat>(&message.body)) heartbeat->commit = {};
    return !std::holds_alternative<raft::Append>(message.body) &&
           !std::holds_alternative<raft::InstallSnapshot>(message.body);
}

// Returns why the frame is not for this node, or "".
std::string_view validate_header(const wire::PeerHeader& header, const Config& config) {
    if (header.cluster != config.cluster) return "it is from another cluster";
    if (header.group) return "it is for an unknown Raft group";
    if (header.to != config.self) return "it is for another member";
    if (header.from == config.self) return "its sender has this member's id";
    return header.from ? "" : "it names no sender";
}

}  // namespace

void Node::client_frame(Instant now, const Route& route, std::string_view body) {
    State& node = *state_;
    ++node.counters.client_frames_in;
    const auto refuse = [&](std::uint64_t id, wire::RequestType type, const Error& why) {
        sometimes(Sometimes::malformed_client_frame);
        ++node.counters.bad_client_frames;
        node.refuse(now, {.route = route, .id = id, .type = type}, why);
    };
    if (node.config.has_users()) node.note_arrival(now, route);
    State::Caller caller = node.caller_of(route, {});  // A Bearer replaces it for the following requests.
    wire::RequestReader reader(body, node.config.request_bytes_max,
                               wire::limits::txn_parts_with(node.config.txn_operations_max));
    if (reader.done()) return refuse(0, {}, {Code::malformed, "the message has no request in it"});
    Traffic::Frame tickets(node.traffic, now, route);
    bool is_ours = true;  // An Addressee sets it for the following requests.
    for (std::size_t count = 0; !reader.done(); ++count) {
        if (count == wire::limits::requests_per_frame_max)
            return refuse(0, {},
                          {Code::too_large, "more than " + std::to_string(count) +
                                                " requests in one message; the rest was dropped"});
        const std::size_t bytes_left = reader.bytes_left();
        auto decoded = reader.next();
        if (const auto* bad = std::get_if<wire::BadRequest>(&decoded)) {
            if (bad->type == wire::RequestType::bearer) caller = {bad->error};  // Drops the previous user.
            refuse(bad->id.value_or(0), bad->type.value_or(wire::unknown_type), bad->error);
            continue;
        }
        auto& request = std::get<wire::Request>(decoded);
        Requester requester{.route = route, .id = request.id, .type = type_of(request)};
        if (caller.by) requester.by = *caller.by;
        requester.is_anonymous = caller.is_anonymous;
        requester.connection = caller.connection;
        if (!caller.gateways_client.empty()) {
            requester.gateways_client = caller.gateways_client;
            requester.certificate = caller.certificate;
            requester.port = caller.port;
        }
        const auto* addressee = std::get_if<wire::Addressee>(&request.body);
        const auto* bearer = std::get_if<wire::Bearer>(&request.body);
        if (bearer != nullptr && !reader.done()) {
            caller = node.caller_of(route, *bearer);
            const bool has_user =
                !bearer->token.empty() || (bearer->is_by_certificate && !caller.is_anonymous);
            if (route.is_in_process && caller.by && has_user)
                node.clients.note_user(bearer->connection, *caller.by);
        } else if (addressee != nullptr && !reader.done()) {
            is_ours = addressee->cluster == node.config.cluster;
            const Index known = addressee->members_as_of;
            if (caller.by && is_ours && !route.single && known && known < node.membership.as_of())
                node.membership.serve({.route = route, .id = request.id, .type = wire::RequestType::members});
        } else if (const auto* cancel = std::get_if<wire::CancelRequest>(&request.body);
                   cancel && !route.single) {
            node.writes.cancel(route, cancel->request);
        } else if (route.single && !reader.done()) {
            return refuse(
                requester.id, requester.type,
                {Code::malformed, "a REQ socket sends one request per message; several go through a DEALER"});
        } else if (!caller.by) {
            node.answers.error(requester, caller.by.error());
        } else if (is_ours || is_about_the_node(request)) {
            const auto encoded = body.substr(body.size() - bytes_left, bytes_left - reader.bytes_left());
            requester.ticket = tickets.add(request, requester.type, requester.by, encoded.size());
            node.clients.note_request(now, requester, request, encoded.size());
            node.take(now, std::move(requester), request, encoded);
        } else {
            node.refuse(
                now, requester,
                {Code::wrong_cluster,
                 "the request is for another cluster than the one that member " + node.config.name +
                     " belongs to: that may have been restored from a backup, or come to this address later; "
                     "start the client anew if you mean this one"});
        }
    }
}

void Node::State::take(Instant now, Requester&& requester, wire::Request& request, std::string_view encoded) {
    const Duration timeout = std::chrono::milliseconds{request.timeout_ms};
    const Instant deadline = config.deadline(now, request.timeout_ms > 0 ? timeout : config.request_timeout);
    if (bootstrap.must_defer(request)) return bootstrap.defer(now, std::move(requester), deadline, encoded);
    serve(now, std::move(requester), deadline, request);
}

void Node::State::serve(Instant now, Requester&& requester, Instant deadline, wire::Request& request) {
    if (const Result<void> allowed = check_at_intake(requester, request); !allowed)
        return answers.error(requester, allowed.error());
    if (!alarms.is_trusted() && !is_about_the_node(request))
        return answers.error(requester, Code::unavailable, alarms.why_untrusted());
    if (const auto refusal = health.refusal_alone(now);
        refusal && requester.type != wire::RequestType::status)
        return answers.error(requester, *refusal);
    if (replica.core.membership().voters.empty() && !is_about_the_node(request))
        return answers.error(requester, Code::unavailable, "this member is in no cluster yet; ask another");

    const Overloaded dispatch{
        [&](machine::Command& command) {
            if (const Result<void> allowed = requester.by ? sign(requester, command) : Result<void>{};
                !allowed)
                return answers.error(requester, allowed.error());
            writes.serve(now, std::move(requester), deadline, command);
        },
        [&](wire::RangeRequest& range) { reads.serve_read(std::move(requester), deadline, range); },
        [&](wire::LeaseStatusRequest& lease) { reads.serve_read(std::move(requester), deadline, lease); },
        [&](wire::LeasesRequest& leases) { reads.serve_read(std::move(requester), deadline, leases); },
        [&](wire::AuthRequest& auth) { reads.serve_read(std::move(requester), deadline, auth); },
        [&](wire::LoginRequest& login) { reads.serve_read(std::move(requester), deadline, login); },
        [&](wire::WatchRequest& watch) { reads.serve_watch(std::move(requester), deadline, watch); },
        [&](wire::HoldWatchesRequest& hold) { reads.serve_hold(now, requester, hold); },
        [&](wire::SnapshotRequest& snapshot) {
            if (config.has_users()) audit.answered(requester, "snapshot save");
            reads.serve_snapshot(std::move(requester), deadline, snapshot);
        },
        [&](wire::SnapshotChunkRequest& wanted) { snapshots.serve_chunk(now, requester, wanted); },
        [&](wire::DatabaseRequest& database) {
            if (!snapshots.opens_database(database))
                return snapshots.serve_database(now, requester, database);
            if (config.has_users()) audit.answered(requester, "snapshot save");
            reads.serve_read(std::move(requester), deadline, database);
        },
        [&](wire::LogRequest& log) {
            // An uploader begins with a request that names no entry.
            if (config.has_users() && !log.after.index) audit.answered(requester, "offsite copy");
            reads.serve_read(std::move(requester), deadline, log);
        },
        [&](wire::OffsiteReport& report) {
            if (const Result<void> noted = offsite_copies.note(now, report); !noted)
                return answers.error(requester, noted.error());
            answers.reply(requester, wire::append_status_reply, status(now));
        },
        [&](MemberChange& change) {
            // check_joiner() has restricted what a joiner may change.
            if (requester.route.key() == wire::joiner_socket) requester.by = machine::local_root;
            if (!follows_etcd(config.form) || replica.machine.level() < machine::level_peer_urls) {
                change.peer_url = wire::primary_url_in(change.peer_url);
                if (const auto problem = wire::check_member_change(change))
                    return answers.error(requester, *problem);
            }
            const bool has_rules = follows_etcd(config.form) || requester.route.is_in_process;
            member_changes.serve(requester, deadline, change,
                                 has_rules ? config.member_rules : wire::MemberRules{});
        },
        [&](wire::MembersRequest& members) {
            membership.serve(requester);
            if (members.subscribes) membership.subscribe(requester.route);
        },
        [&](wire::StatusRequest&) {
            wire::NodeStatus own = status(now);
            if (!may_see_hash(requester)) own.state_hash = own.records_hash = 0;
            if (check_rule(requester, wire::access_rule_of(wire::RequestType::connections)))
                clients.add_load_shares(now, own);
            if (requester.route.key() == wire::joiner_socket) own = status_for_peer_port(own, replica.core);
            answers.reply(requester, wire::append_status_reply, own);
        },
        [&](wire::ConnectionsRequest& connections) { clients.serve(now, requester, connections); },
        [&](wire::SettingsRequest&) {
            answers.reply(requester, wire::append_settings_reply, SettingList{.settings = config.settings});
        },
        [&](wire::TimelineRequest& times) {
            if (times.from || times.age.count() != 0)
                return disk_history.serve(now, requester, times, reads.has_caught_up());
            const wire::Timeline timeline = revision_times.timeline(now);
            answers.large_reply(requester, timeline.spans.size() * sizeof(wire::RevisionSpan),
                                wire::append_timeline_reply, timeline);
        },
        [&](wire::DiskHistoryRequest& changes) { disk_history.serve(requester, changes); },
        [&](wire::EraseDiskHistoryRequest& erase) {
            if (config.has_users()) audit.answered(requester, "disk-history erase");
            disk_history.serve(requester, erase);
        },
        [&](wire::DefragmentRequest&) { memory.serve_defragment(std::move(requester), deadline); },
        [&](wire::UsageRequest& usage) { reads.serve_read(std::move(requester), deadline, usage); },
        [&](wire::CancelRequest&) {
            refuse(now, requester, {Code::malformed, "a REQ socket cannot cancel a request"});
        },
        [&](wire::Bearer&) {
            refuse(now, requester, {Code::malformed, "no request follows the bearer"});
        },
        [&](wire::Addressee&) {
            refuse(now, requester, {Code::malformed, "no request follows the addressee"});
        }};
    std::visit(dispatch, request.body);
}

void Node::State::refuse(Instant now, const Requester& requester, const Error& why) {
    client_refusals.add(now, why.message);
    answers.error(requester, why);
}

void Node::surplus_client_frame(const Route& route, std::string_view body) {
    auto& node = *state_;
    ++node.counters.client_frames_in;
    wire::RequestReader reader(body, wire::limits::request_bytes_max,
                               wire::limits::txn_parts_with(node.config.txn_operations_max));
    for (std::size_t count = 0; !reader.done() && count < wire::limits::requests_per_frame_max; ++count) {
        const auto decoded = reader.next();
        const auto* request = std::get_if<wire::Request>(&decoded);
        if (const auto* cancel = request ? std::get_if<wire::CancelRequest>(&request->body) : nullptr) {
            node.writes.cancel(route, cancel->request);
            continue;
        }
        if (request == nullptr || std::holds_alternative<wire::Addressee>(request->body) ||
            std::holds_alternative<wire::Bearer>(request->body))
            continue;
        node.answers.error({.route = route, .id = request->id, .type = type_of(*request)}, Code::overloaded,
                           "the member gets more requests than it has time for; try again later");
    }
}

void Node::peer_frame(Instant now, std::string_view bytes, std::string_view key) {
    State& node = *state_;
    ++node.counters.peer_frames_in;
    auto frame = wire::decode_peer_frame(bytes);
    std::string_view problem =
        frame.ok() ? validate_header(frame->header, node.config) : frame.error().message;
    if (problem.empty() && node.config.keys) problem = node.flaw_of_key(frame->header.from, key);
    const bool is_from_witness = problem.empty() && node.membership.members().is_witness(frame->header.from);
    if (is_from_witness && !may_come_from_witness(frame->body)) problem = "a witness may not send it";
    if (is_from_witness) node.lost_entries.observe_witness(*frame);
    if (problem.empty()) problem = node.check_founding(now, *frame);
    const auto* greeting = frame.ok() ? std::get_if<wire::Greeting>(&frame->body) : nullptr;
    if (frame.ok() && problem.empty()) {
        if (greeting != nullptr && node.config.keys) node.gate.on_greeting(key, *greeting);
        if (wire::LinkStatus* link = node.peers.link_to(frame->header.from))
            link->received_bytes += bytes.size();
        if (!is_from_witness) node.lost_entries.observe(*frame);
        // Only the greetings of a witness name its history, so its other frames prove nothing about that.
        if (!is_from_witness || greeting != nullptr) node.health.on_same_history(frame->header.from);
        return node.deliver(now, frame->header.from, frame->body);
    }

    sometimes(Sometimes::bad_peer_frame);
    ++node.counters.bad_peer_frames;
    node.peer_refusals.add(now, problem);
    if (greeting != nullptr && frame->header.cluster != node.config.cluster)
        node.health.on_foreign_greeting(now, frame->header.from, *greeting);
}

// Returns why the frame is dropped, or nothing.
std::string_view Node::State::check_founding(Instant now, const wire::PeerFrame& frame) {
    const FoundingGuard::Verdict verdict = founding.judge(now, frame);
    if (verdict == FoundingGuard::Verdict::accept) return {};
    if (verdict == FoundingGuard::Verdict::foreign) health.on_other_founding(now, frame);
    return "its sender's log lacks an epoch of this member's log";
}

void Node::State::deliver(Instant now, NodeId from, wire::PeerBody& body) {
    health.heard(now, from);
    if (membership.dismiss(now, from, body)) return;
    const Overloaded dispatch{
        [&](raft::Message& message) {
            if (snapshots.has_dropped_state() && !strip_commit(message)) return;
            if (!newcomer.passes_over(now, from, message, replica.core.membership()) &&
                !lost_entries.must_ignore(message))
                replica.core.step(now, from, message);
        },
        [&](wire::Greeting& greeting) {
            membership.on_greeting(now, from, greeting);
            writes.on_greeting(now, from, greeting);
            witnesses.on_greeting(from, greeting);
            if (!greeting.reply_wanted)
                replica.core.set_round_trip(membership.members().round_trip_of_election());
        },
        [&](wire::Dismissal&) { membership.on_dismissal(); },
        [&](wire::ForwardedChange& change) { member_changes.on_forwarded_change(now, from, change); },
        [&](wire::ChangeReply& reply) { member_changes.on_change_reply(now, reply); },
        [&](wire::Forward& forward) { writes.on_forward(now, from, forward); },
        [&](wire::ForwardReply& reply) { writes.on_forward_reply(now, reply); },
        [&](wire::ClockNotice& notice) { writes.on_clock_notice(notice); },
        [&](wire::LeaseTimeRequest& request) { lease_times.on_request(now, from, request); },
        [&](wire::LeaseTimeReply& reply) { reads.on_lease_time(reply); },
        [&](wire::ChunkRequest& chunk) { snapshots.on_chunk_request(now, from, chunk, alarms.is_trusted()); },
        [&](wire::ChunkReply& reply) { snapshots.on_chunk_reply(now, reply); },
        [&](wire::HistoryRequest& request) { disk_history.on_request(from, request); },
        [&](wire::HistoryPiece& piece) { disk_history.on_piece(now, from, std::move(piece)); },
        [&](wire::StateCheck& check) {
            if (!snapshots.has_dropped_state()) health.verifier().checked(from, check);
        },
        [&](wire::StateReport& report) { health.verifier().reported(now, from, report); }};
    std::visit(dispatch, body);
}

void Node::count_bad_client_frame() {
    ++state_->counters.bad_client_frames;
}

void Node::count_bad_peer_frame() {
    ++state_->counters.bad_peer_frames;
}

}  // namespace kvbus::node
