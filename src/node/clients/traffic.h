// Tracks the requests in flight and their latencies. Owned by the loop thread.
//
// Consecutive requests of one type in a frame form a *burst*, unless they may visit many keys. Each Requester
// holds a Ticket, a counted reference to its burst. The burst ends with its last ticket, and all its requests
// get that latency, so no request has to read the clock.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include <kvbus/status.h>

#include "base/latencies.h"
#include "base/time.h"
#include "machine/key_span.h"
#include "node/ports.h"
#include "wire/client_frames.h"

namespace kvbus::node {

class Traffic;

struct Burst {
    Traffic* owner = nullptr;
    Instant arrived{};
    wire::RequestType type{};
    std::uint32_t connection = 0;
    std::uint32_t tickets = 0;
    std::uint32_t requests = 0;
    std::uint32_t bytes = 0;
    CredentialId by{};
    bool is_of_api = false;
    machine::OwnedSpan keys{};  // Holds the first request's keys, truncated.
};

// Returns the keys of a request, or the first ones of a transaction. Most other requests have none.
[[nodiscard]] machine::KeySpan keys_of(const wire::Request& request);

class Ticket {
  public:
    Ticket() = default;
    explicit Ticket(Burst* burst) : burst_(burst) {
        if (burst_ != nullptr) ++burst_->tickets;
    }
    Ticket(const Ticket& other) : Ticket(other.burst_) {}
    Ticket(Ticket&& other) noexcept : burst_(std::exchange(other.burst_, nullptr)) {}
    Ticket& operator=(Ticket other) noexcept {
        std::swap(burst_, other.burst_);
        return *this;
    }
    ~Ticket();

    [[nodiscard]] const Burst* burst() const { return burst_; }

  private:
    Burst* burst_ = nullptr;
};

// Traffic must outlive all tickets.
class Traffic {
  public:
    // Hands out the tickets of one frame.
    class Frame {
      public:
        Frame(Traffic& traffic, Instant now, const Route& route)
            : traffic_(traffic), now_(now), connection_(route.connection), is_of_api_(route.is_of_api) {}

        [[nodiscard]] Ticket add(const wire::Request& request, wire::RequestType type, CredentialId by,
                                 std::size_t bytes) {
            const bool is_alone = may_visit_many(request, type);
            const bool goes_on = !is_alone && burst_ != nullptr && burst_->type == type && burst_->by == by;
            Burst* burst = goes_on ? burst_ : begin(request, type, by, is_alone);
            ++burst->requests;
            burst->bytes += static_cast<std::uint32_t>(bytes);
            return Ticket(burst);
        }

      private:
        [[nodiscard]] static bool may_visit_many(const wire::Request& request, wire::RequestType type) {
            if (const auto* range = std::get_if<wire::RangeRequest>(&request.body))
                return !range->query.range_end.empty();
            if (type != wire::RequestType::remove) return type == wire::RequestType::txn;
            return !std::get<machine::Delete>(std::get<machine::Command>(request.body).operation)
                        .range_end.empty();
        }
        [[nodiscard]] Burst* begin(const wire::Request& request, wire::RequestType type, CredentialId by,
                                   bool is_alone);

        Traffic& traffic_;
        Instant now_;
        std::uint32_t connection_;
        bool is_of_api_;
        Burst* burst_ = nullptr;  // Further requests may join this burst.
        Ticket held_;             // Keeps burst_ alive until the end of the frame.
    };

    // Counts the bursts that have ended since the last call as ending now.
    using OnSlow = std::function<void(const Burst&, Duration took)>;
    void settle(Instant now, const OnSlow& on_slow);
    [[nodiscard]] bool is_settled() const { return ended_.empty(); }

    [[nodiscard]] const std::deque<Burst>& bursts() const { return bursts_; }
    [[nodiscard]] std::vector<RequestLatencies> latencies() const;
    [[nodiscard]] std::uint64_t slow_requests() const { return slow_requests_; }

  private:
    friend class Ticket;
    [[nodiscard]] Burst& take_unused();

    std::deque<Burst> bursts_;  // A burst without tickets has ended, and will be reused.
    std::vector<Burst*> unused_;
    std::vector<Burst*> ended_;
    std::array<Latencies, static_cast<std::size_t>(wire::last_request_type) + 1> by_type_;
    std::uint64_t slow_requests_ = 0;
};

inline Ticket::~Ticket() {
    if (burst_ != nullptr && --burst_->tickets == 0) burst_->owner->ended_.push_back(burst_);
}

}  // namespace kvbus::node
