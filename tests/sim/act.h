// What a person does to a simulated cluster. A fault draws its victim; an act names it. Plain data, and the
// pure functions that read it. tools/kvlab/STORIES.md has the words.
#pragma once

#include <bitset>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/time.h"

namespace kvbus::sim {

enum class Verb : std::uint8_t {
    // processes
    crash,
    crash_in_sync,
    start,
    pause,
    resume,
    // links
    cut,
    connect,
    // messages
    lose,
    repeat,
    hold,
    release,
    drop,
    // disks
    slow_disk,
    stall_disk,
    fail_sync,
    fill_disk,
    repair_disk,
    wipe,
    // members
    add,
    learn,
    remove,
    replace,
    lead,
    // calls
    put,
    increment,
    erase,
    get,
    local_get,
    grant,
    keep_alive,
    lease_status,
};

// Directed links between nodes.
struct Links {
    using Nodes = std::bitset<16>;  // by number; all of them are set for `*`
    Nodes from, to;
    bool both_ways = false;

    [[nodiscard]] bool contain(NodeId sender, NodeId receiver) const;
    friend bool operator==(const Links&, const Links&) = default;
};

struct Act {
    Duration at{};     // a whole microsecond; the act comes after all that is due by then
    std::string text;  // as it was written
    Verb verb = Verb::crash;
    NodeId node;  // A call goes only to this node, unless it is zero.
    NodeId successor;
    Links links;
    std::string message_kind;  // as raft::kind_of(); empty: any but heartbeats and their replies
    std::uint64_t message = 0;
    std::uint64_t client = 0;  // 0: the act is no call
    std::string key, value;
    LeaseId lease;
    std::chrono::milliseconds ttl{};
    std::chrono::milliseconds timeout{3000};
    friend bool operator==(const Act&, const Act&) = default;
};

// `text` is a verb and its words. Errors: malformed, with the right form.
[[nodiscard]] Result<Act> parse_act(Duration at, std::string_view text);

// The highest number of a node that the act names; 0 when it names none.
[[nodiscard]] std::uint64_t highest_node_in(const Act& act);
[[nodiscard]] bool changes_members(const Act& act);

}  // namespace kvbus::sim
