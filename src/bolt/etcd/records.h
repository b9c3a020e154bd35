// Decodes the items in the buckets of an etcd snapshot. Pure; the bytes are not trusted. Errors: damaged.
#pragma once

#include <chrono>
#include <string_view>

#include <kvbus/error.h>

#include "wire/snapshot.h"

namespace kvbus::bolt {

// Decodes a key of the bucket "key", or a compacted revision in "meta".
[[nodiscard]] Result<Revision> decode_revision(std::string_view revision_key);

// Returns views into an item of the bucket "key". Errors: also unsupported (it is too long for kvbus).
[[nodiscard]] Result<machine::Record> decode_change(std::string_view revision_key, std::string_view message);

struct EtcdLease {
    LeaseId id;
    std::chrono::milliseconds ttl{};
    machine::ClusterTime deadline{};
};
// Decodes a value of the bucket "lease".
[[nodiscard]] Result<EtcdLease> decode_lease(std::string_view message);

}  // namespace kvbus::bolt
