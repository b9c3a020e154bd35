#include "kvd/server.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "admin/http_server.h"
#include "admin/summary.h"
#include "base/check.h"
#include "bus/interpose/self_test.h"
#include "bus/loop.h"
#include "config/setting_values.h"
#include "kvd/audit_log.h"
#include "kvd/join.h"
#include "kvd/keys.h"
#include "kvd/process_heap.h"
#include "kvd/process_id.h"
#include "kvd/running/running_node.h"
#include "kvd/supervision.h"
#include "kvd/witness/small_footprint.h"
#include "kvd/witness/witness_settings.h"
#include "node/apply.h"
#include "node/node.h"
#include "process/exit_on_stop.h"
#include "process/open_files.h"
#include "process/signals.h"
#include "storage/log_store.h"
#include "storage/mark.h"
#include "storage/restore.h"
#include "wire/members.h"

namespace kvbus::kvd {
namespace {

void tell_memory_limit(const Config& config) {
    if (config.memory_limit_bytes == 0 || config.is_witness) return;
    log_info("member " + config.name + " takes up to " + std::to_string(config.memory_limit_bytes >> 20) +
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

Result<storage::LogStore::Opened> recover(const Config& config, storage::ArchiveWriter* archive,
                                          HostedHistory& history, ProcessHeap& heap, const Signals& stop) {
    storage::StoreOptions options{.dir = config.data_dir,
                                  .identity = {config.cluster, config.self, config.name},
                                  .provisional = !config.is_founder,
                                  .other_identities = config.possible_identities,
                                  .disk_free_min = config.disk_free_bytes_min};
    if (config.join.empty()) {
        options.membership = wire::founding_membership(config.members, config.founding_witness);
    } else {
        options.newcomer = [&] { return newcomer(config); };
    }
    const bool is_restored = storage::is_restored(config.data_dir);
    const ExitOnStop while_loading(stop);  // A large state takes long, and nothing needs to be saved yet.
    auto opened = storage::LogStore::open(
        options, [archive, &history, &heap](machine::Machine& machine, const raft::Entry& entry) {
            history.will_replay(machine);
            Result<void> applied = node::apply_entry(machine, entry);
            if (applied.ok() && archive != nullptr) archive->replayed(entry, machine.state_hash());
            heap.replayed(machine, entry.data.size());
            return applied;
        });
    if (!opened.ok()) return opened.error();
    if (archive != nullptr) archive->start(opened->identity.cluster, opened->is_new || is_restored);
    const storage::Recovered& recovered = opened->recovered;
    log_info("member " + config.name + " of cluster " +
             fmt::format("{:016x}", opened->identity.cluster.value) + " has " +
             std::to_string(recovered.machine.key_count()) + " keys at log index " +
             std::to_string(recovered.base.index.value));
    return opened;
}

// The log of who has joined begins at once with what the leader sends.
Result<void> join_if_told(const Config& config, storage::LogStore::Opened& opened) {
    if (config.join.empty()) return {};
    storage::Recovered& stored = opened.recovered;
    std::optional<raft::WitnessRecord>& record = stored.hard_state.record;
    const ExitOnSignal while_waiting;
    if (stored.last || stored.snapshot || (record && record->serial != 0))
        return check_cluster(config, opened.identity);
    const Result<Joined> joined = join(config, opened.identity);
    if (!joined) return joined.error();
    // A witness with a new id has no votes that it could have lost, and so need not start blank.
    if (config.is_witness && *joined == Joined::with_new_id && !record) record.emplace();
    return {};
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
    if (config.keys || follows_etcd(config.form) || config.is_witness ||
        !opened.recovered.membership.witnesses.empty())
        return bus::PeerSockets::dealer_router;
    if (opened.is_new && config.join.empty()) return bus::PeerSockets::tentative;
    const machine::Level level = opened.is_new ? level_to_join(config) : opened.recovered.machine.level();
    return level < machine::level_dealer_router ? bus::PeerSockets::push_pull
                                                : bus::PeerSockets::dealer_router;
}

// A mark that cannot be parsed only causes another purge.
Result<std::uint64_t> read_purge_number(const Config& config) {
    const auto mark = storage::read_mark(config.data_dir, storage::Mark::purged);
    if (!mark.ok()) return mark.error();
    const Result<std::uint64_t> number = parse_number(mark->value_or(""));
    return number.ok() ? *number : 0;
}

// None when nobody asked for it.
Result<std::unique_ptr<http::Server>> open_http(const Config& config, const admin::Published& published) {
    if (!config.listen_http) return std::unique_ptr<http::Server>();
    return admin::serve_pages(*config.listen_http, published);
}

// None when nobody asked for it.
Result<std::unique_ptr<storage::ArchiveWriter>> open_archive(const Config& config) {
    if (config.archive_dir.empty()) return std::unique_ptr<storage::ArchiveWriter>();
    auto archive = storage::ArchiveWriter::open(
        {config.archive_dir, config.archive_age, config.disk_free_bytes_min, config.memory.archive_queue});
    if (!archive.ok()) return Error{archive.error().code, "--archive-dir: " + archive.error().message};
    return archive;
}

}  // namespace

void begin_log(const Result<Config>& config, const CommandLine& line) {
    if (config.ok()) set_log_format(config->log_format);
    for (const auto& variable : line.unknown_variables)
        log_warn(variable + " is no setting of kvd, and is passed over");
    if (!config.ok()) return;
    for (const std::string& warning : config->warnings)
        log_warn(warning);
}

void prepare_process(const Config& config) {
    set_log_level(config.log_level);
    raise_open_files_limit();
    reserve_descriptor_table();
    remember_process_id();
    write_log_aside();
    if (config.is_witness) shrink_footprint();
}

Result<void> check_archive_dir(const Config& config) {
    const auto archive = open_archive(config);
    return archive ? Result<void>{} : archive.error();
}

Result<void> serve(const Config& config, const CommandLine& line, Host& host) {
    KV_CHECK((config.form == MemberForm::kvbus_etcd) == (config.network != nullptr));
    KV_CHECK(follows_etcd(config.form) == config.sockets.has_value());
    const Signals stop_signal{SIGTERM, SIGINT};
    const Signals reload_signal{SIGHUP};  // one that comes while the node starts is followed once it runs
    set_systemd_status(std::string(admin::reason_of(node::Health::starting)));
    if (auto checked = bus::check_overrides(config.keys.has_value()); !checked.ok()) return checked;
    std::optional<etcd::Certificates> certificates;
    if (config.api) {
        auto read = etcd::read_certificates(*config.api, /*is_strict=*/false);
        if (!read.ok()) return read.error();
        certificates = std::move(*read);
    }
    admin::Published published;
    published.is_public = config.is_http_public;
    // It answers from now on. When it cannot, what is wrong with the data directory is told first: a node
    // that is started twice meets both.
    const auto http = open_http(config, published);
    const auto audit = AuditLog::open(config.audit_file, config.name);
    if (!audit.ok()) return audit.error();
    const auto gone = storage::read_mark(config.data_dir, storage::Mark::removed);
    if (!gone.ok()) return gone.error();
    if (*gone) return removal_of(config);
    if (auto checked = check_no_backup_at_witness(config); !checked.ok()) return checked;
    const auto archive = open_archive(config);
    ProcessHeap heap(config.memory);
    HostedHistory history(config);
    const bool is_restored = storage::is_restored(config.data_dir);
    auto recovered = recover(config, archive.ok() ? archive->get() : nullptr, history, heap, stop_signal);
    if (!recovered.ok()) return recovered.error();
    if (auto fits = check_role_of_directory(config, *recovered); !fits.ok())
        return given_up(*recovered, fits.error());
    if (!archive.ok()) return given_up(*recovered, archive.error());
    if (!http.ok()) return given_up(*recovered, http.error());
    if (recovered->is_new && !config.moved.empty()) return given_up(*recovered, nothing_moved(config));
    heap.return_freed();  // what reading the snapshot took, and nobody needs any more
    keep_freed_memory(static_cast<int>(config.memory.freed));
    auto corrupt = storage::read_mark(config.data_dir, storage::Mark::corrupt);
    if (!corrupt.ok()) return corrupt.error();
    const auto purged = read_purge_number(config);
    if (!purged.ok()) return purged.error();
    const auto offsite_copies = storage::read_mark(config.data_dir, storage::Mark::offsite);
    if (!offsite_copies.ok()) return offsite_copies.error();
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
         .timeouts = LinkTimeouts::for_election_timeout(config.election_timeout),
         .network = config.network});
    if (!loop.ok()) return given_up(*recovered, loop.error());
    const auto joined = join_if_told(config, *recovered);
    if (!joined.ok() && joined.error().code == Code::member_exists)
        return given_up(*recovered, joined.error());
    if (!joined.ok()) return joined.error();
    storage::Recovered& stored = recovered->recovered;
    history.start(config, stored.machine, is_restored || !(stored.last || stored.snapshot));
    Result<void> ran = run_node(config, line,
                                {*recovered, std::move(*corrupt), *purged, offsite_copies->value_or(""),
                                 **loop, **audit, archive->get(), history, published, stop_signal,
                                 reload_signal, heap, host, std::move(certificates)});
    if (*archive && !(*archive)->close_within(std::chrono::seconds{5})) {
        loop->reset();
        stop_at_once({Code::io, "the disk of " + std::string(config.archive_dir) +
                                    " hangs; the next start archives the entries that the log still has"});
    }
    return ran;
}

}  // namespace kvbus::kvd
