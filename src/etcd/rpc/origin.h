// The connection that a call arrives on. Owned by the loop thread.
#pragma once

#include <memory>
#include <string>

#include "etcd/limits/quota.h"
#include "etcd/monitoring/client_table.h"
#include "etcd/rpc/call_backlog.h"
#include "etcd/rpc/read_window.h"

namespace kvbus::etcd {

class Call;

enum class PortKind : std::uint8_t {
    client,
    monitoring,  // The port serves no method.
    peer,        // The port serves the methods with which scripts change the members.
};

struct Origin {
    std::string host;
    std::string certificate_name{};  // the common name, if the client has sent a certificate
    PortKind port = PortKind::client;
    std::shared_ptr<ClientRecord> client = std::make_shared<ClientRecord>();
    std::shared_ptr<ReadWindow<Call>> reads = std::make_shared<ReadWindow<Call>>();
    std::shared_ptr<CallBacklog::Account> backlog = std::make_shared<CallBacklog::Account>();
    // These are the connection's accounts with the quotas of SharedState.
    Quota::Account held_bytes = std::make_shared<std::size_t>();
    Quota::Account waiting_calls = std::make_shared<std::size_t>();
    Quota::Account waiting_bytes = std::make_shared<std::size_t>();
};

}  // namespace kvbus::etcd
