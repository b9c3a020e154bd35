// Copies of compacted events that this node's watches have not read yet. Owned by the History.
//
// Compaction is replicated, so it cannot wait for the watches of one node. These copies are local: no
// outcome, hash or snapshot depends on them.
//
// When the copies exceed their limit, the oldest ones first lose large values and keep their keys. A burst of
// large puts then ends only the watches of those keys.
//
// Invariant: every event from first() on is either here or still in the History.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "machine/machine.h"

namespace kvbus::machine {

class RetainedEvents {
  public:
    static constexpr std::size_t bytes_max = 32 << 20;  // Beyond this size, the oldest copies are dropped.

    [[nodiscard]] EventPosition first() const { return first_; }
    [[nodiscard]] EventPosition end() const { return end_; }  // The History has all events from here on.

    // A snapshot may hold only a part of its compacted revisions.
    void begin_at(EventPosition position) { first_ = position; }

    // Events before `position` are no longer needed.
    void retain_from(EventPosition position);
    void limit(std::size_t bytes);  // Overrides bytes_max.
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    // The History releases its oldest event. `event` is called only when a copy is needed.
    void on_release(Revision revision, const auto& event) {
        if (revision != end_.revision) end_ = {revision};
        const EventPosition position{revision, end_.offset++};
        if (position < first_) return;
        if (position >= needed_) [[unlikely]]
            return add(position, event());
        first_ = end_;
    }

    // Returns false if `visit` has returned false.
    [[nodiscard]] bool visit(EventPosition from, const std::function<bool(const Event&)>& visit) const;

  private:
    struct Copy {
        EventPosition position;
        KeyValue record;
        std::optional<KeyValue> previous;
        bool has_values = true;
        [[nodiscard]] std::size_t bytes() const;
    };

    void add(EventPosition position, const Event& event);
    void drop_oldest();
    void trim_next();

    std::deque<Copy> copies_;
    std::size_t bytes_ = 0;
    std::size_t trimmed_ = 0;  // Number of copies, from the oldest on, that have no large value.
    std::size_t trimmed_bytes_ = 0;
    std::size_t limit_ = bytes_max;
    EventPosition first_;
    EventPosition end_;
    EventPosition needed_ = EventPosition::none();
};

}  // namespace kvbus::machine
