// Serves the requests for the history on disk, and has it recorded. Owned by the loop thread.
//
// A caller needs the permission that a watch of the same keys needs, when it asks and when it is answered.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "node/answers.h"
#include "node/auth/logged_restrictions.h"
#include "node/history/recorder.h"
#include "node/node.h"

namespace kvbus::node {

class DiskHistory {
  public:
    using StatusSource = std::function<wire::NodeStatus()>;
    DiskHistory(const Config& config, Replica& replica, const LoggedRestrictions& restrictions,
                Answers& answers, StatusSource status);

    void serve(const Asker& asker, const wire::DiskHistoryRequest& request);
    void serve(const Asker& asker, const wire::TimelineRequest& request, bool has_caught_up);
    void serve(const Asker& asker, const wire::EraseDiskHistoryRequest& request);

    void note_time(bool has_caught_up) {
        if (recorder_) recorder_->note_time(replica_.machine.revision(), has_caught_up);
    }
    // A state that is not trusted is not recorded.
    void turn(Instant now, bool is_trusted);
    [[nodiscard]] Instant deadline() const { return deadline_; }
    void flush();

  private:
    struct Waiting {
        Asker asker;
        machine::OwnedSpan keys{};
        std::optional<std::chrono::milliseconds> time{};  // Of TimesAround.
        Revision newest{};  // The cluster's revision at that query; none: unknown.
    };
    [[nodiscard]] Result<void> check_permission(const Waiting& waiting) const;
    void ask(Waiting waiting, HistoryQuery query);
    void answer(const Waiting& waiting, const HistoryAnswer& answer);
    [[nodiscard]] wire::Timeline timeline_of(const Waiting& waiting,
                                             const std::vector<wire::TimeSpan>& spans) const;

    HistoryStore* store_;  // Null if the member has no history on disk.
    Replica& replica_;
    const LoggedRestrictions& restrictions_;
    Answers& answers_;
    StatusSource status_;
    std::optional<HistoryRecorder> recorder_;
    std::deque<Waiting> waiting_;
    Instant deadline_ = never;
};

}  // namespace kvbus::node
