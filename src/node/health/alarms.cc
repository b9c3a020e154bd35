#include "node/health/alarms.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/log.h"
#include "base/sometimes.h"
#include "machine/machine.h"
#include "wire/node_status.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t hysteresis_divisor =
    20;  // An alarm clears 5 % past its threshold, so it does not flap.
constexpr std::uint64_t no_writes_divisor =
    4;  // Deletes need log space too. They stop at 1/4 of the minimum.
constexpr std::uint64_t no_entries_divisor = 8;  // Entries stop at 1/8 of the minimum, and resume at 1/4.

constexpr std::array<std::string_view, 5> names{"NOSPACE", "MEMORY", "CORRUPT", "SPLIT", wire::witness_alarm};

std::string mebibytes(std::uint64_t bytes) {
    return std::to_string(bytes >> 20) + " MiB";
}

}  // namespace

void Alarms::measure(Instant now, const Disk::Usage& disk, std::uint64_t memory,
                     std::uint64_t set_aside_bytes) {
    const std::uint64_t disk_free = std::min(disk.free_bytes, as_bytes(disk.free_files));
    disk_free_ = disk_free;
    set_aside_bytes_ = set_aside_bytes;
    free_files_ = disk.free_files;
    memory_ = memory;
    // A witness has reserved all that it will write, and refuses nothing. doctor reports its disk.
    if (is_witness_) return;
    const auto has_free = [&](std::uint64_t bytes) {
        return disk_free >= bytes && disk.free_bytes - bytes >= set_aside_bytes;
    };
    if (!has_free(limits_.disk_free_min)) {
        if (!is_raised(AlarmType::no_space)) raise(now, AlarmType::no_space, lack_of_space());
    } else if (is_raised(AlarmType::no_space) &&
               has_free(limits_.disk_free_min + limits_.disk_free_min / hysteresis_divisor)) {
        clear(AlarmType::no_space);
    }
    if (disk_free < limits_.disk_free_min / no_entries_divisor) {
        takes_entries_ = false;
    } else if (disk_free >= limits_.disk_free_min / no_writes_divisor) {
        takes_entries_ = true;
    }
    const std::uint64_t limit = memory_max();
    if (exhaustion_ || (limit > 0 && memory > limit)) {
        if (!is_raised(AlarmType::memory)) raise(now, AlarmType::memory, lack_of_memory());
    } else if (is_raised(AlarmType::memory) && (limit == 0 || memory <= limit - limit / hysteresis_divisor)) {
        clear(AlarmType::memory);
    }
}

std::uint64_t Alarms::memory_max() const {
    const auto [lower, higher] = std::minmax(limits_.memory_max, peer_memory_max_);
    return lower != 0 ? lower : higher;
}

// Scales free inodes to bytes, so that Disk::free_files_min corresponds to disk-free-min.
std::uint64_t Alarms::as_bytes(std::uint64_t files) const {
    constexpr std::uint64_t plenty = 2 * Disk::free_files_min;
    if (files >= plenty) return std::numeric_limits<std::uint64_t>::max();
    return limits_.disk_free_min / Disk::free_files_min * files;
}

void Alarms::raise(Instant now, AlarmType type, std::string message) {
    auto& raised = at(type);
    if (raised && raised->message == message) return;
    log_warn("alarm " + std::string(names[static_cast<std::size_t>(type)]) + ": " + message);
    raised = Raised{raised ? raised->since : now, std::move(message)};
}

void Alarms::clear(AlarmType type) {
    auto& raised = at(type);
    if (!raised) return;
    raised.reset();
    log_info("member " + name_ + ": alarm " + std::string(names[static_cast<std::size_t>(type)]) +
             " is over");
}

std::string Alarms::lack_of_space() const {
    if (disk_free_ == as_bytes(free_files_)) {
        return "the filesystem of member " + name_ + " takes only " + std::to_string(free_files_) +
               " more files, and the member keeps " + std::to_string(Disk::free_files_min) +
               " free; remove files there (df -i counts them): until then only removals and compactions are "
               "taken";
    }
    const std::string for_snapshot =
        set_aside_bytes_ >> 20 == 0
            ? "; "
            : ", and " + mebibytes(set_aside_bytes_) + " for its next snapshot; remove keys and compact, or ";
    return "member " + name_ + " has " + mebibytes(disk_free_) + " of disk left and keeps " +
           mebibytes(limits_.disk_free_min) + " free (--disk-free-min)" + for_snapshot +
           "make room on it: until then only removals and compactions are taken";
}

std::string Alarms::why_untrusted() const {
    if (is_witness_) return "member " + name_ + " is a witness, and has no data; ask another member";
    if (is_founded_twice_) return message(AlarmType::split);
    if (is_raised(AlarmType::corrupt)) return message(AlarmType::corrupt);
    return "member " + name_ + " is loading a snapshot; ask another member, or try again shortly";
}

std::string Alarms::lack_of_memory() const {
    const std::string until_then = ": until then only removals and compactions are taken";
    if (exhaustion_)
        return "member " + name_ + " has used up its --memory-budget, with " +
               mebibytes(exhaustion_->resident) + " of heap for a state of " + mebibytes(memory_) +
               "; remove keys or close connections until the heap is below " +
               mebibytes(exhaustion_->ends_below) + ", or give the member more memory" + until_then;
    const std::uint64_t limit = memory_max(),
                        excess = memory_ - std::min(memory_, limit - limit / hysteresis_divisor);
    return "member " + (limit == limits_.memory_max ? name_ : smallest_peer_) + " holds " +
           mebibytes(memory_) + " and may hold " + mebibytes(limit) + " (--memory-limit); remove keys of " +
           std::to_string((excess >> 10) + 1) +
           " KiB to get 5% below that, or raise the limit (kvbus-etcd: also --quota-backend-bytes)" +
           until_then;
}

std::optional<Error> Alarms::refusal_by_disk(const machine::Change& change) const {
    const bool is_last_reserve = disk_free_ < limits_.disk_free_min / no_writes_divisor;
    if (!is_raised(AlarmType::no_space) || !(machine::may_grow(change) || is_last_reserve))
        return std::nullopt;
    sometimes(Sometimes::write_refused_for_lack_of_space);
    return Error{Code::no_space, lack_of_space()};
}

std::optional<Error> Alarms::refusal_by_memory(const machine::Change& change) const {
    if (!is_raised(AlarmType::memory) || !machine::may_grow(change)) return std::nullopt;
    return Error{Code::no_space, lack_of_memory()};
}

raft::Room Alarms::room() const {
    if (!takes_entries_) return raft::Room::none;
    return is_raised(AlarmType::no_space) ? raft::Room::scarce : raft::Room::enough;
}

std::vector<Alarm> Alarms::list(Instant now) const {
    std::vector<Alarm> alarms;
    for (std::size_t i = 0; i < raised_.size(); ++i) {
        if (!raised_[i]) continue;
        const auto type = static_cast<AlarmType>(i);
        std::string message = raised_[i]->message;
        // A shortage is described as it is now, not as it was when its alarm was raised.
        if (type == AlarmType::no_space) message = lack_of_space();
        if (type == AlarmType::memory) message = lack_of_memory();
        alarms.push_back({std::string(names[i]),
                          std::chrono::duration_cast<std::chrono::milliseconds>(now - raised_[i]->since),
                          std::move(message)});
    }
    return alarms;
}

}  // namespace kvbus::node
