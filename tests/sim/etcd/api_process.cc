#include "sim/etcd/api_process.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "sim/members.h"

namespace kvbus::sim {
namespace {

constexpr std::uint64_t ample_memory = 1 << 30;
constexpr std::uint64_t small_memory = 16 << 20;

etcd::Options api_options(const Plan& plan, NodeId node) {
    etcd::Options options;
    options.endpoints = {members_of(plan).at(node.value - 1).client_url};
    options.is_in_process = true;
    options.threads = 2;
    options.progress_interval = std::chrono::milliseconds{500};
    options.election_timeout = std::chrono::microseconds{plan.election_us};
    options.streams_max = 2;  // This makes JSON calls queue.
    return options;
}

}  // namespace

ApiProcess::ApiProcess(EtcdClients& clients, Replica& replica)
    : clients_(clients),
      replica_(replica),
      options_(api_options(clients.cluster.plan(), replica.id())),
      shared_(options_, ample_memory) {
    const etcd::NodeLink link{.as_gateway = [this](const std::string& /*url*/) { return dial(); }};
    for (std::uint32_t thread = 0; thread < options_.threads; ++thread) {
        etcd::Gateway& gateway = gateways_.emplace_back(
            shared_, link, [&replica] { return replica.clock(); }, clients.random.next() | 1);
        connections_.emplace_back(new EtcdConnection{gateway, highest_revision_});
    }
}

std::shared_ptr<FramePipe> ApiProcess::dial() {
    auto pipe = std::make_shared<FramePipe>();
    pipe->accept();
    pipes_.emplace(std::string(Cluster::pipe_prefix) + std::to_string(pipes_.size()), pipe);
    return pipe;
}

void ApiProcess::deliver(std::string_view address, std::string frame) {
    pipes_.find(address)->second->replies.push(std::move(frame));
    wake();
}

void ApiProcess::start_calls(MakeCall make, int count) {
    EtcdConnection& connection = *connections_[clients_.random.below(connections_.size())];
    if (!connection.gateway.cluster.header().revision) return;
    for (; count > 0; --count)
        calls_.push_back(make(clients_, connection));
    wake();
}

void ApiProcess::wake() {
    plan_turn(clients_.cluster.agenda().now());
}

void ApiProcess::plan_turn(Instant due) {
    due += std::chrono::microseconds{clients_.random.between(50, 1000)};
    if (due >= next_turn_) return;
    next_turn_ = due;
    clients_.cluster.agenda().at(due, [weak = weak_from_this(), due] {
        const auto process = weak.lock();
        if (process && process->is_alive() && process->next_turn_ == due) process->turn();
    });
}

// The order is that of etcd::ApiLoop. No other thread posts, so no descriptor needs to be polled.
void ApiProcess::turn() {
    next_turn_ = never;
    if (replica_.is_paused())
        return plan_turn(clients_.cluster.agenda().now() + std::chrono::milliseconds{10});
    const Instant now = replica_.clock();
    for (etcd::Gateway& gateway : gateways_) {
        PollSet unused;
        gateway.poll_for(unused);
        gateway.receive(now, {});
    }
    note_leader();
    const node::WriteCredit credit = replica_.node()->write_credit(now);
    shared_.set_write_credit(credit.window, credit.memory);
    if (now >= next_tick_) tick(now);
    for (const auto& call : calls_)
        call->transfer();
    for (etcd::Gateway& gateway : gateways_)
        gateway.send(now);
    for (const auto& call : calls_)
        call->check_replies();
    std::erase_if(calls_, [](const auto& call) { return call->has_ended(); });
    for (const auto& [address, pipe] : pipes_)
        while (auto frame = pipe->requests.pop())
            replica_.client_frame(address, false, std::move(*frame));
    Instant due = std::ranges::any_of(calls_, &ClientCall::has_input) ? now : next_tick_;
    for (const etcd::Gateway& gateway : gateways_)
        due = std::min(due, gateway.deadline());
    plan_turn(replica_.when(std::max(due, now)));
}

void ApiProcess::note_leader() {
    const auto state =
        replica_.node()->core().role().leader ? etcd::LeaderState::known : etcd::LeaderState::in_election;
    if (std::exchange(leader_, state) == state) return;
    for (etcd::Gateway& gateway : gateways_)
        gateway.cluster.note(state);
}

void ApiProcess::tick(Instant now) {
    next_tick_ = now + etcd::tick_interval;
    for (etcd::Gateway& gateway : gateways_)
        gateway.tick(now);
    for (const auto& call : calls_)
        call->check_deadline();
}

void ApiProcess::draw_pressure() {
    Random& random = clients_.random;
    end_pressure();
    if (random.chance(0.3)) other_calls_.set(etcd::admission::node_calls_max - random.between(2, 6));
    if (random.chance(0.6)) return;
    shared_.set_memory(small_memory);
    for (const auto& connection : connections_)
        connection->backlog.set(random.below(shared_.unsent_bytes.capacity()));
}

void ApiProcess::end_pressure() {
    shared_.set_memory(ample_memory);
    other_calls_.set(0);
    for (const auto& connection : connections_)
        connection->backlog.set(0);
}

void ApiProcess::shut_down() {
    for (etcd::Gateway& gateway : gateways_) {
        gateway.receive(replica_.clock(), {});
        gateway.end_long_lived_calls();
    }
    wake();
}

std::string ApiProcess::leak() const {
    using etcd::admission::Kind;
    const auto is_in_use = [](const etcd::admission::Lane& lane) {
        return lane.used().calls + lane.used().cost + lane.waiting() > 0;
    };
    if (!calls_.empty()) return "an open call";
    for (const auto& connection : connections_) {
        etcd::Gateway& gateway = connection->gateway;
        const etcd::admission::Account& account = connection->origin->account;
        for (const Kind kind : {Kind::write, Kind::read, Kind::stream})
            if (is_in_use(gateway.admission.lane(kind))) return "a lane to the node";
        if (is_in_use(gateway.admission.json_calls())) return "the lane of JSON calls";
        if (is_in_use(gateway.admission.uploads())) return "the lane of uploads";
        if (is_in_use(account.large_reads)) return "a lane of large reads";
        for (const auto* own : {&account.writes, &account.others}) {
            if (is_in_use(own->uploads) || is_in_use(own->reads)) return "a lane of a connection";
            if (own->backlog.open + own->backlog.waiting + own->backlog.queued > 0) return "a backlog";
        }
        if (!gateway.calls.empty()) return "a Call";
        if (!gateway.feeds.open.empty()) return "a feed";
    }
    if (shared_.watches.used() > 0 || shared_.watch_key_bytes.used() > 0) return "a watch";
    for (const etcd::Quota* quota : {&shared_.quotas.request_bytes, &shared_.quotas.waiting_bytes,
                                     &shared_.quotas.waiting_calls, &shared_.json_calls})
        if (quota->used() > 0) return "a quota";
    for (const etcd::Method& method : etcd::all_methods()) {
        const etcd::MethodStats& calls = shared_.meter.of(method);
        if (calls.started != std::accumulate(calls.handled.begin(), calls.handled.end(), std::uint64_t{0}))
            return "a call of " + std::string(method.name()) + " that did not end exactly once";
    }
    return {};
}

}  // namespace kvbus::sim
