#include "kvd/server.h"

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "admin/http_server.h"
#include "admin/summary.h"
#include "base/clock.h"
#include "bus/interpose/self_test.h"
#include "bus/loop.h"
#include "kvd/audit_log.h"
#include "kvd/exit_status.h"
#include "kvd/freed_memory.h"
#include "kvd/join.h"
#include "kvd/keys.h"
#include "kvd/memory/process_heap.h"
#include "kvd/node_config.h"
#include "kvd/reload.h"
#include "kvd/supervision.h"
#include "machine/auth.h"
#include "node/apply.h"
#include "node/node.h"
#include "process/exit_removed.h"
#include "process/signals.h"
#include "storage/disk_thread.h"
#include "storage/filesystem/suitability.h"
#include "storage/log_store.h"
#include "storage/mark.h"
#include "storage/restore.h"
#include "wire/members.h"

namespace kvbus::kvd {
namespace {

std::string hex(std::uint64_t number) {
    char text[17];
    std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(number));
    return text;
}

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
}

// What was written is no longer known, so nothing more may be promised: the process ends, the others carry
// on.
[[noreturn]] void stop_at_once(const Error& error) {
    log_error(error.message);
    finish_log();
    std::_Exit(exit_error);
}

Error removed(const std::string& name, const std::filesystem::path& data_dir, bool is_under_kvbus_etcd) {
    if (is_under_kvbus_etcd)
        return {Code::wrong_cluster,
                "member " + name + " was removed from its cluster. To bring it back, delete " +
                    data_dir.native() +
                    ", run 'etcdctl member add', and start it with --initial-cluster-state existing"};
    return {
        Code::wrong_cluster,
        "node " + name + " was removed from its cluster, which goes on without it. " + data_dir.native() +
            " is of no use any more: remove it, or choose an empty --data-dir, and the node can come back "
            "with --join"};
}

// The node as the bus sees it.
class Served final : public bus::Handler {
  public:
    Served(node::Node& node, bus::Loop& bus, storage::DiskThread& disk, Supervision& supervision,
           storage::ArchiveWriter* archive, const Config& config)
        : node_(node),
          bus_(bus),
          disk_(disk),
          supervision_(supervision),
          archive_(archive),
          name_(config.name),
          data_dir_(config.data_dir),
          key_file_(config.key_file),
          is_under_kvbus_etcd_(config.sockets.has_value()),
          handshake_timeout_(LinkTimeouts::for_election_timeout(config.election_timeout).handshake) {}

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
    [[nodiscard]] std::span<const std::string> cluster_keys() const override {
        return node_.machine().auth().state().cluster_keys;
    }
    void bad_client_frame() override { node_.count_bad_client_frame(); }
    void bad_peer_frame() override { node_.count_bad_peer_frame(); }
    void peer_lost(Instant now, NodeId peer) override { node_.peer_lost(now, peer); }
    void turn(Instant now) override {
        end_after_standstill(now);  // what piled up may come only after this turn
        node_.turn(now);
        if (node_.is_removed()) end_as_removed();
        if (node_.has_lost_state())
            stop_at_once({Code::io, "node " + name_ +
                                        " could not load the snapshot for which it dropped its state; the "
                                        "next start loads that state from disk"});
        if (!key_file_.empty()) end_when_refused(now);
        if (!node_.foreign_keys().empty()) end_with_foreign_keys();
        if (node_.machine().level() >= machine::level_dealer_router) bus_.change_over();
        if (node_.machine().level() >= machine::level_wal_only) disk_.upgrade();
        const Instant end = monotonic_now();
        node_.turn_ended(end);
        if (node_.should_yield(end)) {
            std::this_thread::yield();
            node_.yielded(end, monotonic_now());
        }
        supervision_.turn(now);
        if (archive_ != nullptr) archive_->warn_of_lag(now);
        if (node_.may_stop(now)) bus_.stop();
    }
    [[nodiscard]] Instant deadline() const override {
        return std::min({node_.deadline(), supervision_.deadline(),
                         archive_ != nullptr ? archive_->next_warning() : never});
    }

  private:
    // A new process has new connections, in which nothing old waits.
    void end_after_standstill(Instant now) const {
        if (!node_.stood_still(now)) return;
        stop_at_once({Code::unavailable,
                      "node " + name_ +
                          " was stopped for minutes, and requests that piled up may be older than what the "
                          "cluster remembers of them; it ends, to be started again"});
    }

