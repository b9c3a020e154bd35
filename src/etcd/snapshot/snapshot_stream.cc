// One call of Snapshot. A backup goes to a temporary file first, since etcd's format wants its records in
// another order. From there workers make one piece after the other, as fast as the client reads.
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include <kvbus/backup.h>

#include "bolt/mapped_file.h"
#include "etcd/pages.h"
#include "etcd/replies/stall_timer.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "etcd/snapshot/snapshot_file.h"
#include "net/descriptor.h"

namespace kvbus::etcd {
namespace {

constexpr int snapshots_max = 2;  // Half of the workers stay free for other jobs.
constexpr std::size_t snapshot_piece_bytes = 256 << 10;

Status no_temporary_file(const std::string& why) {
    return {GrpcCode::internal, "kvbus: cannot keep the snapshot in a temporary file: " + why +
                                    "; set its TMPDIR to a directory with room, or use kvctl snapshot save"};
}

Status snapshot_failure(const Error& why) {
    return why.code == Code::io || why.code == Code::no_space ? no_temporary_file(why.message)
                                                              : status_of(why);
}

// Used by one worker at a time. Its files are unlinked once they are complete.
class SnapshotSource {
  public:
    explicit SnapshotSource(std::atomic<int>& count) : count_(count) { ++count_; }
    ~SnapshotSource() { --count_; }
    SnapshotSource(const SnapshotSource&) = delete;
    SnapshotSource& operator=(const SnapshotSource&) = delete;

    // The reply's blob is empty at the end.
    OrStatus<pb::SnapshotReply> next(const Caller& caller) {
        if (const auto failure = file_ ? std::nullopt : open(caller)) return *failure;
        auto reply = reply_at<pb::SnapshotReply>(file_->revision());
        reply.set_blob(file_->next(snapshot_piece_bytes));
        reply.set_remaining_bytes(file_->bytes_left());
        reply.set_version(std::string(etcd_version));
        return reply;
    }

  private:
    static std::string temporary_directory(const Options& options) {
        if (const char* chosen = std::getenv("TMPDIR")) return chosen;
        return access("/var/tmp", W_OK) == 0 || options.scratch_dir.empty() ? "/var/tmp"
                                                                            : options.scratch_dir;
    }

    std::optional<Status> open(const Caller& caller) {
        std::string directory = temporary_directory(caller.gateway.options) + "/kvbus-snapshot.XXXXXX";
        if (mkdtemp(directory.data()) == nullptr)
            return no_temporary_file(directory + ": " + std::strerror(errno));
        std::optional<Status> failure = download(caller, directory + "/backup");
        if (!failure) failure = convert(directory + "/records");
        std::error_code ignored;
        std::filesystem::remove_all(directory, ignored);
        return failure;
    }

    std::optional<Status> convert(const std::string& scratch_path) {
        Result<SnapshotFile> file = SnapshotFile::of(backup_->bytes(), scratch_path);
        if (!file) return snapshot_failure(file.error());
        file_.emplace(std::move(*file));
        return std::nullopt;
    }

    std::optional<Status> download(const Caller& caller, const std::string& path) {
        BackupOptions options{.endpoints = caller.endpoints, .notice = log_warn, .cancelled = [&] {
                                  return caller.is_gone.load();
                              }};
        if (const Result<MemberList> list = caller.client.members()) {
            for (const Member& member : list->members)
                if (!member.client_url.empty()) options.endpoints.push_back(member.client_url);
        }
        // Asking members that are down for their status would delay every snapshot.
        const auto staleness = options.endpoints.size() == 1 ? client::Staleness::without_leader
                                                             : client::Staleness::as_last_resort;
        const auto saved = client::save_backup(caller.client, path, staleness, options);
        if (!saved) return snapshot_failure(saved.error());
        const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
        if (!file || backup_.emplace(file.fd()).bytes().empty())
            return no_temporary_file(path + ": " + std::strerror(errno));
        return std::nullopt;
    }

    std::atomic<int>& count_;
    std::optional<bolt::MappedFile> backup_;
    std::optional<SnapshotFile> file_;
};

class SnapshotStream final : public Handler {
  public:
    explicit SnapshotStream(Call& call) : call_(call) {}

    void request(Message& /*message*/) override {
        if (call_.gateway().shared.snapshots >= snapshots_max) return call_.finish(errors::too_many_requests);
        source_ = std::make_shared<SnapshotSource>(call_.gateway().shared.snapshots);
        drained();
    }

    void drained() override {
        if (!source_ || is_piece_in_flight_ || call_.is_congested()) return;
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
