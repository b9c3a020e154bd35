// Leases for the temporary keys of a load. The keys go when the leases are revoked, or within `ttl` after
// this process has died. Nothing is removed by its name, so no other key can be hit. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/lock.h>

namespace kvbus::bench {

// Returns `parent`, 64 random bits and a slash, so that no user or other run has the prefix.
[[nodiscard]] std::string unique_prefix(const std::string& parent);

class Leases {
  public:
    static constexpr std::chrono::seconds ttl{30};

    explicit Leases(Client& client) : client_(client) {}  // the client outlives it
    ~Leases() { (void)revoke(); }
    Leases(const Leases&) = delete;
    Leases& operator=(const Leases&) = delete;

    // Grants leases and keeps them alive. Returns a revision before any of their keys.
    Result<Revision> grant(std::uint32_t count);
    Result<void> revoke();  // after an error, the remaining leases expire

    [[nodiscard]] const std::vector<LeaseId>& ids() const { return ids_; }

  private:
    Client& client_;
    std::vector<LeaseId> ids_;
    std::vector<KeepAlive> keep_alives_;
};

}  // namespace kvbus::bench