    // A node whose key is gone cannot be dismissed. Its directory gets no mark, since the file may be the
    // wrong one.
    void end_when_refused(Instant now) {
        const bus::LoopStats stats = bus_.stats();
        if (stats.peers_refusing == 0 || stats.peers_connected > 0) admitted_at_ = now;
        if (now - admitted_at_ < handshake_timeout_) return;
        end_for_configuration(
            "no other node knows the key of " + key_file_ + ": node " + name_ +
            " was removed from its cluster, or its key was renewed. Give it the newest file, or a new one "
            "by 'kvctl keys renew " +
            name_ + "'; 'kvctl keys add' lets a removed node come back");
    }

    [[noreturn]] void end_with_foreign_keys() const {
        end_for_configuration(key_file_ + " is outdated or another cluster's, or newer than the data: node " +
                              name_ +
                              " has other keys. Give each node its newest file. If this is the newest, the "
                              "data is older, as after restoring a backup from before a key rotation. To "
                              "replace the keys of all nodes and of root with those of the files, "
                              "put this line into each kvd.toml: replace-keys = \"" +
                              std::string(node_.foreign_keys()) + "\"");
    }

    [[noreturn]] static void end_for_configuration(const std::string& why, int status = exit_configuration) {
        log_error(why);
        finish_log();
        std::_Exit(status);
    }

    [[noreturn]] void end_as_removed() const {
        const Error error = removed(name_, data_dir_, is_under_kvbus_etcd_);
        if (const auto marked = storage::write_mark(data_dir_, storage::Mark::removed, error.message);
            !marked.ok())
            log_warn(marked.error().message);
        end_for_configuration(error.message, is_under_kvbus_etcd_ ? exit_removed : exit_configuration);
    }

    node::Node& node_;
    bus::Loop& bus_;
    storage::DiskThread& disk_;
    Supervision& supervision_;
    storage::ArchiveWriter* archive_;
    std::string name_;
    std::filesystem::path data_dir_;
    std::string key_file_;
    bool is_under_kvbus_etcd_;
    Duration handshake_timeout_;
    Instant admitted_at_ = monotonic_now();
};

void tell_memory_limit(const Config& config) {
    if (config.memory_limit_bytes == 0) return;
    log_info("node " + config.name + " takes up to " + std::to_string(config.memory_limit_bytes >> 20) +
             " MiB of state (--memory-limit), within " + std::to_string(config.memory.total >> 20) +
             " MiB for the process (--memory-budget)");
}

void warn_of_open_port(const Config& config) {
    const std::string port = open_port_of(config);
    if (port.empty()) return;
    log_warn(port +
             " is open to the network without keys: whoever reaches it can read and change everything. " +
             (config.keys ? "Leave it out once 'kvctl keys list' shows that nobody uses it"
                          : "'kvctl keys create --from-cluster' makes keys"));
}

node::Boot boot_of(storage::Recovered recovered) {
    node::Boot boot{.machine = std::move(recovered.machine),
                    .snapshot = std::move(recovered.snapshot),
                    .log_bytes = recovered.log_bytes};
    boot.raft = {.hard_state = recovered.hard_state,
                 .membership = std::move(recovered.membership),
                 .base = recovered.base,
                 .entries = std::move(recovered.tail),
                 .log_start = recovered.log_start};
    if (boot.snapshot) boot.raft.snapshot = boot.snapshot->meta;
    return boot;
}

Result<storage::LogStore::Opened> recover(const Config& config, storage::ArchiveWriter* archive,
                                          ProcessHeap& heap) {
    storage::StoreOptions options{.dir = config.data_dir,
                                  .identity = {config.cluster, config.self, config.name},
                                  .provisional = !config.is_founder,
                                  .disk_free_min = config.disk_free_bytes_min};
    if (config.join.empty()) {
        options.membership = wire::founding_membership(config.members);
    } else {
        options.newcomer = [&] {
            const ExitOnSignal while_waiting;
            return newcomer(config);
        };
    }
    const bool is_restored = storage::is_restored(config.data_dir);
    auto opened = storage::LogStore::open(
        options, [archive, &heap](machine::Machine& machine, const raft::Entry& entry) {
            Result<void> applied = node::apply_entry(machine, entry);
            if (applied.ok() && archive != nullptr) archive->replayed(entry, machine.state_hash());
            heap.replayed(machine, entry.data.size());
            return applied;
        });
    if (!opened.ok()) return opened.error();
    if (archive != nullptr) archive->start(opened->identity.cluster, opened->is_new || is_restored);
    const storage::Recovered& recovered = opened->recovered;
    log_info("node " + config.name + " of cluster " + hex(opened->identity.cluster.value) + " has " +
             std::to_string(recovered.machine.key_count()) + " keys at log index " +
             std::to_string(recovered.base.index.value));
    return opened;
}

