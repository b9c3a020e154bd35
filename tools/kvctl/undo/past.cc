#include "kvctl/undo/past.h"

#include <algorithm>
#include <iterator>

#include "kvctl/change_history.h"

namespace kvbus::kvctl {
namespace {

class ClusterPast final : public Past {
  public:
    explicit ClusterPast(HistorySource& source) : source_(source) {}

    PageSource pages(const KeyRange& range, Revision at) override {
        return pages_at(source_, range.key, {.range_end = range.range_end, .revision = at, .with_ttl = true});
    }

    Result<void> visit(const KeyFilter& filter, Revision at, Revision until,
                       const VisitRecord& visit) override {
        return visit_replaced(source_, filter, at, until, visit);
    }

    Result<std::vector<WatchEvent>> versions(const std::string& key) override {
        std::vector<WatchEvent> versions;
        const HistoryRange all{.keys = {key, {}},
                               .patience = history_timeout,
                               .on_gap = [this](const HistoryGap& gap) { gaps_.push_back(gap); }};
        const Result<void> read = read_history(source_, all, [&](std::vector<WatchEvent>& events) {
            std::ranges::move(events, std::back_inserter(versions));
            return true;
        });
        if (!read) return read.error();
        return versions;
    }

    [[nodiscard]] std::vector<HistoryGap> gaps() const override { return gaps_; }

  private:
    HistorySource& source_;
    std::vector<HistoryGap> gaps_;
};

}  // namespace

std::unique_ptr<Past> past_of_cluster(HistorySource& source) {
    return std::make_unique<ClusterPast>(source);
}

}  // namespace kvbus::kvctl
