// How a node gets into a cluster that runs already: it asks one of the others, as a client does.
#pragma once

#include <kvbus/error.h>

#include "kvd/config.h"
#include "wire/log_record.h"

namespace kvbus::kvd {

// Who this node will be: the cluster of the node at --join, and an id that no node had before: a new one, or
// that of wire/announced_member.h. A witness that has lost its disk gets its former id.
// Errors: connection, timeout, wrong_cluster.
[[nodiscard]] Result<wire::Identity> newcomer(const Config& config);

enum class Joined : std::uint8_t { with_new_id, again };

// Has the cluster take it in as a learner; it must listen already. May be repeated.
// Errors: member_exists, member_not_found (it was removed),
// wrong_cluster, connection, timeout.
[[nodiscard]] Result<Joined> join(const Config& config, const wire::Identity& identity);

// The level of the cluster at --join; none when no node answers at once.
[[nodiscard]] machine::Level level_to_join(const Config& config);

// Of a node that belongs to a cluster and is told to join: wrong_cluster when that is another one. Nothing is
// wrong when nobody answers at once: whom it joined through may be long gone.
[[nodiscard]] Result<void> check_cluster(const Config& config, const wire::Identity& identity);

}  // namespace kvbus::kvd
