// Rewrites a client's frame of the native protocol for a connection that has the gateway's key, so that the
// client has exactly its rights of etcd's API. Pure; the bytes are not trusted.
//
// Invariant: every request that is passed on was decoded, and follows a bearer that this code has written.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/client_frames.h"

namespace kvbus::etcd {

struct RelayRules {
    wire::Bearer caller;
    bool has_anonymous_discovery = true;
    std::size_t request_bytes_max = wire::limits::usual_request_bytes;
    std::size_t txn_parts_max = wire::limits::usual_txn_parts;
    std::function<bool(std::size_t bytes)> has_quota_for = [](std::size_t) { return true; };
    Header header{};  // Refusals carry this header.
};

// A request about users and roles. While authentication is off, etcd lets everybody administer those.
struct AdministrativeRequest {
    wire::ReplyHead head;
    std::string as_caller;
    std::string as_root;  // With the root key. The node refuses this form if authentication is on by then.
};

struct RelayedFrames {
    std::vector<std::string> frames;
    std::vector<AdministrativeRequest> administrative;
    std::string refusals;  // A frame of refusals, to be sent back to the client.
};

[[nodiscard]] RelayedFrames relay_frame(std::string_view frame, const RelayRules& rules);

}  // namespace kvbus::etcd
