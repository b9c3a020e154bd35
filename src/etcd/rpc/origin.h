// The connection that a call arrives on. Owned by the loop thread.
#pragma once

#include <memory>
#include <string>

#include "etcd/admission/admission.h"
#include "etcd/monitoring/client_table.h"

namespace kvbus::etcd {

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
    std::shared_ptr<admission::Account> account = std::make_shared<admission::Account>();
};

}  // namespace kvbus::etcd
