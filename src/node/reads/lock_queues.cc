#include "node/reads/lock_queues.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "machine/line.h"
#include "machine/permissions.h"

namespace kvbus::node {
namespace {

// A key has the form NAME/LEASE.
std::string_view queue_of(std::string_view key) {
    const auto slash = key.rfind('/');
    return key.substr(0, slash == std::string_view::npos ? 0 : slash);
}

bool key_exists(const machine::Machine& machine, const machine::CampaignAnswer& place) {
    const auto found = machine.range({.key = place.key});
    return !found.records.empty() && found.records[0].create_revision == place.token;
}

}  // namespace

void LockQueues::add(Requester requester, Instant deadline, machine::Outcome outcome) {
    const auto waiter = waiters_.insert(waiters_.end(), Waiter{std::move(requester), std::move(outcome)});
    waiter->by_deadline = by_deadline_.emplace(deadline, waiter);
    arrived_.push_back(waiter);
}

void LockQueues::on_change(const machine::Event& event) {
    if (event.is_put) return;
    const std::string_view key = event.record.key;
    if (const auto queue = queues_.find(queue_of(key)); queue != queues_.end()) {
        const auto [first, last] = queue->second.waiting.equal_range(key);
        for (auto waiting = first; waiting != last; ++waiting) {
            waiting->second->queue = nullptr;
            lost_.push_back(waiting->second);
        }
        queue->second.waiting.erase(first, last);
        drop_if_empty(queue->second);
    }
    const auto [first, last] = by_first_.equal_range(key);
    for (auto blocked = first; blocked != last; ++blocked) {
        sometimes(Sometimes::place_in_line_came_first);
        blocked->second->first.clear();
        moved_.push_back(blocked->second->name);
    }
    by_first_.erase(first, last);
}

void LockQueues::on_gap(const machine::Gap& gap) {
    const auto is_touched = [&](const Queues::value_type& queue) {
        const machine::LineRange line = machine::range_of_line(queue.first);
        return gap.touches({line.key, line.range_end});
    };
    if (std::ranges::any_of(queues_, is_touched)) restart();
}

void LockQueues::restart() {
    for (auto& [name, queue] : queues_) {
        queue.first.clear();
        for (auto& [key, waiter] : queue.waiting) {
            waiter->queue = nullptr;
            arrived_.push_back(waiter);
        }
    }
    queues_.clear();
    by_first_.clear();
    moved_.clear();
}

void LockQueues::answer(Instant now, const machine::Machine& machine, Answers& answers) {
    if (lost_.empty() && moved_.empty() && arrived_.empty() && by_deadline_.empty()) return;
    for (const auto waiter : std::exchange(lost_, {}))
        lose(waiter, answers);
    for (const auto& name : std::exchange(moved_, {})) {
        const auto queue = queues_.find(name);
        if (queue == queues_.end() || !queue->second.first.empty()) continue;
        look_up(queue->second, machine);
        win_first(queue->second, answers);
    }
    for (auto next = arrived_.begin(); next != arrived_.end();) {
        const auto arrived = next++;
        const auto waiter = *arrived;
        if (waiter->outcome.revision > machine.revision()) continue;
        arrived_.erase(arrived);
        enter(waiter, machine, answers);
    }
    while (!by_deadline_.empty() && by_deadline_.begin()->first <= now) {
        const auto waiter = by_deadline_.begin()->second;
        if (waiter->queue == nullptr) {
            answers.error(waiter->requester, Code::outcome_unknown,
                          "name: this member is behind the leader, and cannot tell who is first in the line; "
                          "campaign again");
        } else {
            sometimes(Sometimes::place_in_line_timed_out);
            answers.error(waiter->requester, Code::not_first,
                          "name: others are before " + waiter->place().key +
                              " in the line, which keeps its place; campaign again to go on waiting");
        }
        forget(waiter);
    }
}

void LockQueues::enter(Waiters::iterator waiter, const machine::Machine& machine, Answers& answers) {
    const machine::CampaignAnswer& place = waiter->place();
    if (waiter->requester.by) {
        const machine::LineRange line = machine::range_of_line(queue_of(place.key));
        const auto allowed = machine::check_access(machine.auth(), waiter->requester.by, Access::read_write,
                                                   {line.key, line.range_end});
        if (!allowed) {
            answers.error(waiter->requester, allowed.error());
            return forget(waiter);
        }
    }
    if (!key_exists(machine, place)) return lose(waiter, answers);
    const std::string name(queue_of(place.key));
    Queue& queue = queues_[name];
    queue.name = name;
    waiter->queue = &queue;
    queue.waiting.emplace(place.key, waiter);
    if (queue.first.empty()) look_up(queue, machine);
    win_first(queue, answers);
}

void LockQueues::look_up(Queue& queue, const machine::Machine& machine) {
    KV_CHECK(!queue.waiting.empty(), "an empty queue is dropped");
    const auto first = machine.first_of_line(queue.name);
    queue.first = first ? std::string(first->key) : queue.waiting.begin()->first;
    by_first_.emplace(queue.first, &queue);
}

// Retries may have left several requests for the same key.
void LockQueues::win_first(Queue& queue, Answers& answers) {
    auto winning = queue.waiting.equal_range(queue.first);
    if (mutated(Mutant::campaign_ignores_the_line)) winning = {queue.waiting.begin(), queue.waiting.end()};
    std::vector<Waiters::iterator> winners;
    for (auto waiting = winning.first; waiting != winning.second; ++waiting)
        winners.push_back(waiting->second);
    for (const auto winner : winners) {
        answers.outcome(winner->requester, winner->outcome);
        forget(winner);  // The last call may destroy the queue.
    }
}

void LockQueues::lose(Waiters::iterator waiter, Answers& answers) {
    sometimes(Sometimes::place_in_line_lost);
    answers.error(waiter->requester, Code::place_lost,
                  "name: the key " + waiter->place().key +
                      " is gone: its lease ended, or it was removed; campaign anew, with a lease that lives");
    forget(waiter);
}

void LockQueues::forget(Waiters::iterator waiter) {
    by_deadline_.erase(waiter->by_deadline);
    if (Queue* queue = waiter->queue) {
        auto waiting = queue->waiting.lower_bound(waiter->place().key);
        while (waiting->second != waiter)
            ++waiting;
        queue->waiting.erase(waiting);
        drop_if_empty(*queue);
    } else {
        arrived_.remove(waiter);
    }
    waiters_.erase(waiter);
}

void LockQueues::drop_if_empty(Queue& queue) {
    if (!queue.waiting.empty()) return;
    const auto [begin, end] = by_first_.equal_range(queue.first);
    const auto own = std::find_if(begin, end, [&](const auto& blocked) { return blocked.second == &queue; });
    if (own != end) by_first_.erase(own);
    queues_.erase(queues_.find(queue.name));
}

void LockQueues::refuse_all(const Error& error, Answers& answers) {
    for (const Waiter& waiter : waiters_)
        answers.error(waiter.requester, error);
    *this = LockQueues(requests_max_);
}

}  // namespace kvbus::node
