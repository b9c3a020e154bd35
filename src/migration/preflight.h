// Checks whether kvbus can take etcd's data and its place. Changes nothing.
#pragma once

#include "bolt/etcd/snapshot.h"
#include "migration/members/client_urls.h"
#include "migration/members/etcd_members.h"
#include "migration/target.h"

namespace kvbus::migration {

// Logs the snapshot's contents. Errors: unsupported, too_large or no_space, with the remedy; those of Target.
[[nodiscard]] Result<void> check_fit(const bolt::EtcdSnapshot& snapshot, Target& target,
                                     const wire::NodeStatus& status);

struct Clusters {
    EtcdMembers etcd;
    ClientUrls kvbus_urls;
};

// Checks and logs every member of both. Errors: those of the checks in members/.
[[nodiscard]] Result<Clusters> check_clusters(const Options& options, Source& source, Target& target);

}  // namespace kvbus::migration
