// One Client, and the requests that make one operation of each workload. One thread at a time calls start().
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include <kvbus/client.h>

#include "base/random.h"
#include "kvbench/keys.h"
#include "kvbench/plan.h"

namespace kvbus::bench {

// The data that all connections of a load share.
struct Source {
    explicit Source(Plan the_plan);

    const Plan plan;
    const std::string noise;                 // values are cut out of it, so that making one costs nothing
    std::atomic<std::uint64_t> next_key{0};  // Workload::load only
};

class Connection {
  public:
    class Listener {
      public:
        // `error` is null after a success. Called on the Client's thread, or within start().
        virtual void ended(std::uint32_t slot, const Error* error) = 0;

      protected:
        ~Listener() = default;
    };

    Connection(Source& source, Share share, Listener& listener);

    // Starts an operation whose latency counts from `started`. Returns false at the end of the workload.
    [[nodiscard]] bool start(std::uint32_t slot, Instant started);

  private:
    void put(std::uint32_t slot, std::uint64_t key, std::string_view value);
    void get(std::uint32_t slot, std::uint64_t key, std::uint32_t records);
    void range(std::uint32_t slot);
    void txn(std::uint32_t slot);
    void lock(std::uint32_t slot);
    std::uint64_t random_key() { return random_.below(plan_.keys); }
    std::string_view random_value();
    std::string_view stamped_value(Instant started);

    Source& source_;
    const Plan& plan_;
    Share share_;
    Listener& listener_;
    Random random_;
    std::size_t next_value_ = 0;  // offset in the noise
    Key key_;
    std::string stamped_;
    PutOptions write_options_;
    GetOptions read_options_;
    std::unique_ptr<Client> client_;  // Declared last, because its callbacks use the other members.
};

}  // namespace kvbus::bench
