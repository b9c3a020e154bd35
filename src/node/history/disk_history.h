// Serves the requests for the history on disk, and has it recorded, copied and erased. Owned by the loop
// thread.
//
// A caller needs the permission that a watch of the same keys needs, when it asks and when it is answered.
// No reply has an erased change, even while the files still do.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "node/answers.h"
#include "node/auth/logged_restrictions.h"
#include "node/history/copier.h"
#include "node/history/recorder.h"
#include "node/node.h"

namespace kvbus::node {

class DiskHistory {
  public:
    using StatusSource = std::function<wire::NodeStatus()>;
    DiskHistory(const Config& config, Replica& replica, const LoggedRestrictions& restrictions,
                const Members& members, Peers& peers, Answers& answers, StatusSource status);

    void serve(const Requester& requester, const wire::DiskHistoryRequest& request);
    void serve(Instant now, const Requester& requester, const wire::TimelineRequest& request,
               bool has_caught_up);
    void serve(const Requester& requester, const wire::EraseDiskHistoryRequest& request);

    void on_request(NodeId from, const wire::HistoryRequest& request);
    void on_piece(Instant now, NodeId from, wire::HistoryPiece piece);

    void note_time(Instant now, bool has_caught_up) {
        if (recorder_) recorder_->note_time(now, replica_.machine.revision(), has_caught_up);
    }
    // A state that is not trusted is not recorded.
    void turn(Instant now, bool is_trusted, bool has_caught_up);
    [[nodiscard]] std::uint64_t files_to_erase() const;
    [[nodiscard]] Instant deadline() const { return deadline_; }
    void flush();

    // A power cut loses no recorded change before this revision.
    [[nodiscard]] Revision durable_end() const { return durable_end_; }
    // Call it in each turn until durable_end() is beyond that revision.
    void make_durable(Revision through);

  private:
    struct Waiting {
        Requester requester{};
        machine::OwnedSpan keys{};
        Revision from{};  // `from` and `reads` apply to a DiskHistoryRequest only.
        machine::Level reads{};
        std::optional<std::chrono::milliseconds> time{};  // Of TimesAround.
        Revision newest{};                 // The cluster's revision at that query; none: unknown.
        std::chrono::milliseconds step{};  // Of the clock, since that revision.
        NodeId peer{};                     // Of a HistoryRequest.
    };
    [[nodiscard]] Result<void> check_permission(const Waiting& waiting) const;
    [[nodiscard]] std::optional<wire::DiskHistoryReply> forbidden_part(const Waiting& waiting,
                                                                       Revision last) const;
    [[nodiscard]] wire::DiskHistoryReply without_erased(const Waiting& waiting,
                                                        wire::DiskHistoryReply reply) const;
    void pass_on_erasures();
    void ask(Waiting waiting, HistoryQuery query);
    void ask_for_self(std::optional<HistoryQuery> query);
    void answer(Instant now, const Waiting& waiting, HistoryAnswer answer);
    [[nodiscard]] wire::Timeline timeline_of(const Waiting& waiting,
                                             const std::vector<wire::TimeSpan>& spans) const;

    HistoryStore* store_;  // Null if the member has no history on disk.
    Replica& replica_;
    const LoggedRestrictions& restrictions_;
    Peers& peers_;
    Answers& answers_;
    StatusSource status_;
    std::optional<HistoryRecorder> recorder_;
    HistoryCopier copier_;
    std::optional<std::uint64_t> erasures_passed_on_;
    Revision durable_end_ = machine::revision_max;  // Stays revision_max without a recorder.
    Revision syncing_end_;                          // Set while a SyncFiles is not answered.
    bool is_trusted_ = false;                       // Both are those of the last turn.
    bool had_caught_up_ = false;
    std::deque<Waiting> waiting_;
    Instant deadline_ = never;
};

}  // namespace kvbus::node
