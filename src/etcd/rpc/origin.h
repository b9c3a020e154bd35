// The connection that a call arrives on. Owned by the loop thread.
#pragma once

#include <memory>
#include <string>

#include "etcd/rpc/read_window.h"

namespace kvbus::etcd {

class Call;

struct Origin {
    std::string host;
    std::string certificate_name{};  // empty unless the client's certificate names its user
    bool is_monitoring = false;      // at listen-metrics-urls, which serves no method
    std::shared_ptr<ReadWindow<Call>> reads = std::make_shared<ReadWindow<Call>>();
};

}  // namespace kvbus::etcd
