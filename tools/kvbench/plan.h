// The description of a load. Plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"

namespace kvbus::bench {

enum class Workload {
    put,       // overwrite a random key
    get,       // linearizable read of a random key
    sget,      // serializable read of a random key
    load,      // write every key once, then stop
    mixed,     // get or put, by chance
    range,     // linearizable read of consecutive keys
    txn,       // compare a random key, and overwrite it
    watch,     // put, with the start time in the value
    lock,      // acquire a lock, and release it
    failover,  // put, while the leader fails
};

constexpr std::uint32_t connection_clients_max = 16'384;  // calls that one Client carries at once

struct Plan {
    Workload workload = Workload::put;
    std::vector<ClientOptions> connections{};
    std::function<std::unique_ptr<Client>(const ClientOptions&)> make_client =
        [](const ClientOptions& options) { return std::make_unique<Client>(options); };
    std::uint32_t clients = 1;  // operations in flight, dealt out over the connections; with a rate, at most
    std::uint64_t rate = 0;     // operations per second over all connections; 0: a closed loop
    Duration tick = std::chrono::milliseconds{1};  // see Schedule::send_time()
    std::string prefix{};                          // of all keys and locks
    std::uint64_t keys = 1;
    std::uint64_t value_size = 0;
    std::uint32_t read_percent = 0;  // mixed
    std::uint64_t range_size = 1;    // range; at most `keys`
    std::uint32_t locks = 1;         // lock
    std::vector<LeaseId> leases{};   // lock: one for each client. Else none, or one for all written keys
};

// One connection's part of a plan. A slot is the place of one operation in flight.
struct Share {
    std::uint32_t connection = 0;    // index into Plan::connections
    std::uint32_t first_client = 0;  // the number of slot 0 among the slots of all connections
    std::uint32_t slots = 1;
};

}  // namespace kvbus::bench
