// One call of Snapshot. Workers fetch one piece after the other, as fast as the client reads.
#include <utility>

#include "etcd/replies/stall_timer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "etcd/snapshot/snapshot_source.h"
#include "etcd/version.h"

namespace kvbus::etcd {
namespace {

constexpr int snapshots_max = 2;  // Half of the workers stay free for other jobs.

// status_of() would blame the request for these.
Status snapshot_status_of(const Error& why) {
    const bool is_ended = why.code == Code::too_large || why.code == Code::invalid_argument ||
                          why.code == Code::io || why.code == Code::no_space;
    return is_ended ? Status{GrpcCode::internal, "kvbus: " + why.message} : status_of(why);
}

// The reply's blob is empty at the end.
OrStatus<pb::SnapshotReply> next_reply_of(SnapshotSource& source, const Caller& caller) {
    Result<wire::DatabasePiece> piece = source.next(caller);
    if (!piece) return snapshot_status_of(piece.error());
    auto reply = reply_at<pb::SnapshotReply>(piece->revision);
    reply.set_blob(std::move(piece->bytes));
    reply.set_remaining_bytes(source.bytes_left());
    reply.set_version(std::string(etcd_version));
    return reply;
}

class SnapshotStream final : public Handler {
  public:
    explicit SnapshotStream(Call& call) : call_(call) {}

    void request(Message& /*message*/) override {
        if (call_.gateway().shared.snapshots >= snapshots_max) return call_.refuse(Refusal::streams);
        source_ = std::make_shared<SnapshotSource>(call_.gateway().shared.snapshots);
        drained();
    }

    void drained() override {
        if (!source_ || is_piece_in_flight_ || call_.output().is_congested()) return;
        is_piece_in_flight_ = true;
        call_.on_worker([source = source_](const Caller& caller) { return next_reply_of(*source, caller); },
                        [this](pb::SnapshotReply& piece) {
                            if (piece.blob().empty()) return call_.finish({});
                            call_.send(piece);
                            stall_.note_progress();
                            is_piece_in_flight_ = false;
                            drained();
                        });
    }

    // A client that has stopped reading must not keep one of the few snapshot slots.
    void tick(Instant now) override {
        if (is_piece_in_flight_) stall_.note_progress();
        if (source_ && stall_.has_expired(now)) call_.finish(errors::timed_out);
    }

    [[nodiscard]] bool delay_stop() override { return source_ != nullptr; }

  private:
    Call& call_;
    std::shared_ptr<SnapshotSource> source_;
    bool is_piece_in_flight_ = false;
    StallTimer stall_;
};

}  // namespace

std::unique_ptr<Handler> open_snapshot(Call& call) {
    return std::make_unique<SnapshotStream>(call);
}

}  // namespace kvbus::etcd
