// The clients that are notified when the members change. Without that, an idle client could miss the
// replacement of every node that it knows. Owned by the loop thread.
#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "base/time.h"
#include "node/ports.h"

namespace kvbus::node {

class Subscribers {
  public:
    static constexpr Duration period = std::chrono::minutes{2};  // A subscription lasts one or two.
    static constexpr std::size_t per_period_max = 16'384;

    void add(const Route& route) {
        if (route.single || current_.size() >= per_period_max) return;
        former_.erase(route.address.view());
        current_.emplace(route.address.view(), route);
    }
    void turn(Instant now) {
        if (now < period_end_) return;
        period_end_ = now + period;
        former_ = std::exchange(current_, {});
    }
    void for_each(const auto& visit) const {
        for (const Routes* routes : {&current_, &former_})
            for (const auto& [address, route] : *routes)
                visit(route);
    }

  private:
    using Routes = std::map<std::string_view, Route>;  // The key views the route's shared bytes.

    Routes current_, former_;
    Instant period_end_{};
};

}  // namespace kvbus::node
