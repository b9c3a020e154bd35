#include "etcd/compatibility/copied_database.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/descriptor.h"
#include "base/random.h"
#include "client/extensions.h"
#include "wire/backup.h"

namespace kvbus::etcd {
namespace {

Result<std::unique_ptr<CopiedDatabase>> load_database(const std::string& backup_path) {
    std::ifstream in(backup_path, std::ios::binary);
    wire::BackupReader reader(in);
    const Result<wire::BackupHead> head = reader.head();
    if (!head) return head.error();
    wire::ImageReader image({}, head->manifest);
    for (;;) {
        const auto chunk = reader.next();
        if (!chunk) return chunk.error();
        if (!*chunk) break;
        if (const Result<void> added = image.add((*chunk)->name, (*chunk)->bytes); !added)
            return added.error();
    }
    Result<machine::Machine> machine = image.finish();
    if (!machine) return machine.error();
    return std::make_unique<CopiedDatabase>(std::move(*machine), head->manifest.meta.membership.voters);
}

}  // namespace

Result<std::unique_ptr<CopiedDatabase>> CopiedDatabase::fetch(Client& client, const BackupOptions& options) {
    const char* chosen = std::getenv("TMPDIR");
    std::string directory = std::string(chosen != nullptr ? chosen : "/var/tmp") + "/kvbus-snapshot.XXXXXX";
    if (mkdtemp(directory.data()) == nullptr) return system_failure("create " + directory + " (see TMPDIR)");
    const std::string path = directory + "/backup";
    const auto saved = client::save_backup(client, path, client::Staleness::as_last_resort, options);
    Result<std::unique_ptr<CopiedDatabase>> database = saved ? load_database(path) : saved.error();
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    return database;
}

CopiedDatabase::CopiedDatabase(machine::Machine machine, std::vector<NodeId> voters)
    : machine_(std::move(machine)), writer_(machine_, random_seed(), std::move(voters)) {
    writer_.prepare(SIZE_MAX);
}

wire::DatabasePiece CopiedDatabase::next_piece() {
    constexpr std::size_t piece_bytes = 256 << 10;
    return {
        .revision = machine_.revision(), .file_bytes = writer_.size(), .bytes = writer_.next(piece_bytes)};
}

}  // namespace kvbus::etcd
