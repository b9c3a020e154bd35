#include "system/harness/cluster.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <signal.h>

#include "base/check.h"
#include "machine/level.h"

namespace kvbus::harness {
namespace {

std::string join(const std::vector<std::string>& parts) {
    std::string text;
    for (const auto& part : parts)
        text += (text.empty() ? "" : ",") + part;
    return text;
}

std::string program_path(const char* variable, const char* built) {
    const char* const other = std::getenv(variable);
    return other != nullptr ? other : built;
}

}  // namespace

std::string kvd_path() {
    return program_path("KVBUS_TEST_KVD", KVBUS_TEST_KVD);
}
std::string kvctl_path() {
    return program_path("KVBUS_TEST_KVCTL", KVBUS_TEST_KVCTL);
}

Cluster::Cluster(const TestDir& dir, ClusterOptions options) : dir_(dir), options_(std::move(options)) {
    auto port = [next = options_.first_port]() mutable { return next == 0 ? Port() : Port(next++); };
    for (int i = 0; i < options_.nodes + options_.joiners; ++i)
        nodes_.push_back({.client = port(), .peer = port(), .data_dir = dir_ / name(i)});
    // It asks each node by name, however many there are.
    observer_ = std::make_unique<Client>(ClientOptions{
        .endpoints = {client_url(0)}, .timeout = std::chrono::milliseconds{500}, .stay_on_endpoints = true});
}

Cluster::~Cluster() {
    for (int node = 0; node < size(); ++node) {
        if (const std::string ending = unexpected_ending(node); !ending.empty()) dir_.record_failure(ending);
    }
}

bool Cluster::was_removed(int node, const Ending& ending) const {
    constexpr int exit_configuration = 3;
    return ending.status == exit_configuration &&
           read_file(log(node)).find("was removed from its cluster") != std::string::npos;
}

std::string Cluster::unexpected_ending(int node) {
    if (!was_started(node) || runs(node)) return "";
    const Ending ending = *at(node).process->ending();
    return was_removed(node, ending) ? "" : name(node) + " unexpectedly " + describe(ending);
}

void Cluster::require_no_unexpected_ending(int node) {
    if (const std::string ending = unexpected_ending(node); !ending.empty()) throw Failure(ending);
}

std::string Cluster::advertised(const Port& port) const {
    return options_.host.empty() ? port.url()
                                 : "tcp://" + options_.host + ":" + std::to_string(port.number());
}

CommandLine Cluster::command(int node) const {
    std::vector<std::string> founders;
    for (int i = 0; i < options_.nodes; ++i)
        founders.push_back(name(i) + "=" + advertised(at(i).peer));
    const bool is_founder = node < options_.nodes;
    CommandLine command{
        {at(node).program, "--name", name(node), "--data-dir", data_dir(node).string(), "--listen-client",
         client_url(node), "--listen-peer", peer_url(node), "--advertise-client", advertised(at(node).client),
         "--advertise-peer", advertised(at(node).peer)},
        options_.environment};
    const std::string members_flag = is_founder ? members_flag_ : "--join";
    if (!members_flag.empty())
        command.arguments.insert(command.arguments.end(),
                                 {members_flag, is_founder ? join(founders) : at(node).joins});
    command.arguments.insert(command.arguments.end(), options_.flags.begin(), options_.flags.end());
    const auto& own = at(node).environment;
    command.environment.insert(command.environment.end(), own.begin(), own.end());
    return command;
}

std::vector<std::string> Cluster::endpoints() const {
    std::vector<std::string> urls;
    for (int i = 0; i < size(); ++i)
        urls.push_back(client_url(i));
    return urls;
}

std::string Cluster::endpoint_list() const {
    return join(endpoints());
}

void Cluster::start(int node) {
    KV_CHECK(!runs(node), "the node runs");
    require_no_unexpected_ending(node);
    for (int other = 0; other < size() && at(node).joins.empty(); ++other) {
        if (other != node && runs(other)) at(node).joins = client_url(other);
    }
    at(node).process = std::make_unique<Process>(command(node), log(node));
    at(node).paused = false;
}

void Cluster::start_all() {
    for (int i = 0; i < options_.nodes; ++i)
        start(i);
    for (int i = 0; i < options_.nodes; ++i)
        wait_until_serving(i);
    // A member that is killed before its first entry is durable returns as a newcomer, and withholds its
    // vote.
    for (int i = 0; i < options_.nodes; ++i) {
        wait_for(name(i) + " to store an entry", patience, [&]() -> std::string {
            const auto status = this->status(i);
            if (!status.ok()) return status.error().message;
            return status->durable > 0 ? "" : "its log is empty";
        });
    }
}

std::unique_ptr<Process> Cluster::release(int node) {
    KV_CHECK(at(node).process != nullptr, "the node was never started");
    return std::move(at(node).process);
}

void Cluster::kill(const std::vector<int>& nodes) {
    for (const int node : nodes) {
        require_no_unexpected_ending(node);
        if (runs(node)) at(node).process->signal(SIGKILL);
    }
    for (const int node : nodes)
        release(node)->wait(patience);
}

Ending Cluster::stop(int node) {
    require_no_unexpected_ending(node);
    if (runs(node)) at(node).process->signal(SIGTERM);
    const Ending ending = wait_for_ending(node);
    if (ending != Ending{.status = 0} && !was_removed(node, ending))
        throw Failure(name(node) + " " + describe(ending) + " when it was stopped");
    return ending;
}

Ending Cluster::wait_for_ending(int node) {
    return release(node)->wait(patience);
}

void Cluster::pause(int node) {
    at(node).process->signal(SIGSTOP);
    at(node).paused = true;
}

void Cluster::resume(int node) {
    at(node).process->signal(SIGCONT);
    at(node).paused = false;
}

void Cluster::disable_election_timeout() {
    options_.flags.emplace_back("--election-timeout=100s");
    for (int node = 0; node < options_.nodes; ++node)
        wait_until_connected(node);
    const int leader = wait_for_leader().node;
    for (int i = 1; i <= options_.nodes; ++i) {
        const int node = (leader + i) % options_.nodes;
        (void)stop(node);
        (void)wait_for_leader();
        start(node);
        wait_until_connected(node);
    }
}

bool Cluster::runs(int node) {
    return at(node).process != nullptr && !at(node).process->ending();
}

void Cluster::must_run(int node) {
    if (runs(node)) return;
    const auto& process = at(node).process;
    throw Failure(name(node) +
                  (process == nullptr ? " was not started" : " " + describe(*process->ending())));
}

Result<EndpointStatus> Cluster::status(int node) {
    return observer_->status(client_url(node));
}

void Cluster::wait_until_serving(int node) {
    wait_for(name(node) + " to serve", patience, [&]() -> std::string {
        must_run(node);
        const auto status = this->status(node);
        if (!status.ok()) return status.error().message;
        return status->header.leader ? "" : "it knows no leader";
    });
}

void Cluster::wait_until_connected(int node) {
    Client client({.endpoints = {client_url(node)}, .stay_on_endpoints = true});
    wait_for("a linearizable read at " + name(node), patience, [&]() -> std::string {
        must_run(node);
        const auto read = client.get("any");
        return read.ok() ? "" : read.error().message;
    });
}

Leader Cluster::wait_for_leader() {
    std::optional<Leader> leader;
    wait_for("a leader", patience, [&]() -> std::string {
        leader.reset();
        std::uint64_t newest_term = 0;
        std::string seen;
        for (int i = 0; i < size(); ++i) {
            if (!answers(i)) continue;
            const auto status = this->status(i);
            seen += name(i) + ": " + (status.ok() ? status->role : status.error().message) + "; ";
            if (!status.ok()) continue;
            const auto term = status->header.term;
            if (term > newest_term) leader.reset();  // a leader of an older term is none
            if (term >= newest_term && status->role == "leader") leader = {i, term};
            newest_term = std::max(newest_term, term);
        }
        return leader ? "" : seen;
    });
    return *leader;
}

void Cluster::wait_until_caught_up(int node) {
    std::uint64_t commit = 0;
    for (int i = 0; i < size(); ++i) {
        if (!answers(i)) continue;
        if (const auto status = this->status(i); status.ok()) commit = std::max(commit, status->commit);
    }
    wait_for(name(node) + " to apply index " + std::to_string(commit), patience, [&]() -> std::string {
        must_run(node);
        const auto status = this->status(node);
        if (!status.ok()) return status.error().message;
        return status->applied >= commit ? "" : "it has applied " + std::to_string(status->applied);
    });
}

void Cluster::wait_until_voting(int node, const std::function<void()>& meanwhile) {
    Client client({.endpoints = endpoints()});
    wait_for(name(node) + " to vote", 4 * patience, [&]() -> std::string {
        must_run(node);
        meanwhile();
        const auto list = client.members();
        if (!list.ok()) return list.error().message;
        for (const Member& member : list->members)
            if (member.name == name(node)) return member.learner ? "it is a learner" : "";
        return "it is no member";
    });
}

void Cluster::wait_for_newest_level(int node) {
    wait_for(name(node) + " to reach the newest level", patience, [&]() -> std::string {
        must_run(node);
        const auto now = status(node);
        if (!now.ok()) return now.error().message;
        return now->level == machine::level_newest.value ? "" : "it is at " + std::to_string(now->level);
    });
}

void Cluster::wait_for_upgraded_directory(int node) {
    wait_for(name(node) + " to upgrade its directory", patience, [&]() -> std::string {
        must_run(node);
        const auto now = status(node);
        if (!now.ok()) return now.error().message;
        if (now->reads_level < machine::level_wal_only.value) return "";  // an older release has no upgrade
        for (const auto& file : std::filesystem::directory_iterator(data_dir(node)))
            if (file.path().extension() == ".log") return "it still has " + file.path().native();
        return std::filesystem::exists(data_dir(node) / "RESERVE.4") ? "its reserve has not shrunk" : "";
    });
}

void Cluster::wait_for_agreement() {
    wait_for("all nodes to agree", patience, [&]() -> std::string {
        std::string seen;
        std::optional<EndpointStatus> first;
        bool same_index = true;
        for (int i = 0; i < size(); ++i) {
            if (!runs(i)) continue;
            auto status = this->status(i);
            if (!status.ok()) return name(i) + ": " + status.error().message;
            seen += name(i) + " has applied " + std::to_string(status->applied) + "; ";
            if (!first) first = *status;
            same_index = same_index && status->applied == first->applied && status->commit == first->commit;
            if (status->applied == first->applied && status->state_hash != first->state_hash)
                throw Failure("the nodes differ at index " + std::to_string(status->applied));
        }
        return same_index ? "" : seen;
    });
}

}  // namespace kvbus::harness
