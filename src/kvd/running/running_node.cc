#include "kvd/running/running_node.h"

#include <cstdlib>
#include <thread>
#include <utility>

#include <sys/stat.h>

#include "base/clock.h"
#include "bus/bridge/network.h"
#include "kvd/api/hosted_api.h"
#include "kvd/exit_status.h"
#include "kvd/process_heap.h"
#include "kvd/reload.h"
#include "kvd/running/rebuild.h"
#include "kvd/supervision.h"
#include "machine/auth.h"
#include "process/machine_memory.h"
#include "storage/filesystem_warning.h"
#include "storage/mark.h"

namespace kvbus::kvd {
namespace {

void complete(storage::DiskThread& disk, node::Node& node) {
    auto done = disk.take_completions();
    const auto now = monotonic_now();
    if (done.persisted_through) node.persisted(now, *done.persisted_through);
    for (auto& [fetch, entries] : done.fetched)
        node.fetched(now, fetch, std::move(entries));
    for (const auto& [manifest, log_start] : done.published)
        node.published(now, manifest, log_start);
    for (const auto snapshot : done.unpublished)
        node.unpublished(snapshot);
    for (auto& [manifest, machine] : done.loaded)
        node.loaded(now, manifest, std::move(machine));
    for (auto& chunk : done.chunks_read)
        node.chunk_read(now, chunk);
    if (done.purged) node.purged(now, *done.purged);
}

node::Boot boot_of(storage::Recovered recovered, const Opened& opened) {
    node::Boot boot{.machine = std::move(recovered.machine),
                    .snapshot = std::move(recovered.snapshot),
                    .log_bytes = recovered.log_bytes,
                    .corrupt = opened.corrupt,
                    .purged = opened.purged,
                    .offsite_copies = opened.offsite_copies};
    boot.raft = {.hard_state = recovered.hard_state,
                 .membership = std::move(recovered.membership),
                 .base = recovered.base,
                 .entries = std::move(recovered.tail),
                 .log_start = recovered.log_start};
    if (boot.snapshot) boot.raft.snapshot = boot.snapshot->meta;
    return boot;
}

// A directory that cannot be examined counts as shared, which is the cautious answer.
bool share_filesystem(const std::filesystem::path& one, const std::filesystem::path& other) {
    struct stat first {};
    struct stat second {};
    return stat(one.c_str(), &first) != 0 || stat(other.c_str(), &second) != 0 ||
           first.st_dev == second.st_dev;
}

std::string addresses_of(const Config& config) {
    if (config.form == MemberForm::kvbus_etcd) return "to the other members";
    if (config.form == MemberForm::socket_dir) return "at the Unix sockets in " + config.sockets->path;
    return "to clients on " + text_of(config.listen_client) + " and to members on " +
           text_of(config.listen_peer) + (config.keys ? ", with the keys of " + config.key_file : "");
}

class RunningNode final : public bus::Handler {
  public:
    RunningNode(Config config, const CommandLine& line, const Opened& opened)
        : config_(std::move(config)), opened_(opened), reloader_(line) {}

    Result<void> run() {
        if (!filesystem_warning_.empty())
            log_warn(config_.data_dir.native() + " is on " + filesystem_warning_ + "; use ext4 or XFS");
        if (config_.api) {
            Result<HostedApi> api =
                HostedApi::start(config_, *opened_.certificates, node_, bus_, opened_.published);
            if (!api) return api.error();
            bus_.add_source(api_.emplace(std::move(*api)).server().fd(), [this] { take_api_phase(); });
            node_.set_api_clients(&*api_);
            api_->server().shared().set_txn_operations_max(config_.txn_operations_max);
            if (follows_etcd(config_.form)) supervision_.await_api();
            if (config_.form == MemberForm::kvbus_etcd)
                config_.network->forward_clients(
                    [&server = api_->server()](int fd) { server.adopt_from_peer_port(fd); });
        }
        if (const Result<void> done = host_.on_loaded(node_.log_position()); !done)
            stop_at_once(done.error());
        bus_.add_source(disk_.completions_fd(), [this] { complete(disk_, node_); });
        if (storage::HistoryThread* history = opened_.history.thread())
            bus_.add_source(history->answered().fd(), [history] { history->answered().clear(); });
        bus_.add_source(opened_.stop.fd(), [this] { take_stop_signal(); });
        bus_.add_source(opened_.reload.fd(), [this] { take_reload_signal(); });
        bus_.add_source(reloader_.fd(), [this] {
            if (const std::optional<Config> changed = reloader_.finish()) apply(*changed);
        });
        log_info("member " + config_.name + " listens " + addresses_of(config_));
        bus_.run(*this);
        if (host_.wants_final_state()) node_.store_commit_index(monotonic_now());
        node_.flush_history();
        log_info("member " + config_.name + " stops");
        if (host_.wants_final_state()) host_.on_stopped(node_.take_final_state());
        return has_api_ended_ ? api_->server().result() : outcome_;
    }