// The log of who has joined begins at once with what the leader sends.
Result<void> join_if_told(const Config& config, const storage::LogStore::Opened& opened) {
    if (config.join.empty()) return {};
    const bool has_joined = opened.recovered.last || opened.recovered.snapshot;
    const ExitOnSignal while_waiting;
    return has_joined ? check_cluster(config, opened.identity) : join(config, opened.identity);
}

// When nobody can have heard of a node that is new, its next start is free to give it another name.
Error given_up(storage::LogStore::Opened& opened, const Error& why) {
    if (opened.is_new) storage::LogStore::discard(std::move(opened.store));
    return why;
}

// It would begin a cluster of its own, and serve, while its data is elsewhere.
Error nothing_moved(const Config& config) {
    return {Code::wrong_cluster,
            config.data_dir.native() +
                " is empty, and --new-addresses is for members that moved with their data: see that its disk "
                "is mounted. If the data is lost, remove the member from its cluster, and let it come back "
                "with --join"};
}

bus::PeerSockets first_peer_sockets(const Config& config, const storage::LogStore::Opened& opened) {
    if (config.keys || config.sockets) return bus::PeerSockets::dealer_router;
    if (opened.is_new && config.join.empty()) return bus::PeerSockets::tentative;
    const machine::Level level = opened.is_new ? level_to_join(config) : opened.recovered.machine.level();
    return level < machine::level_dealer_router ? bus::PeerSockets::push_pull
                                                : bus::PeerSockets::dealer_router;
}

// None when nobody asked for it.
Result<std::unique_ptr<admin::HttpServer>> open_http(const Config& config,
                                                     const admin::Published& published) {
    if (!config.listen_http) return std::unique_ptr<admin::HttpServer>();
    return admin::HttpServer::open(*config.listen_http, published);
}

// The archive leaves the last room on its disk to the log, which may be there too.
std::uint64_t archive_floor(const Config& config) {
    return 4 * config.disk_free_bytes_min;
}

// None when nobody asked for it.
Result<std::unique_ptr<storage::ArchiveWriter>> open_archive(const Config& config) {
    if (config.archive_dir.empty()) return std::unique_ptr<storage::ArchiveWriter>();
    auto archive = storage::ArchiveWriter::open(
        {config.archive_dir, config.archive_age, archive_floor(config), config.memory.archive_queue});
    if (!archive.ok()) return Error{archive.error().code, "--archive-dir: " + archive.error().message};
    return archive;
}

std::string addresses_of(const Config& config) {
    if (config.sockets) return "at the Unix sockets in " + config.sockets->path;
    return "to clients on " + text_of(config.listen_client) + " and to nodes on " +
           text_of(config.listen_peer) + (config.keys ? ", with the keys of " + config.key_file : "");
}

// What is open before the node begins.
struct Opened {
    storage::LogStore::Opened& store;
    std::optional<std::string> corrupt;
    bus::Loop& bus;
    AuditLog& audit;
    storage::ArchiveWriter* archive;
    admin::Published& published;
    const Signals& stop;
    const Signals& reload;
    ProcessHeap& heap;
};

