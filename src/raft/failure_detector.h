// Decides at a leader which members have failed, and keeps their health up to date (health.h). Only a leader
// may call these functions.
//
// Heartbeats and their replies share connections with entries and forwarded writes, and wait behind them. So
// a member is allowed a longer silence while many bytes are on its link. A pause of the leader itself counts
// against nobody.
#pragma once

#include "raft/state.h"

namespace kvbus::raft {

// Call it before Progress sees the reply.
void note_heartbeat_reply(State& state, Progress& follower, const HeartbeatReply& reply);
// The follower has acknowledged new entries, has moved a probe on, or has asked for a part of a snapshot.
void note_advance(State& state, Progress& follower, std::uint64_t bytes);
// The first entries had to wait until the vote was on the voter's disk, so its first round begins now.
void note_late_vote(State& state, NodeId voter);
void note_other_traffic(State& state, Progress& follower, std::uint64_t bytes);
void note_announced_frame(State& state, Progress& follower, Instant now, std::uint64_t bytes);
// Voters that have not answered the pre-vote are silent already. Otherwise a failover would take longer.
void note_absent_voters(State& state, NodeId lost_leader);

// Call it once after each round of inputs.
void update_health(State& state);

[[nodiscard]] bool is_silent(const State& state, const Progress& follower);
// Whether the follower lacks committed entries because its link or its disk carries fewer bytes than the
// writers produce. Long syncs alone do not saturate a follower, since its lag then stays level.
[[nodiscard]] bool is_saturated(const State& state, const Progress& follower);
// Whether the follower has answered as recently as a member with a good link always has.
[[nodiscard]] bool answers_promptly(const State& state, const Progress& follower);
[[nodiscard]] Duration silence_of(const State& state, const Progress& follower);
[[nodiscard]] bool is_own_disk_stalled(const State& state);

}  // namespace kvbus::raft
