// Copies the history on disk that this member lacks from the other members, in the background. Owned by the
// loop thread.
//
// A *round* asks each member for each missing range. One piece is in flight at a time, and the link and the
// disks get as long a pause as that piece took. Rounds without a gain become rarer.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "node/history/history_store.h"
#include "node/membership/members.h"
#include "node/peers.h"

namespace kvbus::node {

class HistoryCopier {
  public:
    HistoryCopier(const Config& config, const Members& members, Peers& peers)
        : config_(config), members_(members), peers_(peers) {}

    // Each result is a query for the store, whose answer goes to on_missing() or on_stored(). `losses` is
    // HistoryStore::losses(), and `erasures` is the cluster's count of those.
    [[nodiscard]] std::optional<HistoryQuery> turn(Instant now, std::uint64_t losses, std::uint64_t erasures);
    [[nodiscard]] std::optional<HistoryQuery> on_piece(Instant now, NodeId from, wire::HistoryPiece piece);
    void on_missing(Instant now, const std::vector<wire::MissingHistory>& missing);
    void on_stored(Instant now, PieceOutcome outcome);

    [[nodiscard]] Instant deadline() const { return due_; }

  private:
    enum class Step : std::uint8_t {
        idle,     // Until the next round.
        pausing,  // Until the next request.
        awaits_piece,
        awaits_store,
    };
    struct Attempt {
        NodeId holder;
        wire::MissingHistory missing;
        std::uint64_t offset = 0;
    };
    void next_attempt(Instant now);
    void end_round(Instant now, Duration pause);

    static constexpr std::uint64_t piece_bytes_min = 16 << 10;
    static constexpr Duration round_pause_min = std::chrono::milliseconds{500};

    const Config& config_;
    const Members& members_;
    Peers& peers_;
    Step step_ = Step::idle;
    Instant due_ = at_once;
    std::deque<Attempt> attempts_;  // The rest of the round. The first one is in progress.
    wire::HistoryRequest request_;  // The last one.
    Instant requested_{};
    Instant round_ended_{};
    NodeId last_holder_;  // The member to ask first in the next round.
    std::uint64_t piece_bytes_ = piece_bytes_min;
    std::uint64_t losses_ = 0;
    Duration round_pause_ = round_pause_min;
};

}  // namespace kvbus::node