    void client_frame(Instant now, const node::Route& route, std::string_view body) override {
        end_after_standstill(now);
        node_.client_frame(now, route, body);
    }
    void surplus_client_frame(Instant /*now*/, const node::Route& route, std::string_view body) override {
        node_.surplus_client_frame(route, body);
    }
    void peer_frame(Instant now, std::string_view frame, std::string_view key) override {
        end_after_standstill(now);
        node_.peer_frame(now, frame, key);
    }
    [[nodiscard]] node::Admission admission(node::Port port, std::string_view key) const override {
        return node_.admission(port, key);
    }
    void refused_connection(Instant now, node::Port port, std::string_view key,
                            std::string_view host) override {
        node_.refused_connection(now, port, key, host);
    }
    [[nodiscard]] std::span<const std::string> cluster_keys() const override { return node_.cluster_keys(); }
    void bad_client_frame() override { node_.count_bad_client_frame(); }
    void bad_peer_frame() override { node_.count_bad_peer_frame(); }
    void peer_lost(Instant now, NodeId peer) override { node_.peer_lost(now, peer); }
    void turn(Instant now) override {
        end_after_standstill(now);  // Queued input may arrive only after this turn.
        node_.turn(now);
        next_host_turn_ = host_.on_turn(now, node_);
        bus_.publish(node_.machine().revision());
        bus_.flush();
        if (node_.is_removed()) return end_as_removed();
        if (config_.form == MemberForm::kvbus_etcd && node_.has_lost_log()) return end_without_log();
        if (node_.has_lost_state())
            stop_at_once({Code::io, "member " + config_.name +
                                        " could not load the snapshot for which it dropped its state; the "
                                        "next start loads that state from disk"});
        if (node_.is_damaged() && !is_stopping_ && may_rebuild(now - started_)) rebuild(config_.argv);
        if (!config_.key_file.empty()) end_when_refused(now);
        if (!node_.foreign_keys().empty()) end_with_foreign_keys();
        if (node_.machine().level() >= machine::level_dealer_router) bus_.change_over();
        // From that format on only a snapshot frees the write-ahead log, and a witness takes none.
        if (node_.machine().level() >= machine::level_wal_only && !config_.is_witness) disk_.upgrade();
        host_.on_level(node_.machine().level());
        const Instant end = monotonic_now();
        node_.turn_ended(end);
        if (node_.should_yield(end)) {
            std::this_thread::yield();
            node_.yielded(end, monotonic_now());
        }
        supervision_.turn(now);
        if (api_) api_->turn(now);
        if (now >= next_memory_check_) follow_memory_limit(now);
        if (archive_ != nullptr) update_archive(now);
        if (node_.may_stop()) bus_.stop();
    }
    [[nodiscard]] Instant deadline() const override {
        return std::min({node_.deadline(), supervision_.deadline(), next_memory_check_, next_host_turn_,
                         api_ ? api_->deadline() : never,
                         archive_ != nullptr ? archive_->next_warning() : never});
    }

  private:
    // The API stops first, so that calls in flight finish. A second signal ends that wait.
    void take_stop_signal() {
        if (!opened_.stop.take()) return;
        supervision_.begin_to_stop();
        if (!std::exchange(is_stopping_, true) && api_) return api_->server().stop();
        node_.begin_to_stop(monotonic_now());
    }

