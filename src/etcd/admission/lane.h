// The credit for one resource, and the fair queue of the calls that wait for it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/check.h"
#include "base/queues/fair_queue.h"

namespace kvbus::etcd::admission {

class Ticket;

class Lane {
  public:
    struct Amount {
        std::size_t calls = SIZE_MAX;
        std::uint64_t cost = UINT64_MAX;
    };

    // A ticket's place in the queue. It must not move while the ticket waits.
    struct Place {
        Ticket* ticket = nullptr;
        Flow flow{};
        std::uint64_t cost = 0;
        std::size_t arrival = 0;  // index in `arrivals_`, until `queued` is set
        std::optional<FairQueue<Place*>::Position> queued{};
    };

    explicit Lane(Amount first_limit) : limit(first_limit) {}

    Amount limit;  // The last call may exceed its cost, so that a call of any size fits.

    [[nodiscard]] const Amount& used() const { return used_; }
    [[nodiscard]] std::size_t waiting() const { return waiting_; }
    [[nodiscard]] std::uint64_t arrived_cost() const { return arrived_cost_; }  // since serve()
    [[nodiscard]] bool has_credit() const { return used_.calls < limit.calls && used_.cost < limit.cost; }
    [[nodiscard]] bool is_due() const { return waiting_ > 0 && has_credit(); }

    void take(std::uint64_t cost) { used_ = {used_.calls + 1, used_.cost + cost}; }
    void give_back(std::uint64_t cost) {
        KV_CHECK(used_.calls > 0 && used_.cost >= cost);
        used_ = {used_.calls - 1, used_.cost - cost};
    }

    void join(Place& place) {
        place.arrival = arrivals_.size();
        place.queued.reset();
        arrivals_.push_back(&place);
        arrived_cost_ += place.cost;
        ++waiting_;
    }
    void leave(const Place& place) {
        if (place.queued) {
            queue_.erase(*place.queued);
        } else {
            arrivals_[place.arrival] = nullptr;
        }
        if (--waiting_ == 0) clear_arrivals();
    }

    // Calls `grant` for the next tickets while the credit and `cost_max` last. `grant` may join and leave.
    void serve(const auto& grant, std::uint64_t cost_max = UINT64_MAX) {
        for (std::uint64_t cost = 0; is_due() && cost < cost_max;) {
            if (!queue_.empty()) queue_arrivals();
            Place* next = queue_.empty() ? arrivals_[first_arrival_++] : queue_.pop();
            if (next == nullptr) continue;
            if (--waiting_ == 0) clear_arrivals();
            cost += next->cost;
            grant(*next->ticket);
        }
        queue_arrivals();
    }

  private:
    void queue_arrivals() {
        for (; first_arrival_ < arrivals_.size(); ++first_arrival_)
            if (Place* place = arrivals_[first_arrival_])
                place->queued = queue_.push(place->flow, place->cost, place);
        clear_arrivals();
    }
    void clear_arrivals() {
        arrivals_.clear();
        first_arrival_ = arrived_cost_ = 0;
    }

    Amount used_{0, 0};
    std::size_t waiting_ = 0;
    // Only calls that are not served at once pay for the fair queue. A null stands for a call that has left.
    std::vector<Place*> arrivals_;
    std::size_t first_arrival_ = 0;
    std::uint64_t arrived_cost_ = 0;
    FairQueue<Place*> queue_;
};

}  // namespace kvbus::etcd::admission
