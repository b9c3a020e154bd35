// Resolves host names asynchronously, since DNS may hang. No function blocks, not even the destructor.
//
// Owned by one thread. Each look-up runs on a detached thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"

namespace kvbus {

struct LookUp {
    std::string host;  // as it was asked for
    std::uint16_t port = 0;
    // The first address that accepted a connection, or else any; without brackets. It is empty on failure.
    std::string address;
    std::string failure;  // a readable reason for an empty address
};

class Resolver {
  public:
    Resolver();
    ~Resolver();
    Resolver(const Resolver&) = delete;
    Resolver& operator=(const Resolver&) = delete;

    // Starts a look-up, whose result take() returns. A look-up in flight is repeated only when it has hung
    // for so long that the name service may have recovered.
    void look_up(const std::string& host, std::uint16_t port, Instant now);

    [[nodiscard]] int fd() const;              // readable when take() has something
    [[nodiscard]] std::vector<LookUp> take();  // costs nothing when there is nothing

  private:
    struct Shared;
    struct InFlight {
        std::string host;
        std::uint16_t port;
        Instant since;
        Duration retry_delay;
    };

    std::shared_ptr<Shared> shared_;
    std::vector<InFlight> in_flight_;
};

// Whether the host is an IPv4 or IPv6 address, which need not be looked up.
[[nodiscard]] bool is_address(const std::string& host);

}  // namespace kvbus