    void take_api_phase() {
        const etcd::Server::Phase phase = api_->server().take_phase();
        if (phase == etcd::Server::Phase::ready) supervision_.note_api_ready();
        if (phase != etcd::Server::Phase::ended || std::exchange(has_api_ended_, true)) return;
        supervision_.begin_to_stop();
        node_.begin_to_stop(monotonic_now());
    }

    void take_reload_signal() {
        if (!opened_.reload.take()) return;
        opened_.audit.reopen();
        if (api_) api_->server().reload_certificates();
        reloader_.begin();
    }

    void update_archive(Instant now) {
        archive_->leave_free(archive_shares_disk_ ? node_.disk_bytes_needed()
                                                  : in_force_.disk_free_bytes_min);
        if (node_.machine().level() >= machine::level_compression) archive_->compress();
        archive_->warn_of_lag(now);
    }

    void follow_memory_limit(Instant now) {
        next_memory_check_ = now + memory_check_interval;
        const std::optional<std::uint64_t> memory = machine_memory();
        if (!memory || std::exchange(machine_memory_, memory) == memory) return;
        Config changed = in_force_;
        changed.warnings.clear();
        if (const Result<void> checked = check_budget(reloader_.flags_in_force(), changed); !checked)
            return log_warn("the memory of the host or cgroup has changed, but the budget stays: " +
                            checked.error().message);
        if (changed.memory.total == in_force_.memory.total) return;
        log_info("the memory budget is " + std::to_string(changed.memory.total >> 20) +
                 " MiB now, and the quota " + std::to_string(changed.memory_limit_bytes >> 20) + " MiB");
        for (const std::string& warning : changed.warnings)
            log_warn(warning);
        apply(changed);
    }

    void apply(const Config& changed) {
        in_force_ = changed;
        config_.memory = changed.memory;
        node_.change_settings(monotonic_now(), for_node(changed));
        if (api_) api_->server().shared().set_txn_operations_max(changed.txn_operations_max);
        bus_.limit_queues(changed.memory.socket_queue);
        opened_.heap.set_budget(changed.memory);
        keep_freed_memory(static_cast<int>(changed.memory.freed));
        opened_.published.is_public = changed.is_http_public;
    }

    [[nodiscard]] node::Config for_node(const Config& config) const {
        node::Config node =
            node_config(config, opened_.store.identity,
                        {bus_, disk_, opened_.audit, archive_, opened_.history, filesystem_warning_});
        node.settings = host_.shown_settings(reloader_.settings(), config);
        node.process_memory = &opened_.heap;
        node.add_process_figures = [this, add_usual = node.add_process_figures](wire::NodeStatus& status) {
            add_usual(status);
            status.export_warning = host_.export_warning();
        };
        node.certificate = [this] {
            const etcd::CertificateExpiry expiry =
                std::min(api_ ? api_->server().shared().certificate_expiry.get() : etcd::CertificateExpiry{},
                         host_.peer_certificate_expiry());
            return wire::CertificateStatus{expiry.file, static_cast<std::uint64_t>(expiry.expires.count()),
                                           expiry.is_soon() ? 1U : 0U};
        };
        return node;
    }

    // A restart opens new connections, which hold no stale messages.
    void end_after_standstill(Instant now) const {
        if (!node_.stood_still(now)) return;
        stop_at_once({Code::unavailable,
                      "member " + config_.name +
                          " was stopped for minutes, and requests that piled up may be older than what the "
                          "cluster remembers of them; it ends, to be started again"});
    }

    // A node whose key is gone cannot be dismissed. Its directory gets no mark, since the file may be the
    // wrong one.
    void end_when_refused(Instant now) {
        const bus::LoopStats stats = bus_.stats();
        if (stats.peers_refusing == 0 || stats.peers_connected > 0) admitted_at_ = now;
        if (now - admitted_at_ < LinkTimeouts::for_election_timeout(config_.election_timeout).handshake)
            return;
        end_for_configuration(
            "no other member knows the key of " + config_.key_file + ": member " + config_.name +
            " was removed from its cluster, or its key was renewed. Give it the newest file, or a new one "
            "by 'kvctl keys renew " +
            config_.name + "'; 'kvctl keys add' lets a removed member come back");
    }

