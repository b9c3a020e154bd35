// A queue that serves its callers equally, however much each of them has queued. Pure; owned by one thread.
//
// Hosts share the service, and the flows of a host share its part, both by deficit round robin (Shreedhar and
// Varghese, 1995). Newcomers get every second turn, so that a light caller does not wait for a whole round.
//
// Invariant: the items of one flow leave in the order of their arrival.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <queue>
#include <tuple>
#include <utility>
#include <vector>

#include "base/check.h"

namespace kvbus {

struct Flow {
    std::uint64_t host = 0;
    std::uint64_t id = 0;  // within the host, such as a connection
};

template <class Item>
class FairQueue {
    struct Entry {
        Item item;
        std::uint64_t cost = 0;
        std::uint64_t arrival = 0;
    };

  public:
    // An item's place in the queue, valid until the item leaves.
    struct Position {
        Flow flow;
        typename std::list<Entry>::iterator entry;
    };

    static constexpr std::uint64_t turn_cost = 8 << 10;  // the credit that a host or a flow gets in a round

    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::uint64_t cost() const { return cost_; }
    [[nodiscard]] bool has_host(std::uint64_t host) const { return hosts_.members.contains(host); }

    Position push(Flow flow, std::uint64_t cost, Item item) {
        Items& items = hosts_.join(flow.host).join(flow.id);
        items.entries.push_back({std::move(item), cost, ++arrivals_});
        items.cost += cost;
        cost_ += cost;
        ++size_;
        return {flow, std::prev(items.entries.end())};
    }

    void erase(const Position& position) {
        Round<Items>& flows = hosts_.members.at(position.flow.host).queue;
        release(flows.members.at(position.flow.id).queue.take(position.entry));
        flows.remove_if_empty(position.flow.id);
        hosts_.remove_if_empty(position.flow.host);
    }

    [[nodiscard]] Item pop() {
        KV_CHECK(!empty());
        return release(hosts_.pop());
    }

    // The predicate sees each item once.
    [[nodiscard]] std::vector<Item> take_if(const auto& is_taken) {
        std::vector<Item> taken;
        for_each_flow([&](Items& items, std::size_t /*flows*/) {
            for (auto next = items.entries.begin(); next != items.entries.end();)
                if (const auto entry = next++; is_taken(std::as_const(entry->item)))
                    taken.push_back(release(items.take(entry)));
        });
        if (!taken.empty()) hosts_.remove_empty();
        return taken;
    }

    // The cost of the selected flows. `selects` sees only the first item of each flow.
    [[nodiscard]] std::uint64_t cost_of_flows(const auto& selects) {
        std::uint64_t cost = 0;
        for_each_flow([&](const Items& items, std::size_t /*flows*/) {
            if (selects(items.entries.front().item)) cost += items.cost;
        });
        return cost;
    }

    // Takes the newest items of the flows that would wait longest, until the rest costs at most `cost_max`.
    // One item always stays.
    [[nodiscard]] std::vector<Item> take_excess(std::uint64_t cost_max) {
        return take_excess(cost_max, [](const Item&) { return true; });
    }

    // The same among the flows that cost_of_flows() counts.
    [[nodiscard]] std::vector<Item> take_excess(std::uint64_t cost_max, const auto& selects) {
        if (cost_ <= cost_max) return {};
        using Rank = std::tuple<std::uint64_t, std::uint64_t, std::size_t, Items*>;
        std::priority_queue<Rank> longest;
        const auto rank = [&](Items& items, std::size_t flows) {
            if (!items.empty())
                longest.emplace(items.cost * flows, items.entries.back().arrival, flows, &items);
        };
        std::uint64_t cost = 0;
        std::size_t size = 0;
        for_each_flow([&](Items& items, std::size_t flows) {
            if (!selects(std::as_const(items.entries.front().item))) return;
            cost += items.cost;
            size += items.entries.size();
            rank(items, flows);
        });

        std::vector<Item> taken;
        for (; cost > cost_max && size > 1; --size) {
            const auto [wait, arrival, flows, items] = longest.top();
            longest.pop();
            cost -= items->entries.back().cost;
            taken.push_back(release(items->take(std::prev(items->entries.end()))));
            rank(*items, flows);
        }
        hosts_.remove_empty();
        return taken;
    }

  private:
    struct Items {
        std::list<Entry> entries;
        std::uint64_t cost = 0;

        [[nodiscard]] bool empty() const { return entries.empty(); }
        [[nodiscard]] std::uint64_t next_cost() const { return entries.front().cost; }
        Entry pop() { return take(entries.begin()); }
        Entry take(typename std::list<Entry>::iterator position) {
            Entry entry = std::move(*position);
            entries.erase(position);
            cost -= entry.cost;
            return entry;
        }
        static void remove_empty() {}
    };

    // Each member is in exactly one of the two rings.
    template <class Queue>
    struct Round {
        static constexpr std::size_t newcomers = 0, regulars = 1;

        struct Member {
            Queue queue;
            std::uint64_t credit = turn_cost;
            std::size_t ring = newcomers;
            std::list<std::uint64_t>::iterator place;  // in that ring
        };

        std::map<std::uint64_t, Member> members;
        std::array<std::list<std::uint64_t>, 2> rings;
        std::size_t ring = newcomers;  // the one whose first member has the turn

        [[nodiscard]] bool empty() const { return members.empty(); }

        Queue& join(std::uint64_t key) {
            const auto [member, is_new] = members.try_emplace(key);
            if (is_new) member->second.place = rings[newcomers].insert(rings[newcomers].end(), key);
            return member->second.queue;
        }

        // Passes the turn on until a member can pay for its next item.
        std::uint64_t next_cost() {
            for (;;) {
                if (rings[ring].empty()) ring ^= 1;
                Member& first = members.at(rings[ring].front());
                const std::uint64_t cost = first.queue.next_cost();
                if (cost <= first.credit) return cost;
                const bool is_unused_first_turn = ring == newcomers && first.credit == turn_cost;
                first.credit += turn_cost;
                first.ring = regulars;
                rings[regulars].splice(rings[regulars].end(), rings[ring], rings[ring].begin());
                if (!is_unused_first_turn) ring ^= 1;
            }
        }

        Entry pop() {
            const std::uint64_t cost = next_cost();
            const auto first = members.find(rings[ring].front());
            first->second.credit -= cost;
            Entry entry = first->second.queue.pop();
            if (first->second.queue.empty()) {
                members.erase(first);
                rings[ring].pop_front();
                ring ^= 1;
            }
            return entry;
        }

        void remove_if_empty(std::uint64_t key) {
            const auto member = members.find(key);
            if (!member->second.queue.empty()) return;
            rings[member->second.ring].erase(member->second.place);
            members.erase(member);
        }

        void remove_empty() {
            for (auto& [key, member] : members)
                member.queue.remove_empty();
            for (auto& each : rings)
                std::erase_if(each, [this](std::uint64_t key) { return members.at(key).queue.empty(); });
            std::erase_if(members, [](const auto& member) { return member.second.queue.empty(); });
        }
    };

    // `visit` also gets the number of the host's flows.
    void for_each_flow(const auto& visit) {
        for (auto& [key, host] : hosts_.members)
            for (auto& [id, flow] : host.queue.members)
                visit(flow.queue, host.queue.members.size());
    }

    Item release(Entry entry) {
        cost_ -= entry.cost;
        --size_;
        return std::move(entry.item);
    }

    Round<Round<Items>> hosts_;
    std::size_t size_ = 0;
    std::uint64_t cost_ = 0;
    std::uint64_t arrivals_ = 0;
};

}  // namespace kvbus
