// Watch requests with the same range, options and position, which share one reply. Owned by the loop thread.
//
// Invariant: a group has at least one request, and holds all matching events from the cursor of each request
// up to the group's position.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "machine/key_span.h"
#include "node/pending.h"
#include "wire/client_frames.h"

namespace kvbus::node {

using WatchPosition = machine::EventPosition;

// The encoded events of one reply. A large event may be shared with other replies.
class WatchEvents {
  public:
    using Shared = std::shared_ptr<const wire::WatchReplyBuilder>;

    void add(const machine::Event& event, const wire::WatchRequest& options) { tail_.add(event, options); }
    void add(const wire::WatchReplyBuilder& encoded) { tail_.add(encoded); }
    void reserve(std::size_t bytes) { tail_.reserve(bytes); }
    void share(Shared encoded) {
        parts_bytes_ += tail_.bytes() + encoded->bytes();
        if (tail_.events() > 0)
            parts_.push_back(std::make_shared<wire::WatchReplyBuilder>(std::exchange(tail_, {})));
        parts_.push_back(std::move(encoded));
    }

    // Returns all events in one buffer, which is `scratch` if they have to be copied.
    [[nodiscard]] const wire::WatchReplyBuilder& joined(wire::WatchReplyBuilder& scratch) const {
        if (parts_.empty()) return tail_;
        if (parts_.size() == 1 && tail_.events() == 0) return *parts_.front();
        scratch.clear();
        for (const Shared& part : parts_)
            scratch.add(*part);
        scratch.add(tail_);
        return scratch;
    }
    [[nodiscard]] std::size_t bytes() const { return parts_bytes_ + tail_.bytes(); }
    [[nodiscard]] bool empty() const { return bytes() == 0; }

  private:
    std::vector<Shared> parts_;
    std::size_t parts_bytes_ = 0;
    wire::WatchReplyBuilder tail_;  // Events after those of parts_.
};

struct WatchGroup;
using WatchGroups = std::list<WatchGroup>;  // A group moves between its owners by splice().

struct WatchGroup {
    std::string key, range_end;
    wire::WatchRequest options;  // Range and position are cleared, and bytes_max is positive.
    WatchEvents events{};
    Revision last_event{};
    std::multimap<Instant, Requester> requesters{};  // Ordered by deadline.
    WatchPosition position{};                        // Stale while the group is in a WatchSet.
    bool has_lost_event = false;  // The event at `position` matches, but its values were dropped.

    // The group's position in its WatchSet.
    std::vector<WatchGroups::iterator>* bucket = nullptr;
    std::size_t index_in_bucket = 0;
    std::multimap<Instant, WatchGroups::iterator>::iterator by_deadline{};  // Valid only without events.

    [[nodiscard]] machine::KeySpan range() const { return {key, range_end}; }
    [[nodiscard]] bool is_full() const { return events.bytes() >= options.bytes_max; }
};

// Groups whose replies are complete, and wait to be sent.
struct WatchOutbox {
    WatchGroups groups;
    std::uint64_t bytes = 0;

    void add(WatchGroups complete) {
        for (const WatchGroup& group : complete)
            bytes += group.events.bytes();
        groups.splice(groups.end(), complete);
    }
};

}  // namespace kvbus::node
