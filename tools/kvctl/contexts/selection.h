// Which cluster a command is for. The manual has the order of flags, variables, contexts and key files.
//
// Invariant: a selection has a context's name only if it leads to that context's cluster.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "kvctl/contexts/contexts.h"
#include "kvctl/etcd_port/discovery.h"

namespace kvbus::kvctl {

class EtcdPort;

struct Selection {
    std::vector<std::string> endpoints;
    std::string keys{};                     // the path of the key file; empty: none
    std::shared_ptr<EtcdPort> etcd_port{};  // for client URLs, also those of the other members of a socket
    std::string user{};                     // NAME, or NAME:PASSWORD until the flags are checked
    std::string token{};                    // the token from the user's login
    std::string context{};
    bool uses_etcdctl_variables = false;
    bool ignores_etcdctl_endpoints = false;  // although no flag has chosen the cluster

    [[nodiscard]] bool is_at_etcd_port() const;
    [[nodiscard]] bool is_at_socket() const;
    [[nodiscard]] std::string endpoint_list() const;  // with commas between
};

// What the command line itself says.
struct SelectionFlags {
    Context given{};
    std::string context{};
    bool has_endpoints = false;       // even an empty list
    bool wants_tls = false;           // without any file
    bool wants_verification = false;  // whatever a variable or a context says
    Discovery discovery{};
    bool reads_contexts = true;
    Duration dial_timeout{};
};

// `shell` is the selection of the shell that runs the command, if any. It warns about settings that it
// ignores. Errors: invalid_argument.
[[nodiscard]] Result<Selection> select_cluster(const SelectionFlags& flags, const Selection* shell);

// A kvd is often named in both ways, so only its member list shows whether ETCDCTL_ENDPOINTS contradicts. It
// does not wait.
void warn_of_etcdctl_endpoints(const Selection& selection, Client& client);

// Returns the context's name, or else the endpoints. The second form adds the id of the cluster reached.
[[nodiscard]] std::string cluster_name(const Selection& selection);
[[nodiscard]] std::string cluster_name(const Selection& selection, ClusterId reached);

[[nodiscard]] std::string environment_variable(const std::string& name);  // empty: it is not set
[[nodiscard]] std::string absolute_path(const std::string& path);         // An empty one stays empty.

}  // namespace kvbus::kvctl
