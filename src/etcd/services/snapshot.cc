// One call of Snapshot: a database that a node writes from its memory, and then its SHA-256. Workers fetch
// one piece after the other, as fast as the client reads.
#include <thread>
#include <utility>

#include <openssl/evp.h>

#include "base/random.h"
#include "client/extensions.h"
#include "etcd/compatibility/copied_database.h"
#include "etcd/replies/pacer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "etcd/version.h"
#include "wire/database_pieces.h"

namespace kvbus::etcd {
namespace {

constexpr int snapshots_max = 2;  // Half of the workers stay free for other jobs.
constexpr std::chrono::milliseconds layout_poll_interval{5};

std::vector<std::string> endpoints_of_all_members(const Caller& caller) {
    std::vector<std::string> endpoints = caller.endpoints;
    if (caller.gateway.options.reaches_one_node()) return endpoints;
    if (const Result<MemberList> list = caller.client.members())
        for (const Member& member : list->members)
            if (!member.client_url.empty()) endpoints.push_back(member.client_url);
    return endpoints;
}

// Used by one worker at a time. The call and its worker share it, and the last of them ends the snapshot.
class SnapshotSource {
  public:
    explicit SnapshotSource(std::atomic<int>& count) : count_(count) {
        KV_CHECK(hash_ && EVP_DigestInit(hash_.get(), EVP_sha256()) == 1);
        ++count_;
    }
    ~SnapshotSource() {
        if (closer_) close(*closer_);
        --count_;
    }

    [[nodiscard]] std::uint64_t bytes_left() const { return last_.file_bytes - request_.offset; }

    // The bytes are empty at the end. As in etcd, the hash is a piece of its own.
    Result<wire::DatabasePiece> next(const Caller& caller) {
        if (!closer_) closer_ = client::acting_as(caller.client, caller.identity);
        wire::DatabasePiece end = last_;
        if (!hash_) return end;
        if (last_.is_laid_out() && bytes_left() == 0) {
            close(caller.client);
            end.bytes.resize(EVP_MD_get_size(EVP_sha256()));
            EVP_DigestFinal(hash_.get(), reinterpret_cast<unsigned char*>(end.bytes.data()), nullptr);
            hash_.reset();
            return end;
        }
        Result<wire::DatabasePiece> piece = request_.offset == 0 ? open(caller) : read(caller);
        if (!piece) return piece;
        EVP_DigestUpdate(hash_.get(), piece->bytes.data(), piece->bytes.size());
        request_.offset += piece->bytes.size();
        last_ = {.revision = piece->revision, .file_bytes = piece->file_bytes};
        return piece;
    }

  private:
    // Lets the node free the file at once.
    void close(Client& client) {
        if (!endpoint_.empty()) client::close_database(client, std::exchange(endpoint_, {}), request_.file);
    }

    // Without a quorum the snapshot has a member's own state, as in etcd.
    Result<wire::DatabasePiece> open(const Caller& caller) {
        const std::vector<std::string> endpoints = endpoints_of_all_members(caller);
        const auto find_leaderless = [&] {
            return client::newest_without_leader(caller.client, endpoints,
                                                 [&] { return caller.is_gone.load(); });
        };
        // Asking members that are down for their status would delay every snapshot.
        std::optional<EndpointStatus> leaderless = endpoints.size() == 1 ? find_leaderless() : std::nullopt;
        Error failure;
        for (auto endpoint = endpoints.begin(); !leaderless && endpoint != endpoints.end(); ++endpoint) {
            endpoint_ = *endpoint;
            Result<wire::DatabasePiece> piece = read(caller);
            if (piece || piece.error().code == Code::closed) return piece;
            failure = piece.error();
            close(caller.client);
            if (failure.code == Code::unsupported) return open_copy(caller, endpoints);
        }
        if (!leaderless) leaderless = find_leaderless();
        if (!leaderless) return failure;
        log_warn("there is no leader, so the snapshot has the state of " + leaderless->name +
                 " at revision " + std::to_string(leaderless->header.revision.value) +
                 ", which may be behind; compare it with the other members that are left. "
                 "A forced new cluster also keeps the last writes in its log");
        endpoint_ = leaderless->endpoint;
        request_.serializable = true;
        return read(caller);
    }

    Result<wire::DatabasePiece> open_copy(const Caller& caller, const std::vector<std::string>& endpoints) {
        auto copy = CopiedDatabase::fetch(
            caller.client,
            {.endpoints = endpoints, .notice = log_warn, .cancelled = [&] { return caller.is_gone.load(); }});
        if (!copy) return copy.error();
        copy_ = std::move(*copy);
        return read(caller);
    }

    Result<wire::DatabasePiece> read(const Caller& caller) {
        if (copy_) return copy_->next_piece();
        while (!caller.is_gone) {
            Result<wire::DatabasePiece> piece = client::database_piece(caller.client, endpoint_, request_);
            if (!piece || piece->is_laid_out()) return piece;
            std::this_thread::sleep_for(layout_poll_interval);
        }
        return Error{Code::closed, "the client has left"};
    }

    std::atomic<int>& count_;  // of the snapshots that exist
    std::string endpoint_;     // The node that has the file open.
    wire::DatabaseRequest request_{.file = random_seed()};
    wire::DatabasePiece last_;  // The latest piece, without its bytes.
    // SHA-256 of the pieces so far; null after the last piece.
    std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> hash_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
    std::unique_ptr<CopiedDatabase> copy_;  // Only for an old member.
    std::unique_ptr<Client> closer_;        // Has the caller's identity, and outlives the call.
};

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
        call_.on_worker(
            call_.gateway().shared.workers, {},
            [source = source_](const Caller& caller) { return next_reply_of(*source, caller); },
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
