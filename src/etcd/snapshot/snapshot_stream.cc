// One call of Snapshot. Workers fetch one piece after the other, as fast as the client reads.
#include <utility>

#include "client/extensions.h"
#include "etcd/pages.h"
#include "etcd/replies/stall_timer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "etcd/snapshot/snapshot_source.h"

namespace kvbus::etcd {
namespace {

constexpr int snapshots_max = 2;  // Half of the workers stay free for other jobs.

// The call and its worker share it, and the last of them ends the snapshot.
class OpenSnapshot {
  public:
    explicit OpenSnapshot(Gateway& gateway) : count_(gateway.shared.snapshots) { ++count_; }
    ~OpenSnapshot() {
        if (closer_) source_.close(*closer_);
        --count_;
    }
    OpenSnapshot(const OpenSnapshot&) = delete;
    OpenSnapshot& operator=(const OpenSnapshot&) = delete;

    // The reply's blob is empty at the end.
    OrStatus<pb::SnapshotReply> next(const Caller& caller) {
        if (!closer_) closer_ = client::acting_as(caller.client, caller.identity);
        Result<wire::DatabasePiece> piece = source_.next(caller);
        if (!piece) return failure_of(piece.error());
        auto reply = reply_at<pb::SnapshotReply>(piece->revision);
        reply.set_blob(std::move(piece->bytes));
        reply.set_remaining_bytes(source_.bytes_left());
        reply.set_version(std::string(etcd_version));
        return reply;
    }

  private:
    // status_of() would blame the request for these.
    static Status failure_of(const Error& why) {
        const bool is_ended = why.code == Code::too_large || why.code == Code::invalid_argument ||
                              why.code == Code::io || why.code == Code::no_space;
        return is_ended ? Status{GrpcCode::internal, "kvbus: " + why.message} : status_of(why);
    }

    std::atomic<int>& count_;
    SnapshotSource source_;
    std::unique_ptr<Client> closer_;  // It has the caller's identity, and outlives the call.
};

class SnapshotStream final : public Handler {
  public:
    explicit SnapshotStream(Call& call) : call_(call) {}

    void request(Message& /*message*/) override {
        if (call_.gateway().shared.snapshots >= snapshots_max) return call_.refuse(Refusal::streams);
        source_ = std::make_shared<OpenSnapshot>(call_.gateway());
        drained();
    }

    void drained() override {
        if (!source_ || is_piece_in_flight_ || call_.output().is_congested()) return;
        is_piece_in_flight_ = true;
        call_.on_worker([source = source_](const Caller& caller) { return source->next(caller); },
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
    std::shared_ptr<OpenSnapshot> source_;
    bool is_piece_in_flight_ = false;
    StallTimer stall_;
};

}  // namespace

std::unique_ptr<Handler> open_snapshot(Call& call) {
    return std::make_unique<SnapshotStream>(call);
}

}  // namespace kvbus::etcd
