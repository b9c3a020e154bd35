#include "node/disk/purge.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"

namespace kvbus::node {
namespace {

constexpr Duration purge_retry_interval = std::chrono::milliseconds{100};
// Writers slow down for a member that is behind, so it rarely needs as long. kvctl waits for 30 s.
constexpr Duration reader_wait_max = std::chrono::seconds{20};

}  // namespace

void Purge::turn(Instant now) {
    const machine::Machine& machine = replica_.machine;
    if (step_ == Step::awaits_disk || !is_pending()) return;
    if (number_ != machine.purge_number()) {
        number_ = machine.purge_number();
        step_ = Step::awaits_release;
    }
    if (step_ == Step::awaits_release) {
        if (machine.has_compacted_values()) return;
        disk_.keep_spares(false);
        disk_.begin_purge();
        log_end_ = replica_.core.status().last;
        // A further erasure does not extend the wait of one that is incomplete.
        awaits_readers_until_ = std::min(awaits_readers_until_, now + reader_wait_max);
        step_ = Step::awaits_snapshot;
    }
    // A new leader may have truncated the log.
    log_end_ = std::min(log_end_, replica_.core.status().last);
    const bool has_snapshot = snapshots_.current_index() >= log_end_;
    snapshots_.take_for_purge(has_snapshot ? Index{} : log_end_);
    if (retry_at_ != never && now < retry_at_) return;
    retry_at_ = never;
    if (!has_snapshot) return;
    if (now < awaits_readers_until_ && has_reader()) {
        retry_at_ = now + purge_retry_interval;
        return;
    }
    disk_.finish_purge(number_);
    step_ = Step::awaits_disk;
}

// Without the earlier files, a follower that still reads them would need a snapshot, and would fall far
// behind. The wait does not delay the erasure as a whole, which that follower has to complete too.
bool Purge::has_reader() const {
    if (!replica_.leads()) return false;
    return replica_.core.log_needed_after(/*absent_min=*/log_end_).value_or(log_end_) < log_end_;
}

void Purge::finished(Instant now, const PurgeReport& report) {
    KV_CHECK(step_ == Step::awaits_disk && report.number == number_, "the disk reports another purge");
    if (!report.is_complete) {
        step_ = Step::awaits_snapshot;
        retry_at_ = now + purge_retry_interval;
        return;
    }
    step_ = Step::idle;
    awaits_readers_until_ = never;
    purged_ = number_;
    log_info("member " + config_.name + " has replaced its log and its snapshot after an erasure");
}

}  // namespace kvbus::node
