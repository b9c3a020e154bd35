#include "etcd/server.h"

#include <algorithm>
#include <deque>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <malloc.h>
#include <pthread.h>

#include "base/clock.h"
#include "client/extensions.h"
#include "etcd/ports.h"
#include "etcd/threads/api_loop.h"
#include "net/sockets.h"

namespace kvbus::etcd {
namespace {

// Descriptors reserved for files and for the connections to the nodes. A node in this process keeps 256 from
// its own clients, and kvctl must still get in.
constexpr int descriptors_kept = 128, descriptors_kept_with_node = 288;
constexpr Duration compaction_interval = std::chrono::minutes{5};

Result<Header> greet(Client& client, const std::string& key_file) {
    const Result<MemberList> members = client.members();
    if (!members) return members.error();
    if (key_file.empty()) return members->header;
    // Without a leader the node's local state must suffice, or not even serializable reads could be served.
    const auto auth = client::auth(client, wire::AuthRequest{.serializable = !members->header.leader});
    if (!auth) return auth.error();
    if (!client::is_of_root(*auth)) return auth->header;
    return Error{
        Code::invalid_argument,
        "gateway-key " + key_file + ": " + auth->caller +
            " may do everything, and so could each client that does not log in; make another with 'kvctl "
            "user add kvetcd' and 'kvctl user grant-role kvetcd gateway'"};
}

// The node that has just answered is the one that is known to be up.
std::optional<wire::NodeStatus> first_status(Gateway& gateway) {
    const Result<MemberList> list = gateway.client.members();
    if (!list) return std::nullopt;
    const auto node = std::ranges::find(list->members, list->header.node, &Member::id);
    const bool is_other =
        node != list->members.end() && !node->client_url.empty() && !gateway.options.reaches_one_node();
    const auto status =
        client::full_status(gateway.client, is_other ? node->client_url : gateway.options.endpoints.front());
    return status ? std::optional(*status) : std::nullopt;
}

void warn_of_missing_roles(Gateway& gateway) {
    if (gateway.options.gateway_key.empty()) return;
    const auto own = client::auth(gateway.client, {.serializable = true});
    if (own && std::ranges::count(own->state.users.at(0).roles, gateway_role) == 0)
        log_warn(
            "gateway-key: certificates name no users, and streams end with their tokens, until you run: "
            "kvctl user grant-role " +
            own->caller + " gateway");
    if (!gateway.root) return;
    const auto root = client::auth(*gateway.root, {.serializable = true});
    if (root && !client::is_of_root(*root))
        log_warn("root-key has no effect: its user " + root->caller + " lacks the role root");
}

// Waits until a node answers, and logs why none does. Errors: closed, once `is_stopping`; invalid_argument,
// if a key file is unusable, or if the gateway's key would make each anonymous client root.
Result<Header> await_cluster(Gateway& gateway, const std::atomic<bool>& is_stopping) {
    for (LogGate gate(std::chrono::seconds{30});;) {
        Result<Header> header = greet(gateway.client, gateway.options.gateway_key);
        if (is_stopping) return Error{Code::closed};
        if (header || header.error().code == Code::invalid_argument) return header;
        if (gate.pass(gateway.now())) log_warn("etcd's API waits for the cluster: " + header.error().message);
        std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
}

void warn_of_open_ports(Gateway& gateway) {
    auto warn = gateway.tasks.on_loop([&gateway](const Result<AuthResult>& auth) {
        const bool is_open = auth && !auth->state.is_enabled && !gateway.is_migrating();
        for (const EtcdUrl& url : gateway.options.listen) {
            if (wire::is_loopback(url.address)) continue;
            if (!url.has_tls)
                log_warn(text_of(url) +
                         " is open to the network without TLS: keys, values and passwords can be read there");
            if (is_open && (!url.has_tls || gateway.options.tls.trusted_ca_file.empty()))
                log_warn("whoever reaches " + text_of(url) +
                         " may do everything: authentication is off, and clients need no certificate");
        }
    });
    if (!gateway.options.has_users()) return warn(Result<AuthResult>(AuthResult{}));
    client::auth_async(gateway.client, {.serializable = true}, warn);
}

// etcd's auto-compaction-mode revision. The next round makes up for a failure.
void compact_old_revisions(Gateway& gateway) {
    const Header known = gateway.cluster.header();
    const std::uint64_t retained = gateway.options.retained_revisions;
    if (known.leader != known.node || known.revision.value <= retained || gateway.is_migrating()) return;
    client::compact_async(*gateway.root, {.revision = Revision{known.revision.value - retained}},
                          [](const auto&) {});
}

class Acceptor final : public Server {
  public:
    Acceptor(const Options& options, Certificates certificates, std::uint64_t memory)
        : options_(options),
          certificates_(std::move(certificates)),
          shared_(options, memory),
          reports_(options.threads) {
        shared_.certificate_expiry.set(expiry_of(certificates_.context, options.tls));
    }

    // Workers wait for calls that the loops drive, and their jobs hold calls of the gateways.
    ~Acceptor() override {
        Acceptor::stop();
        if (thread_.joinable()) thread_.join();
        const auto pools = {&shared_.workers, &shared_.password_workers};
        std::ranges::for_each(pools, &Workers::stop);
        std::ranges::for_each(loops_, &ApiLoop::join);
        std::ranges::for_each(pools, &Workers::drop_jobs);
    }

    void start_threads(const NodeLink& link) {
        for (LoopReport& latest : reports_)
            loops_.emplace_back(shared_, link, [this, &latest](const LoopReport& report) {
                tasks_.post([this, &latest, report] {
                    latest = report;
                    next_tick_ = at_once;
                });
            });
        thread_ = std::thread([this] {
            pthread_setname_np(pthread_self(), "api-accept");
            enter(Phase::ended, serve());
        });
    }

    [[nodiscard]] int fd() const override { return phase_changed_.fd(); }
    [[nodiscard]] Phase take_phase() override {
        phase_changed_.clear();
        return phase_;
    }
    [[nodiscard]] Result<void> result() const override { return result_; }

    [[nodiscard]] SharedState& shared() override { return shared_; }
    void set_memory(std::uint64_t bytes) override { memory_ = bytes; }
    void note(LeaderState state) override {
        for (ApiLoop& loop : loops_)
            loop.update_view([state](ClusterView& view) { view.note(state); });
    }
    void adopt_from_peer_port(int fd) override {
        tasks_.post([this, socket = std::make_shared<Descriptor>(fd)] {
            if (phase_ == Phase::ready && !is_stopping_)
                least_busy().add(socket->release(), nullptr, PortKind::peer);
        });
    }

    void reload_certificates() override {
        tasks_.post([this] { reload(); });
    }
    void stop() override {
        is_stopping_ = true;
        tasks_.post([] {});
        if (phase_ == Phase::starting) enter(Phase::ended);  // The thread may be waiting for a node.
    }

  private:
    ApiLoop& least_busy() { return *std::ranges::min_element(loops_, {}, &ApiLoop::connection_count); }

    // Phases only advance.
    void enter(Phase phase, const Result<void>& result = {}) {
        const std::lock_guard lock(phase_mutex_);
        if (phase <= phase_) return;
        if (!result) result_ = result.error();
        phase_ = phase;
        phase_changed_.wake();
    }

    Result<void> serve() {
        Gateway& gateway = loops_.front().gateway();
        const Result<Header> header = await_cluster(gateway, is_stopping_);
        if (!header) return is_stopping_ ? Result<void>{} : header.error();
        warn_of_missing_roles(gateway);
        const std::optional<wire::NodeStatus> status = first_status(gateway);
        for (ApiLoop& loop : loops_) {
            loop.update_view([header, status](ClusterView& view) {
                view.note(*header);
                if (status) view.note(*status);
            });
            loop.begin();
        }
        warn_of_open_ports(gateway);
        await_all(&LoopReport::has_begun);
        Result<void> served;
        while (served && !is_stopping_) {
            wait(next_tick_);
            if (monotonic_now() >= next_tick_) served = tick(monotonic_now());
        }
        ports_.close_all();
        std::ranges::for_each(loops_, &ApiLoop::drain);
        await_all(&LoopReport::is_drained);
        return served;
    }

    void await_all(bool LoopReport::*condition) {
        while (!std::ranges::all_of(reports_, condition))
            wait(never);
    }

    void wait(Instant deadline) {
        PollSet polled;
        tasks_.poll_for(polled);
        if (!is_full_) ports_.for_each_socket([&](int fd, const Port&) { polled.add(fd); });
        polled.wait(deadline - monotonic_now());
        tasks_.run(polled);
        ports_.for_each_socket([&](int fd, const Port& port) {
            if (polled.is_ready(fd)) accept(fd, port);
        });
    }

    // malloc keeps the buffers of large replies for the threads that have used them.
    void trim_after_burst() {
        constexpr std::uint64_t burst_bytes = 1 << 20;
        const std::uint64_t sent = shared_.meter.sent_bytes;
        const bool is_burst = sent - std::exchange(sent_bytes_, sent) >= burst_bytes;
        if (std::exchange(was_burst_, is_burst) && !is_burst) malloc_trim(0);
    }

    Result<void> tick(Instant now) {
        next_tick_ = now + tick_interval;
        is_full_ = false;
        if (const std::uint64_t memory = memory_.exchange(0)) shared_.set_memory(memory);
        // A node in this process returns free memory itself, and must not end for the sake of its API.
        if (!options_.is_in_process) {
            trim_after_burst();
            for (const LoopReport& report : reports_)
                if (!report.fatal_error.empty()) return Error{Code::wrong_cluster, report.fatal_error};
        } else if (!reports_.front().fatal_error.empty() && !reports_.front().has_leader &&
                   key_gate_.pass(now)) {
            log_error("etcd's API cannot serve, because the member no longer accepts the gateway-key " +
                      options_.gateway_key + "; install a valid key there, and restart kvd");
        }
        if (options_.retained_revisions > 0 && now >= next_compaction_) {
            next_compaction_ = now + compaction_interval;
            Gateway& gateway = loops_.front().gateway();
            gateway.tasks.post([&gateway] { compact_old_revisions(gateway); });
        }
        if (certificates_.context && certificates_.files.has_settled_change(now)) reload();
        Result<void> listening = ports_.update(std::ranges::any_of(reports_, &LoopReport::is_migrating));
        if (listening)
            enter(std::ranges::all_of(reports_, &LoopReport::has_leader) ? Phase::ready : Phase::listening);
        return listening;
    }

    // Without descriptors, clients wait in the kernel's queue until the next tick.
    void accept(int listener, const Port& port) {
        Descriptor socket =
            accept_from(listener, options_.is_in_process ? descriptors_kept_with_node : descriptors_kept);
        if (socket) {
            return least_busy().add(socket.release(), port.url.has_tls ? certificates_.context : nullptr,
                                    port.is_monitoring ? PortKind::monitoring : PortKind::client);
        }
        is_full_ = errno == EMFILE || errno == ENFILE || errno == ENOMEM;
        if (!is_full_ || !full_gate_.pass(monotonic_now())) return;
        std::size_t count = 0;
        for (const ApiLoop& loop : loops_)
            count += loop.connection_count();
        log_warn("etcd's API has " + std::to_string(count) +
                 " connections and takes no more; raise the limit on open files");
    }

    void reload() {
        TlsContext& context = certificates_.context;
        if (!context) return;
        const auto [next, error] = reload_tls_context(options_.tls, context);
        if (error) log_error("etcd's API keeps its certificates: " + error->message);
        if (!next) return;
        context = next;
        shared_.certificate_expiry.set(expiry_of(context, options_.tls));
        for (ApiLoop& loop : loops_)
            loop.close_revoked(context);
        if (!error) log_info("etcd's API has read its certificates anew, for new connections");
        if (const Result<void> valid = check_dates(context, options_.tls); !valid)
            log_warn(valid.error().message);
    }

    const Options& options_;
    Certificates certificates_;
    SharedState shared_;
    Tasks tasks_;
    std::vector<LoopReport> reports_;
    std::deque<ApiLoop> loops_;
    Ports ports_{options_};
    Instant next_compaction_ = monotonic_now() + compaction_interval;
    Instant next_tick_ = at_once;
    std::uint64_t sent_bytes_ = 0;  // Total of sent bytes at the last tick.
    bool was_burst_ = false;
    bool is_full_ = false;
    LogGate full_gate_{std::chrono::minutes{1}};
    LogGate key_gate_{std::chrono::minutes{1}};

    // State shared with the owner's thread.
    std::atomic<bool> is_stopping_ = false;
    std::atomic<std::uint64_t> memory_ = 0;  // 0 means unchanged.
    std::mutex phase_mutex_;
    std::atomic<Phase> phase_ = Phase::starting;
    Result<void> result_;
    Wake phase_changed_;
    std::thread thread_;
};

}  // namespace

Result<Certificates> read_certificates(const Options& options, bool is_strict) {
    for (const std::string& path : {options.gateway_key, options.root_key}) {
        if (path.empty()) continue;
        if (const auto file = client::check_key_file(path); !file) return file.error();
    }
    FileWatch files(options.tls.files());
    const Result<TlsContext> context = options.has_tls() ? make_tls_context(options.tls) : TlsContext{};
    if (!context) return context.error();
    if (const Result<void> valid = *context ? check_dates(*context, options.tls) : Result<void>{}; !valid) {
        if (is_strict) return valid.error();
        log_warn(valid.error().message);
    }
    return Certificates{std::move(files), *context};
}

Result<std::unique_ptr<Server>> Server::start(const Options& options, Certificates certificates,
                                              const NodeLink& link, std::uint64_t memory) try {
    auto acceptor = std::make_unique<Acceptor>(options, std::move(certificates), memory);
    acceptor->start_threads(link);
    return std::unique_ptr<Server>(std::move(acceptor));
} catch (const std::system_error& error) {
    return Error{Code::io, std::string("cannot start the threads of etcd's API: ") + error.what() +
                               "; lower api-threads"};
}

}  // namespace kvbus::etcd
