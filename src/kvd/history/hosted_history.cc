#include "kvd/history/hosted_history.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/clock.h"

namespace kvbus::kvd {
namespace {

constexpr std::uint64_t history_bytes_default = std::uint64_t{2} << 30;
constexpr std::uint64_t disk_bytes_per_history_byte = 10;

}  // namespace

storage::HistoryBounds history_bounds(const Config& config, std::uint64_t disk_bytes) {
    const DiskHistorySettings& settings = config.disk_history;
    return {.age_max = settings.age_max,
            .bytes_max = settings.bytes_max.value_or(
                std::min(history_bytes_default, disk_bytes / disk_bytes_per_history_byte)),
            .disk_free_min = config.disk_free_bytes_min};  // Until the node's first turn.
}

// The data directory is locked by now.
void HostedHistory::will_replay(machine::Machine& machine) {
    KV_CHECK(!thread_, "startup applies an entry after start()");
    if (std::exchange(has_looked_, true) || !exists()) return;
    const Result<storage::HistoryFiles>& files = files_.emplace(storage::HistoryFiles::open(dir_));
    if (files && files->end()) machine.retain_unrecorded_events_from({files->end()});
}

void HostedHistory::start(const Config& config, machine::Machine& machine, bool is_new) {
    KV_CHECK(!thread_, "the history's files already belong to its thread");
    using enum DiskHistorySettings::Mode;
    const DiskHistorySettings::Mode mode = config.disk_history.mode;
    records_ = mode == on || (mode == automatic && (is_new || exists()));
    if (records_ || exists()) {
        if (!files_) files_.emplace(storage::HistoryFiles::open(dir_));
        Result<storage::HistoryFiles>& files = *files_;
        Result<void> ready = files ? Result<void>{} : files.error();
        // An empty history notes where it begins, so that a start after a crash retains the changes from
        // there.
        if (files && (is_new || !files->end()))
            ready = files->erase(Revision{std::max<std::uint64_t>(machine.compacted().value, 1) + 1});
        if (ready && is_new) ready = files->set_mark({});
        std::error_code unknown;
        const auto bounds = history_bounds(config, std::filesystem::space(dir_, unknown).capacity);
        if (ready) thread_ = std::make_unique<storage::HistoryThread>(std::move(*files), bounds);
        if (!ready) log_warn("the member runs without its history on disk: " + ready.error().message);
    }
    records_ = records_ && thread_;
    if (!records_) machine.retain_unrecorded_events_from(machine::EventPosition::none());
}

void HostedHistory::connect(node::Config& node, const Config& config) const {
    KV_CHECK(!records_ || thread_, "the member would retain changes that nothing records");
    node.history_store = thread_.get();
    node.records_history = records_;
    node.unrecorded_prefixes = config.disk_history.skipped_prefixes;
}

void HostedHistory::add_figures(wire::NodeStatus& status) const {
    // Files that could not be opened cannot be erased either.
    if (!thread_ && status.erasures > 0 && exists()) status.files_to_erase = 1;
    if (!thread_) return;
    const storage::HistoryFigures figures = thread_->figures();
    status.disk_history_enabled = records_ ? 1 : 0;
    status.disk_history_bytes = figures.bytes;
    if (!records_ || !figures.first) return;
    status.disk_history_first_revision = figures.first.value;
    status.disk_history_reach_ms =
        static_cast<std::uint64_t>(std::max<std::int64_t>((time_of_day() - figures.first_time).count(), 0));
}

bool HostedHistory::exists() const {
    std::error_code unknown;
    return std::filesystem::exists(dir_, unknown);
}

}  // namespace kvbus::kvd