void run(const Config& config, const CommandLine& line, const Opened& opened) {
    bus::Loop& bus = opened.bus;
    storage::DiskThread disk(std::move(opened.store.store), std::move(opened.store.snapshots),
                             machine::Limits{}, stop_at_once);
    Reloader reloader(line);
    const std::string filesystem_warning = storage::filesystem_warning(config.data_dir);
    if (!filesystem_warning.empty())
        log_warn(config.data_dir.native() + " is on " + filesystem_warning + "; use ext4 or XFS");
    const auto for_node = [&](const Config& given) {
        node::Config node = node_config(given, opened.store.identity,
                                        {bus, disk, opened.audit, opened.archive, filesystem_warning});
        node.settings = reloader.settings();
        node.process_memory = &opened.heap;
        return node;
    };
    node::Boot boot = boot_of(std::move(opened.store.recovered));
    boot.corrupt = opened.corrupt;
    node::Node node(for_node(config), std::move(boot), {bus.transport(), disk, bus.replies()},
                    monotonic_now());
    Supervision supervision(config.name, node, disk, opened.published, config.listen_http.has_value());
    Served served(node, bus, disk, supervision, opened.archive, config);
    bus.add_source(disk.completions_fd(), [&] { complete(disk, node); });
    bus.add_source(opened.stop.fd(), [&] {
        if (!opened.stop.take()) return;
        supervision.begin_to_stop();
        node.begin_to_stop(bus.now());
    });
    bus.add_source(opened.reload.fd(), [&] {
        if (!opened.reload.take()) return;
        opened.audit.reopen();
        reloader.begin();
    });
    bus.add_source(reloader.fd(), [&] {
        const std::optional<Config> changed = reloader.finish();
        if (!changed) return;
        node.change_settings(bus.now(), for_node(*changed));
        opened.published.is_public = changed->is_http_public;
        if (opened.archive != nullptr) opened.archive->leave_free(archive_floor(*changed));
    });
    log_info("node " + config.name + " listens " + addresses_of(config));
    bus.run(served);
    log_info("node " + config.name + " stops");
}

}  // namespace

Result<void> serve(const Config& config, const CommandLine& line) {
    const Signals stop_signal{SIGTERM, SIGINT};
    const Signals reload_signal{SIGHUP};  // one that comes while the node starts is followed once it runs
    tell_systemd_status(std::string(admin::reason_of(node::Health::starting)));
    if (auto checked = bus::check_overrides(config.keys.has_value()); !checked.ok()) return checked;
    admin::Published published;
    published.is_public = config.is_http_public;
    // It answers from now on. When it cannot, what is wrong with the data directory is told first: a node
    // that is started twice meets both.
    const auto http = open_http(config, published);
    const auto audit = AuditLog::open(config.audit_file, config.name);
    if (!audit.ok()) return audit.error();
    const auto gone = storage::read_mark(config.data_dir, storage::Mark::removed);
    if (!gone.ok()) return gone.error();
    if (*gone) return removed(config.name, config.data_dir, config.sockets.has_value());
    const auto archive = open_archive(config);
    ProcessHeap heap(config.memory);
    auto recovered = recover(config, archive.ok() ? archive->get() : nullptr, heap);
    if (!recovered.ok()) return recovered.error();
    if (!archive.ok()) return given_up(*recovered, archive.error());
    if (!http.ok()) return given_up(*recovered, http.error());
    if (recovered->is_new && !config.moved.empty()) return given_up(*recovered, nothing_moved(config));
    heap.return_freed();  // what reading the snapshot took, and nobody needs any more
    keep_freed_memory(static_cast<int>(config.memory.freed));
    auto corrupt = storage::read_mark(config.data_dir, storage::Mark::corrupt);
    if (!corrupt.ok()) return corrupt.error();
    tell_memory_limit(config);
    warn_of_open_port(config);
    auto loop = bus::Loop::open(
        {.listen_client = config.listen_client,
         .listen_peer = config.listen_peer,
         .io_threads = config.io_threads,
         .peer_sockets = first_peer_sockets(config, *recovered),
         .keys = config.keys,
         .listen_plain = config.listen_plain,
         .client_frame_bytes_max = wire::limits::client_frame_bytes_with(config.request_bytes_max),
         .queue_bytes_max = config.memory.socket_queue,
         .peer_unsent_bytes_max = config.memory.requests,
         .sockets = config.sockets,
         .timeouts = LinkTimeouts::for_election_timeout(config.election_timeout)});
    if (!loop.ok()) return given_up(*recovered, loop.error());
    const auto joined = join_if_told(config, *recovered);
    if (!joined.ok() && joined.error().code == Code::member_exists)
        return given_up(*recovered, joined.error());
    if (!joined.ok()) return joined.error();
    run(config, line,
        {*recovered, std::move(*corrupt), **loop, **audit, archive->get(), published, stop_signal,
         reload_signal, heap});
    if (*archive && !(*archive)->close_within(std::chrono::seconds{5})) {
        loop->reset();
        stop_at_once({Code::io, "the disk of " + std::string(config.archive_dir) +
                                    " hangs; the next start archives the entries that the log still has"});
    }
    return {};
}

}  // namespace kvbus::kvd
