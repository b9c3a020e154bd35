// Builds a node's configuration from the settings and the resources of the process.
#pragma once

#include <string>

#include "bus/loop.h"
#include "kvd/audit_log.h"
#include "kvd/config.h"
#include "kvd/history/hosted_history.h"
#include "storage/archive/writer.h"
#include "storage/disk_thread.h"
#include "wire/log_record.h"

namespace kvbus::kvd {

// All referenced objects outlive the node.
struct Process {
    const bus::Loop& bus;
    const storage::DiskThread& disk;
    AuditLog& audit;
    storage::ArchiveWriter* archive;  // null: there is none
    const HostedHistory& history;
    std::string filesystem_warning;
};

// The part that follows from the settings alone.
[[nodiscard]] node::Config node_config(const Config& config, const wire::Identity& identity);
[[nodiscard]] node::Config node_config(const Config& config, const wire::Identity& identity,
                                       const Process& process);

}  // namespace kvbus::kvd
