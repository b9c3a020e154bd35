// Checks which server answers at the client URLs that kvbus's members advertise. Read-only; one thread.
#pragma once

#include <cstdint>
#include <vector>

#include "migration/options.h"
#include "migration/target.h"

namespace kvbus::migration {

class ClientUrls {
  public:
    // Leaves out those of --skip-client-urls, and warns of those that only another host can reach.
    [[nodiscard]] static Result<ClientUrls> of(const Options& options, Target& target,
                                               std::uint64_t etcd_cluster);

    // Checks before the cutover that each URL is closed or etcd's. Warns if kvbus takes over no URL of etcd.
    [[nodiscard]] Result<void> check_available(const std::vector<EtcdUrl>& of_etcd) const;
    // Checks that etcd answers neither at these URLs nor at those of --from. Errors: in_use.
    [[nodiscard]] Result<void> check_no_etcd() const;
    // Waits until kvbus answers at each, with a leader and without an alarm, or until --timeout has passed.
    [[nodiscard]] Result<void> await_kvbus() const;

  private:
    ClientUrls(const Options& options, std::uint64_t etcd_cluster, std::uint64_t kvbus_cluster)
        : options_(&options), etcd_cluster_(etcd_cluster), kvbus_cluster_(kvbus_cluster) {}
    [[nodiscard]] Result<void> check_port(const EtcdUrl& url) const;
    [[nodiscard]] Result<void> check_serves(const EtcdUrl& url) const;

    const Options* options_;
    std::uint64_t etcd_cluster_;
    std::uint64_t kvbus_cluster_;
    std::vector<EtcdUrl> urls_;
};

// Errors: in_use, unless each URL of --from refuses connections; closed.
[[nodiscard]] Result<void> check_etcd_refuses(const Options& options);

}  // namespace kvbus::migration
