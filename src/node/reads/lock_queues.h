// Lock and election requests (machine::Campaign) that wait until their key is the first of its queue. A new
// key never precedes an existing one, so a queue caches its first key, and is only examined again when that
// key is deleted. Owned by the loop thread.
//
// Invariant, between iterations: the key of each queued waiter exists, and was created at the revision of the
// waiter's token. The first key of each queue exists, and belongs to no waiter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "machine/machine.h"
#include "node/answers.h"
#include "node/pending.h"

namespace kvbus::node {

class LockQueues {
  public:
    explicit LockQueues(std::uint64_t requests_max) : requests_max_(requests_max) {}

    [[nodiscard]] bool can_admit() const { return waiters_.size() < requests_max_; }

    // `outcome` is a successful campaign. It may come from the leader, and so be ahead of the local state.
    void add(Requester requester, Instant deadline, machine::Outcome outcome);

    void on_change(const machine::Event& event);
    void on_gap(const machine::Gap& gap);
    // Makes every waiter look up its key and its permission again.
    void restart();

    void refuse_all(const Error& error, Answers& answers);

    // Answers the waiters that are first, lost their key or timed out. Call it after on_change().
    void answer(Instant now, const machine::Machine& machine, Answers& answers);

    [[nodiscard]] Instant deadline() const {
        return by_deadline_.empty() ? never : by_deadline_.begin()->first;
    }
    [[nodiscard]] std::size_t size() const { return waiters_.size(); }
    [[nodiscard]] bool has_waiters() const { return !waiters_.empty(); }

  private:
    struct Waiter;
    using Waiters = std::list<Waiter>;
    using Deadlines = std::multimap<Instant, Waiters::iterator>;
    struct Queue {
        std::string name;
        std::string first;  // Empty while the first key has to be looked up.
        std::multimap<std::string, Waiters::iterator, std::less<>> waiting;  // Indexed by key.
    };
    // The map is ordered, so that the order of replies is deterministic.
    using Queues = std::map<std::string, Queue, std::less<>>;
    struct Waiter {
        Requester requester;
        machine::Outcome outcome;
        Deadlines::iterator by_deadline{};
        Queue* queue = nullptr;  // Null if the outcome is not applied here yet, or the key is deleted.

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
    Queues queues_;  // No queue is empty.
    std::multimap<std::string, Queue*, std::less<>> by_first_;
    std::vector<std::string> moved_;       // Names the queues whose first key was deleted.
    std::vector<Waiters::iterator> lost_;  // The keys of these waiters were deleted.
};

}  // namespace kvbus::node
