// Passes the selected cluster to the command of `lock`, `elect` or `watch`, in the variables of kvctl and
// etcdctl. Main thread.
//
// A kvctl in that command may name a cluster of its own. It then sees the variables as they were before, so
// that it never mixes the settings of two clusters.
#pragma once

#include <string>

#include "kvctl/child_process.h"
#include "kvctl/contexts/selection.h"

namespace kvbus::kvctl {

constexpr const char* login_variable = "KVBUS_LOGIN";  // See EtcdPort::share_login().
constexpr const char* server_name_variable = "KVBUS_SERVER_NAME";

[[nodiscard]] Environment with_selection(Environment environment, const Selection& selection);

// Restores the variables if the flags, or variables that were changed since, name a cluster. Otherwise it
// returns the parent's token, if any.
[[nodiscard]] std::string settle_inherited_selection(bool flags_name_cluster);
[[nodiscard]] bool is_selection_inherited();
// ETCDCTL_NAME, or what the parent has passed in its place.
[[nodiscard]] std::string etcdctl_variable(const std::string& name);

}  // namespace kvbus::kvctl
