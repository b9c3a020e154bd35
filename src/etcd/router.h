// Gives a request to its method or its page, or refuses it. Owned by the loop thread.
#pragma once

#include <memory>
#include <string>

#include "etcd/gateway.h"
#include "etcd/http.h"
#include "etcd/read_window.h"

namespace kvbus::etcd {

// As Host::route. `certificate_name` is empty unless the client's certificate names its user. `reads` are
// those of its connection.
[[nodiscard]] std::shared_ptr<Receiver> route(Gateway& gateway, RequestHead head,
                                              const std::string& certificate_name,
                                              const std::shared_ptr<ReadWindow<Call>>& reads,
                                              Responder& responder);

}  // namespace kvbus::etcd
