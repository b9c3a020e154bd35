#include "node/health/full_disk.h"

#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/sometimes.h"

namespace kvbus::node {

void FullDisk::turn(Instant now) {
    measure(now);
    measured_for_writes_ = never;  // Applied entries or new settings may change the result.
    most_have_room_ = replica_.core.most_have_room();
    if (replica_.leads()) hand_over_if_full(now);
}

void FullDisk::measure(Instant now) {
    // Space that an export has taken raises no alarm, since the next write frees it.
    const bool sets_aside = !governor_.may_have_export() || alarms_.is_raised(AlarmType::no_space);
    alarms_.measure(now, disk_.usage(), replica_.machine.memory_bytes(),
                    sets_aside ? governor_.plan().set_aside_bytes : 0);
    replica_.core.set_room(alarms_.room());
}

void FullDisk::hand_over_if_full(Instant now) {
    if (!alarms_.is_raised(AlarmType::no_space)) return;
    if (mutated(Mutant::full_leader_stays)) return;
    const auto successor = succession_.next(now, replica_.core.status(), replica_.core.membership());
    if (!successor || !replica_.core.hand_over(now, *successor).ok()) return;
    sometimes(Sometimes::leader_without_room_hands_over);
    log_info("member " + config_.name + " lacks room on its disk, and hands over its leadership to " +
             members_.name_of(*successor));
}

// Only a leader's disk matters, since other nodes forward their writes. Memory is equally full on all nodes.
std::optional<Error> FullDisk::refusal_of_write(Instant now, const machine::Change& change) {
    if (std::exchange(measured_for_writes_, now) != now) measure(now);
    if (auto refusal = replica_.leads() ? refusal_by_disks(now, change) : std::nullopt) return refusal;
    return alarms_.refusal_by_memory(change);
}

std::optional<Error> FullDisk::refusal_by_disks(Instant now, const machine::Change& change) {
    if (auto refusal = alarms_.refusal_by_disk(change)) {
        hand_over_if_full(now);
        if (!succession_.is_in_progress(now)) return refusal;
        return Error{Code::unavailable,
                     "member " + config_.name +
                         " lacks room on its disk, and hands over its leadership to one that "
                         "has some; try again in a moment"};
    }
    if (most_have_room_ || !machine::may_grow(change) || replica_.core.most_have_room()) return std::nullopt;
    sometimes(Sometimes::write_refused_since_most_lack_room);
    return Error{Code::no_space, "most members lack room on their disks: " + full_member_names() +
                                     "; make room there: until then only removals and compactions are taken"};
}

std::string FullDisk::full_member_names() const {
    std::string names = alarms_.room() == raft::Room::enough ? "" : config_.name;
    for (const auto& follower : replica_.core.status().followers) {
        if (follower.room == raft::Room::scarce || follower.room == raft::Room::none)
            names += (names.empty() ? "" : ", ") + members_.name_of(follower.id);
    }
    return names;
}

// During a leadership transfer the writes wait, and are answered when it ends.
std::optional<Error> FullDisk::refusal_of_unproposed_writes(Instant now) const {
    if (alarms_.room() != raft::Room::none || succession_.is_in_progress(now)) return std::nullopt;
    return alarms_.refusal_of_entries();
}

// A member with a full disk gets no entries until it has free space, so another one can answer sooner.
std::optional<Error> FullDisk::refusal_of_waiting_reads() const {
    if (alarms_.room() != raft::Room::none || replica_.leads()) return std::nullopt;
    return Error{Code::unavailable,
                 "member " + config_.name +
                     " has no room on its disk, and does not learn what is written now; ask another one"};
}

}  // namespace kvbus::node
