#include "storage/wal/log_map.h"

#include <iterator>

namespace kvbus::storage {
namespace {

constexpr std::uint64_t seek_distance = 128 << 10;

}  // namespace

void LogMap::begin_run(const wire::LogRun& run) {
    points_.erase(points_.lower_bound(run.first), points_.end());
    points_[run.first] = {run.position, true};
}

void LogMap::note(Index index, wire::WalPosition batch) {
    const auto near = seek(index);
    if (near && batch >= wire::WalPosition{near->position.segment, near->position.offset + seek_distance})
        points_[index].position = batch;
}

void LogMap::drop_before(Index first) {
    const auto near = seek(first);
    if (!near) return;
    points_.erase(points_.begin(), points_.find(near->first))->second.begins_run = true;
}

std::optional<wire::LogRun> LogMap::seek(Index index) const {
    const auto after = points_.upper_bound(index);
    if (after == points_.begin()) return std::nullopt;
    const auto& [first, point] = *std::prev(after);
    return wire::LogRun{first, point.position};
}

bool LogMap::begins_run(Index index) const {
    const auto point = points_.find(index);
    return point != points_.end() && point->second.begins_run;
}

std::vector<wire::LogRun> LogMap::runs() const {
    std::vector<wire::LogRun> runs;
    for (const auto& [first, point] : points_)
        if (point.begins_run) runs.push_back({first, point.position});
    return runs;
}

}  // namespace kvbus::storage
