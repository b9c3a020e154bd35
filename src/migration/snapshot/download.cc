#include "migration/snapshot/download.h"

#include <cstdlib>
#include <string>

#include <fcntl.h>

#include "base/descriptor.h"
#include "base/write_and_sync.h"
#include "migration/progress.h"
#include "process/interruption.h"

namespace kvbus::migration {
namespace {

constexpr Duration snapshot_silence_max = std::chrono::minutes{1};

Error no_temporary_file(const std::string& directory) {
    return {Code::io, system_failure("keep etcd's snapshot in " + directory).message +
                          "; set TMPDIR to a directory with free space for etcd's database"};
}

Result<void> receive_snapshot(Source& source, const Descriptor& file, const std::string& directory) {
    if (const Result<Revision> is_current = source.revision(); !is_current) return is_current.error();
    const grpc::CallId stream = source.open_stream("Maintenance/Snapshot", pb::Empty());
    Progress progress("MiB of etcd's snapshot received");
    pb::SnapshotReply piece;
    for (std::uint64_t received = 0;;) {
        const Result<bool> has_more = source.read(stream, piece, monotonic_now() + snapshot_silence_max);
        if (!has_more) return has_more.error();
        if (!*has_more) return {};
        if (!write_whole(file.fd(), piece.blob())) return no_temporary_file(directory);
        received += piece.blob().size();
        progress.at(received >> 20, (received + piece.remaining_bytes()) >> 20);
        if (Result<void> uninterrupted = check_interruption(); !uninterrupted) return uninterrupted;
    }
}

// Returns -1 with errno set. Only on a filesystem without O_TMPFILE can a kill leave an empty file behind.
int create_unnamed_file(const std::string& directory) {
    const int unnamed = open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (unnamed >= 0 || errno != EOPNOTSUPP) return unnamed;
    std::string path = directory + "/kvbus-migrate.XXXXXX";
    const int named = mkostemp(path.data(), O_CLOEXEC);
    if (named >= 0) unlink(path.c_str());
    return named;
}

}  // namespace

Result<Snapshot> download_snapshot(Source& source) {
    const char* chosen = std::getenv("TMPDIR");
    const std::string directory = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
    const Descriptor file(create_unnamed_file(directory));
    if (!file) return no_temporary_file(directory);
    if (const Result<void> received = receive_snapshot(source, file, directory); !received)
        return received.error();
    auto mapped = std::make_unique<bolt::MappedFile>(file.fd());
    Progress progress("MiB of etcd's snapshot verified");
    auto contents = bolt::EtcdSnapshot::open(mapped->bytes(), [&](std::uint64_t done, std::uint64_t total) {
        progress.at(done >> 20, total >> 20);
    });
    if (!contents) return Error{contents.error().code, "etcd's snapshot: " + contents.error().message};
    return Snapshot{std::move(mapped), std::move(*contents)};
}

}  // namespace kvbus::migration
