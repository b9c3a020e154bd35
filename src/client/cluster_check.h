// Checks that the endpoints given to a client belong to one cluster, before its first call is sent. Otherwise
// the quickest node would decide where the data goes. Owned by one thread; no I/O, no clock.
//
// Each endpoint is asked as soon as it is connected. An endpoint that is down is not waited for, and a silent
// one only briefly. If such an endpoint turns out to be of another cluster, Endpoints passes over it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/time.h"
#include "client/endpoints.h"

namespace kvbus::client {

class ClusterCheck {
  public:
    // Checks the endpoints 1 to `count`; fewer than two pass at once. It takes only a part of
    // `connect_timeout`, the time for which a call waits to be sent.
    ClusterCheck(std::size_t count, Duration connect_timeout);

    [[nodiscard]] bool has_passed() const { return given_.empty(); }

    [[nodiscard]] bool has_question_for(EndpointId endpoint) const;
    void asked(Instant now, EndpointId endpoint);
    // A missing header means that the node refused the client, so that node accepts no data either.
    void answered(Instant now, EndpointId endpoint, std::optional<Header> header);
    void disconnected(EndpointId endpoint);

    [[nodiscard]] Instant deadline() const;  // when conclude() is due
    // On success `endpoints` learns what the nodes said. After wrong_cluster the check can be made again.
    [[nodiscard]] Result<void> conclude(Endpoints& endpoints);

  private:
    enum class Stage : std::uint8_t { unasked, down, asked, answered };
    struct Given {
        Stage stage = Stage::unasked;
        std::optional<Header> header;
    };

    [[nodiscard]] Result<void> compare(const Endpoints& endpoints) const;

    std::vector<Given> given_;  // by endpoint
    Duration timeout_;          // Counted from the first request.
    Instant asked_at_{};
    Instant deadline_ = never;
};

}  // namespace kvbus::client
