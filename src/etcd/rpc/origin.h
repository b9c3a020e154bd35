// The connection that a call arrives on. Owned by the loop thread.
#pragma once

#include <memory>
#include <string>

#include "client/extensions.h"
#include "etcd/admission/admission.h"
#include "etcd/monitoring/client_table.h"

namespace kvbus::etcd {

enum class PortKind : std::uint8_t {
    client,
    monitoring,  // The port serves no method.
    peer,        // The port serves the methods with which scripts change the members.
};

// The identity of a connection's latest call, and the client that acts as it. Most connections have only one.
struct Actor {
    client::Identity identity;
    bool is_root = false;
    std::shared_ptr<Client> client;
};

// Calls share it, since they may outlive their connection.
struct Origin {
    PortKind port = PortKind::client;
    std::string certificate_name{};  // the common name, if the client has sent a certificate
    ClientRecord client{};
    Actor actor{};
    admission::Account account{};
};

}  // namespace kvbus::etcd
