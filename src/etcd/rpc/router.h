// Gives a request to its method or its page, or refuses it. Owned by the loop thread.
#pragma once

#include <memory>

#include "etcd/gateway.h"
#include "etcd/http/http.h"
#include "etcd/rpc/origin.h"

namespace kvbus::etcd {

// Implements Host::route.
[[nodiscard]] std::shared_ptr<Receiver> route(Gateway& gateway, RequestHead head,
                                              const std::shared_ptr<Origin>& origin, Responder& responder);

// In a flood, returns true for a gRPC call that route() would refuse, and counts that call.
[[nodiscard]] bool drops(Gateway& gateway, const RequestHead& head, Origin& origin);

}  // namespace kvbus::etcd
