// The requests of the uploader of an off-site copy (PROTOCOL.md). Plain data.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/types.h>

#include "raft/types.h"

namespace kvbus::wire {

// Names a committed entry and the whole log before it, also among histories that have parted (founding.h).
// An epoch includes the no-ops that lead up to it.
struct LogPlace {
    Index index;
    std::uint64_t epoch = 0;

    friend bool operator==(const LogPlace&, const LogPlace&) = default;
};

// A linearizable read of the applied log. The error is `compacted` unless the member's log continues from
// `after`. Without an index, the reply has no entries.
struct LogRequest {
    LogPlace after;
};

struct LogPiece {
    Header header{};
    std::uint64_t founding = 0;
    std::uint64_t epoch = 0;  // All entries belong to it.
    // No later entry has changed the state, so the hash is that after the last one.
    bool is_complete = false;
    std::uint64_t state_hash = 0;
    // The member's cluster time, and how long ago the entry that set it was applied at the latest.
    std::chrono::milliseconds cluster_time{};
    std::chrono::milliseconds idle{};
    std::vector<raft::Entry> entries{};  // Sent without their indexes.
};

constexpr std::size_t offsite_copies_max = 8;
constexpr std::size_t offsite_url_bytes_max = 1024;
constexpr std::chrono::minutes offsite_age_max{5};  // Beyond it, doctor warns.

// What an uploader tells each member regularly, and what a member's status says of a copy.
struct OffsiteCopy {
    std::string url;
    std::uint64_t uploader = 0;  // A random id. In a status, it is the one that shall upload, or 0.
    // A value stays in the copy for so long after it has left the cluster; 0: for ever.
    std::chrono::milliseconds retention{};
    // The copy has all writes up to so long ago. If that is unknown, a member counts from its first sight.
    std::chrono::milliseconds age{};
    bool is_age_known = false;
    bool is_failing = false;  // The uploader's last request to the store has failed.
};

// The reply is the member's status.
struct OffsiteReport {
    OffsiteCopy copy;
    std::chrono::milliseconds timeout{};  // Another uploader takes over after so much silence.
    bool forgets = false;                 // The copy is given up.
};

}  // namespace kvbus::wire
