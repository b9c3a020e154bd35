// Requests for a lock or an election (machine::Campaign) that have their key in the queue of a name, and wait
// until it is first. Owned by the loop thread.
//
// A queue moves only when a key goes: no key of it can come before one that is there. So each queue remembers
// the key that is first, and is not looked at again before that one is removed, however many wait in it.
//
// Always true, but within a turn: a waiter in a queue has its key in the map, created at the revision of its
// token; the key that is first in a queue is in the map, and is no waiter's that waits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "machine/machine.h"
#include "node/answers.h"
#include "node/pending.h"

namespace kvbus::node {

class LockQueues {
  public:
    explicit LockQueues(std::uint64_t requests_max) : requests_max_(requests_max) {}

    [[nodiscard]] bool has_room() const { return waiters_.size() < requests_max_; }

    // A request came to this outcome, which is ok and has its place: here, or at the leader, whose map may
    // be ahead of this one.
    void add(Asker asker, Instant deadline, machine::Outcome outcome);

    void on_change(const machine::Event& event);
    void on_gap(const machine::Gap& gap);
    // Changes were applied that the history no longer holds.
    void lost_changes();

    // The map is not to be believed any more.
    void refuse_all(const Error& error, Answers& answers);

    // At the end of a turn, when on_change() has seen all changes: answers the waiters that are first, have
    // lost their key, or are out of time.
    void answer(Instant now, const machine::Machine& machine, Answers& answers);

    [[nodiscard]] Instant deadline() const {
        return by_deadline_.empty() ? never : by_deadline_.begin()->first;
    }
    [[nodiscard]] std::size_t size() const { return waiters_.size(); }
    [[nodiscard]] bool anyone_waits() const { return !waiters_.empty(); }

  private:
    struct Waiter;
    using Waiters = std::list<Waiter>;
    using Deadlines = std::multimap<Instant, Waiters::iterator>;
    struct Queue {
        std::string name;
        std::string first;  // its key; empty: to be looked up
        std::multimap<std::string, Waiters::iterator, std::less<>> waiting;  // by their keys
    };
    // In order, since all of them may be answered in one turn, and the same must always come of the same.
    using Queues = std::map<std::string, Queue, std::less<>>;
    struct Waiter {
        Asker asker;
        machine::Outcome outcome;
        Deadlines::iterator by_deadline{};
        Queue* queue = nullptr;  // none: the map is not as far as the outcome, or the key is gone

        [[nodiscard]] const machine::CampaignAnswer& place() const {
            return std::get<machine::CampaignAnswer>(outcome.answer->body);
        }
    };

    void enter(Waiters::iterator waiter, const machine::Machine& machine, Answers& answers);
    void look_up(Queue& queue, const machine::Machine& machine);
    void win_first(Queue& queue, Answers& answers);
    void lose(Waiters::iterator waiter, Answers& answers);
    void forget(Waiters::iterator waiter);
    void drop_if_empty(Queue& queue);

    std::uint64_t requests_max_;
    Waiters waiters_;
    Deadlines by_deadline_;
    std::list<Waiters::iterator> arrived_;
    Queues queues_;  // in which somebody waits
    std::multimap<std::string, Queue*, std::less<>> by_first_;
    std::vector<std::string> moved_;       // names of queues whose first key went
    std::vector<Waiters::iterator> lost_;  // whose key went
};

}  // namespace kvbus::node
