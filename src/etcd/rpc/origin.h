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

struct Origin {
    std::string host;
    std::string certificate_name{};  // the common name, if the client has sent a certificate
    PortKind port = PortKind::client;
    std::shared_ptr<ClientRecord> client = std::make_shared<ClientRecord>();
    std::shared_ptr<Actor> actor = std::make_shared<Actor>();
    std::shared_ptr<admission::Account> account = std::make_shared<admission::Account>();
};

}  // namespace kvbus::etcd
