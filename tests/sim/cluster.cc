#include "sim/cluster.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "base/hash.h"
#include "sim/members.h"
#include "wire/client_frames.h"
#include "wire/peer_frames.h"

namespace kvbus::sim {
namespace {

constexpr std::string_view nobody = "nobody";  // the address of who does not wait for answers

}  // namespace

Cluster::Cluster(const Plan& plan)
    : plan_(plan),
      garbage_(stream(plan_.seed, Use::garbage)),
      network_(plan_),
      images_(nodes_of(plan_)),
      checker_(images_, plan_, agenda_),
      ledger_(plan_.keys, plan_.clock_drift_ppm_max) {
    add_replicas();
    add_clients();
    add_watchers();
}

void Cluster::add_replicas() {
    for (const Member& member : members_of(plan_)) {
        replicas_.push_back(std::make_unique<Replica>(
            member.id,
            Replica::Environment{
                .plan = plan_,
                .agenda = agenda_,
                .checker = checker_,
                .members = members_of(plan_),
                .send = [this](NodeId from, NodeId to, std::string frame,
                               node::Lane lane) { carry(from, to, std::move(frame), lane); },
                .reply = [this](NodeId from, std::string_view address,
                                std::string frame) { reply(from, address, std::move(frame)); },
                .process_died = [this](NodeId node, Duration down) { crash(node, down); }},
            images_[member.id.value - 1]));
    }
}

void Cluster::add_clients() {
    std::vector<Replica*> replicas;
    for (const auto& replica : replicas_)
        replicas.push_back(replica.get());
    const std::uint64_t count = plan_.clients + plan_.raw_clients + 1;
    for (std::uint64_t number = 1; number <= count; ++number) {
        const bool raw = number > plan_.clients && number < count;
        clients_.push_back(std::make_unique<SimulatedClient>(number,
                                                             raw ? ClientKind::raw : ClientKind::library,
                                                             plan_, agenda_, network_, replicas, ledger_));
    }
    if (plan_.clients == 0) return;
    for (std::uint64_t number = 1; number <= plan_.candidates; ++number)
        clients_[number % plan_.clients]->add_candidate(number);
}

void Cluster::add_watchers() {
    std::vector<Replica*> replicas;
    for (const auto& replica : replicas_)
        replicas.push_back(replica.get());
    for (std::uint64_t number = 1; number <= plan_.watchers; ++number)
        watchers_.push_back(std::make_unique<SimulatedWatcher>(clients_.size() + number, plan_, agenda_,
                                                               network_, replicas, checker_.committed()));
}

ClientConnections& Cluster::connections_of(std::uint64_t client) {
    const std::uint64_t index = client - 1;
    return index < clients_.size() ? clients_[index]->connections()
                                   : watchers_.at(index - clients_.size())->connections();
}

void Cluster::start() {
    for (const auto& replica : replicas_)
        replica->start();
    for (std::size_t i = 0; i + 1 < clients_.size(); ++i)
        clients_[i]->start();
    for (const auto& watcher : watchers_)
        watcher->start();
}

void Cluster::run_until(Instant end) {
    while (agenda_.run_next(end)) {
    }
}

void Cluster::note(Noted what, std::uint64_t who, std::string_view bytes) {
    for (const std::uint64_t word :
         {static_cast<std::uint64_t>(what), who,
          static_cast<std::uint64_t>(agenda_.now().time_since_epoch().count()), hash_bytes(bytes)}) {
        trace_ = (trace_ ^ word) * 0x9e3779b97f4a7c15;
        trace_ ^= trace_ >> 32;
    }
}

namespace {

bool carries_chunk(std::string_view frame) {
    const auto decoded = wire::decode_peer_frame(frame);
    return decoded.ok() && std::holds_alternative<wire::ChunkReply>(decoded->body);
}

}  // namespace

void Cluster::carry(NodeId from, NodeId to, std::string frame, node::Lane lane) {
    note(Noted::sent, from.value * 8 + to.value, frame);
    if (lane == node::Lane::bulk && on_chunk_ && carries_chunk(frame)) on_chunk_(from, to);
    if (on_frame_) on_frame_(from, to, frame);
    const std::optional<Verb> trap = traps_.spring(from, to, frame);
    const PeerMessage message{.from = from, .to = to, .frame = frame, .is_held = trap == Verb::hold};
    deliver(message, lane, trap == Verb::hold || trap == Verb::lose);
    if (trap == Verb::repeat) deliver(message, lane);
    if (trap == Verb::hold) traps_.keep({messages_, from, to, frame, lane});
    if (garbage_.below(1'000'000) < plan_.garbage) add_garbage(to, frame);
}

void Cluster::deliver(PeerMessage message, node::Lane lane, bool is_trapped) {
    message.number = ++messages_;
    if (!is_trapped)
        message.arrivals = network_.send(agenda_.now(), message.from, message.to, lane, message.frame.size());
    // The other side's process has taken this frame, so no late copy can reach the next one at that address.
    const bool is_taken = is_tapped() && !replica(message.to).is_up();
    for (const Instant arrival : message.arrivals) {
        agenda_.at(arrival, [this, is_taken, to = message.to, number = message.number,
                             frame = std::string{message.frame}] {
            if (!is_taken && !traps_.is_dropped(number) && agenda_.now() >= all_cut_until_)
                replica(to).peer_frame(frame);
        });
    }
    if (Onlooker* onlooker = agenda_.onlooker()) onlooker->sent(message);
}

void Cluster::release(const Links& links) {
    for (const Traps::Held& held : traps_.release(links))
        deliver({.from = held.from, .to = held.to, .frame = held.frame, .resumes = held.number}, held.lane);
}

// What is torn or was never a message changes nothing.
void Cluster::add_garbage(NodeId to, std::string_view frame) {
    constexpr char never_used_by_msgpack = '\xc1';
    replica(to).peer_frame(std::string{frame.substr(0, garbage_.below(frame.size()))});
    const std::uint64_t client = 1 + garbage_.below(clients_.size());
    clients_[client - 1]->connections().send(to, std::string(1 + garbage_.below(20), never_used_by_msgpack));
}

void Cluster::ask(NodeId node, const MemberChange& change) {
    constexpr auto timeout_ms = static_cast<std::uint32_t>(to_milliseconds(ask_timeout));
    std::string frame;
    wire::append_request(frame, {.id = ++asked_, .timeout_ms = timeout_ms, .body = change});
    if (Onlooker* onlooker = agenda_.onlooker()) onlooker->asked(node, change);
    replica(node).client_frame(std::string{nobody}, false, std::move(frame));
}

void Cluster::ask(NodeId node, const machine::Command& command) {
    std::string frame;
    wire::append_request(frame, {.id = ++asked_, .body = command});
    replica(node).client_frame(std::string{nobody}, false, std::move(frame));
}

void Cluster::reply(NodeId from, std::string_view address, std::string frame) {
    note(Noted::replied, from.value, frame);
    if (address == nobody) return;
    if (address == users_address) return on_users_reply_(std::move(frame));
    if (address.starts_with(pipe_prefix)) return on_pipe_reply_(from, address, std::move(frame));
    const ClientConnections::Address parsed = ClientConnections::parse(address);
    connections_of(parsed.client).answered(from, parsed.connection, std::move(frame));
}

// A leader notices an outage after four heartbeat intervals; the fifth is for its last turn and for drift.
void Cluster::pause_all(Instant until) {
    bool is_outage = true;
    for (const auto& each : replicas_) {
        each->pause(until);
        if (each->has_joined() && !each->is_up()) is_outage = false;  // it may start meanwhile
    }
    if (is_outage)
        ledger_.begin_outage(agenda_.now() + std::chrono::microseconds{5 * plan_.heartbeat_us}, until);
}

// A paused node hears what has waited for it. A single voter is a quorum, and so is a witness's only holder.
void Cluster::cut_all(Instant until) {
    all_cut_until_ = std::max(all_cut_until_, until);
    const auto may_serve = [](const std::unique_ptr<Replica>& replica) {
        return replica->is_paused() ||
               (replica->is_up() && replica->node()->core().holders() == std::vector{replica->id()});
    };
    if (plan_.nodes > 1 && !changes_members(plan_) && std::ranges::none_of(replicas_, may_serve))
        ledger_.begin_outage(agenda_.now() + std::chrono::microseconds{5 * plan_.heartbeat_us}, until);
}

void Cluster::crash(NodeId node, Duration down) {
    if (!replica(node).is_up()) return;
    note(Noted::died, node.value);
    if (!mended_) ++crashes_;
    ledger_.end_outage(agenda_.now());
    replica(node).kill();
    for (std::uint64_t client = 1; client <= clients_.size() + watchers_.size(); ++client)
        connections_of(client).node_died(node);
    for (const auto& other : replicas_) {
        if (plan_.deaths_heard == 0 || other->id() == node) continue;
        if (network_.is_cut(agenda_.now(), node, other->id())) continue;
        agenda_.after(network_.client_delay(), [&other = *other, node] { other.peer_lost(node); });
    }
    agenda_.after(down, [this, node] {
        if (!mended_) replica(node).start();
    });
}

void Cluster::mend() {
    ledger_.end_outage(agenda_.now());
    if (Onlooker* onlooker = agenda_.onlooker()) onlooker->mended();
    mended_ = true;
    all_cut_until_ = {};
    network_.heal();
    traps_.clear();
    for (const auto& client : clients_)
        client->stop();
}

NodeId Cluster::leader() const {
    NodeId leader;
    Term term;
    for (const auto& replica : replicas_) {
        if (!replica->is_up()) continue;
        const raft::Role role = replica->node()->core().role();
        if (role.kind != raft::RoleKind::leader || role.term < term) continue;
        leader = replica->id();
        term = role.term;
    }
    return leader;
}

}  // namespace kvbus::sim
