// Runs a node: connects it to the bus, the disk, etcd's API and the signals.
#pragma once

#include <optional>
#include <string>

#include "admin/published.h"
#include "etcd/server.h"
#include "kvd/command_line.h"
#include "kvd/node_config.h"
#include "kvd/process_heap.h"
#include "kvd/running/host.h"
#include "process/signals.h"
#include "storage/log_store.h"

namespace kvbus::kvd {

// The resources that are opened before the node starts.
struct Opened {
    storage::LogStore::Opened& store;
    std::optional<std::string> corrupt;
    std::uint64_t purged;
    std::string offsite_copies;
    bus::Loop& bus;
    AuditLog& audit;
    storage::ArchiveWriter* archive;
    HostedHistory& history;
    admin::Published& published;
    const Signals& stop;
    const Signals& reload;
    ProcessHeap& heap;
    Host& host;
    std::optional<etcd::Certificates> certificates;  // of Config::api
};

// Returns after a signal, or with the error that has ended etcd's API.
[[nodiscard]] Result<void> run_node(const Config& config, const CommandLine& line, const Opened& opened);

[[noreturn]] void stop_at_once(const Error& error);
[[nodiscard]] Error removal_of(const Config& config);

}  // namespace kvbus::kvd
