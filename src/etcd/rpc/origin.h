// The connection that a call arrives on. Owned by the loop thread.
#pragma once

#include <memory>
#include <string>

#include "etcd/limits/quota.h"
#include "etcd/rpc/read_window.h"

namespace kvbus::etcd {

class Call;

enum class PortKind : std::uint8_t {
    client,
    monitoring,  // serves no method
    peer,        // serves the methods with which scripts change the members
};

struct Origin {
    std::string host;
    std::string certificate_name{};  // empty unless the client's certificate names its user
    PortKind port = PortKind::client;
    std::shared_ptr<ReadWindow<Call>> range_streams;  // of a fixed size
    std::shared_ptr<ReadWindow<Call>> reads = std::make_shared<ReadWindow<Call>>();
    // Its part of each quota of SharedState.
    Quota::Account held_bytes = std::make_shared<std::size_t>();
    Quota::Account waiting_calls = std::make_shared<std::size_t>();
    Quota::Account waiting_bytes = std::make_shared<std::size_t>();
};

}  // namespace kvbus::etcd
