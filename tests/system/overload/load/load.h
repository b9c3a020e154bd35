// Puts at a fixed rate, whatever the server makes of them, or with a fixed number in flight.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/time.h"

namespace kvbus::overload {

struct Plan {
    std::string endpoint;  // a URL for the native protocol, or HOST:PORT for etcd's API
    std::size_t connections = 1;
    std::size_t value_bytes = 100;
    Duration timeout{};
};

// Gets "ok" or the kind of the failure, on any thread.
using OnEnd = std::function<void(const std::string& outcome)>;

class Sender {
  public:
    virtual ~Sender() = default;
    virtual void put(const std::string& key, OnEnd on_end) = 0;
    virtual void get(const std::string& key, OnEnd on_end) = 0;
    virtual void run(Duration time) = 0;  // Transfers what it can, and waits at most this long.
};

[[nodiscard]] std::unique_ptr<Sender> etcd_sender(const Plan& plan);
[[nodiscard]] std::unique_ptr<Sender> native_sender(const Plan& plan);

}  // namespace kvbus::overload