    [[noreturn]] void end_with_foreign_keys() const {
        end_for_configuration(config_.key_file +
                              " is outdated or another cluster's, or newer than the data: member " +
                              config_.name +
                              " has other keys. Give each member its newest file. If this is the newest, the "
                              "data is older, as after restoring a backup from before a key rotation. To "
                              "replace the keys of all members and of root with those of the files, "
                              "put this line into each kvd.toml: replace-keys = \"" +
                              std::string(node_.foreign_keys()) + "\"");
    }

    [[noreturn]] static void end_for_configuration(const std::string& why, int status = exit_configuration) {
        log_error(why);
        finish_log();
        std::_Exit(status);
    }

    // As etcd does, kvbus-etcd ends with status 0.
    void end_as_removed() {
        const Error error = removal_of(config_);
        if (const auto marked = storage::write_mark(config_.data_dir, storage::Mark::removed, error.message);
            !marked.ok())
            log_warn(marked.error().message);
        if (!api_)
            end_for_configuration(error.message,
                                  config_.form == MemberForm::socket_dir ? exit_removed : exit_configuration);
        if (config_.form != MemberForm::kvbus_etcd) {
            outcome_ = error;
        } else {
            log_error(error.message);
        }
        bus_.stop();
    }

    // etcd exits too. Start scripts look for its line of JSON, and then add the member again.
    void end_without_log() {
        outcome_ = Error{Code::io, "member " + config_.name +
                                       " has lost its data, or was restored while its cluster runs. Check "
                                       "that its volume is mounted. "
                                       "To go back to a backup, stop all members first. Otherwise run "
                                       "'etcdctl member remove' and 'member add', delete " +
                                       config_.directory_to_delete() +
                                       ", and start it with --initial-cluster-state existing\n" +
                                       R"({"level":"fatal","error":"member has already been bootstrapped"})"};
        bus_.stop();
    }

    Config config_;  // Only the memory budget changes after the start.
    Config in_force_ = config_;
    const Opened& opened_;
    bus::Loop& bus_ = opened_.bus;
    Host& host_ = opened_.host;
    storage::ArchiveWriter* archive_ = opened_.archive;
    const bool archive_shares_disk_ =
        archive_ != nullptr && share_filesystem(config_.archive_dir, config_.data_dir);
    Reloader reloader_;
    std::string filesystem_warning_ = storage::filesystem_warning(config_.data_dir);
    storage::DiskThread disk_{std::move(opened_.store.store), std::move(opened_.store.snapshots),
                              machine::Limits{}, stop_at_once, [this] { host_.before_log_grows(); }};
    node::Node node_{for_node(config_),
                     boot_of(std::move(opened_.store.recovered), opened_),
                     {bus_.transport(), disk_, bus_.replies()},
                     monotonic_now()};
    Supervision supervision_{config_.name, node_, disk_, opened_.published,
                             config_.listen_http || config_.api};
    std::optional<HostedApi> api_;
    bool is_stopping_ = false;
    bool has_api_ended_ = false;
    Result<void> outcome_;
    std::optional<std::uint64_t> machine_memory_;
    Instant next_memory_check_ = at_once;
    Instant next_host_turn_ = never;  // of Host::on_turn
    const Instant started_ = monotonic_now();
    Instant admitted_at_ = started_;
};

}  // namespace

Result<void> run_node(const Config& config, const CommandLine& line, const Opened& opened) {
    return RunningNode(config, line, opened).run();
}

// After a failed write the state of the disk is unknown, so the process exits without acknowledging more.
void stop_at_once(const Error& error) {
    log_error(error.message);
    finish_log();
    std::_Exit(exit_error);
}

Error removal_of(const Config& config) {
    const std::string& name = config.name;
    const std::filesystem::path& data_dir = config.data_dir;
    if (follows_etcd(config.form))
        return {Code::wrong_cluster,
                "member " + name +
                    " was removed from its cluster (in etcd's words: the member has been permanently removed "
                    "from the cluster). To bring it back, delete " +
                    config.directory_to_delete() +
                    ", run 'etcdctl member add', and start it with --initial-cluster-state existing"};
    return {
        Code::wrong_cluster,
        "member " + name + " was removed from its cluster, which goes on without it. " + data_dir.native() +
            " is of no use any more: remove it, or choose an empty --data-dir, and the member can come back "
            "with --join"};
}

}  // namespace kvbus::kvd
