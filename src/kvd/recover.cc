#include "kvd/recover.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

#include <kvbus/error.h>

#include "base/log.h"
#include "kvd/exit_status.h"
#include "kvd/witness/witness_settings.h"
#include "node/apply.h"
#include "raft/membership.h"
#include "storage/data_dir.h"
#include "storage/log_store.h"
#include "storage/mark.h"
#include "storage/restore.h"
#include "wire/founding.h"
#include "wire/members.h"

namespace kvbus::kvd {
namespace {

namespace fs = std::filesystem;

// Everything that the node has stored, known to be committed or not: any of it may have been acknowledged.
struct Survivor {
    wire::Identity identity;
    machine::Machine machine;
    raft::EntryId last;
    Index committed;  // as far as the node knew
    raft::Membership membership;
    std::optional<std::string> corrupt;  // why its state may be wrong
};

Result<Survivor> open(const fs::path& dir) {
    const auto unused = storage::is_unused(dir);
    if (!unused.ok()) return unused.error();
    if (*unused) return Error{Code::invalid_argument, dir.native() + " is empty: no member was ever there"};
    const auto removed = storage::read_mark(dir, storage::Mark::removed);
    if (!removed.ok()) return removed.error();
    if (*removed) {
        return Error{
            Code::invalid_argument,
            dir.native() +
                " is that of a member that was removed from its cluster, and lacks what came later; take "
                "that of one that stayed. If there is none, remove the file REMOVED there first"};
    }
    auto corrupt = storage::read_mark(dir, storage::Mark::corrupt);
    if (!corrupt.ok()) return corrupt.error();
    const auto apply = [](machine::Machine& machine, const raft::Entry& entry) {
        return node::apply_entry(machine, entry);
    };
    auto opened = storage::LogStore::open({.dir = dir, .identity = {}, .provisional = true}, apply);
    if (!opened.ok()) return opened.error();
    if (belongs_to_witness(*opened))
        return Error{Code::invalid_argument,
                     dir.native() + " is that of a witness, and has no data; take that of another member"};
    storage::Recovered& recovered = opened->recovered;
    Survivor survivor{.identity = opened->identity,
                      .machine = std::move(recovered.machine),
                      .last = recovered.base,
                      .committed = recovered.base.index,
                      .membership = std::move(recovered.membership),
                      .corrupt = std::move(*corrupt)};
    for (const raft::Entry& entry : recovered.tail) {
        if (auto applied = apply(survivor.machine, entry); !applied.ok()) return applied.error();
        survivor.last = entry.id;
        if (entry.type == raft::EntryType::membership)
            survivor.membership = *raft::decode_membership(entry.data.view());
    }
    return survivor;
}

std::set<fs::path> files_of_root(const fs::path& dir) {
    std::set<fs::path> files;
    struct stat file = {};
    std::error_code error;
    for (fs::recursive_directory_iterator entry(dir, error), end; entry != end; entry.increment(error))
        if (lstat(entry->path().c_str(), &file) == 0 && S_ISREG(file.st_mode) && file.st_uid == 0)
            files.insert(entry->path());
    return files;
}

// Opening a store creates files, even if it fails, and a member cannot start on files that belong to root.
Result<Survivor> open_for_owner(const fs::path& dir) {
    struct stat owner = {};
    if (geteuid() != 0 || stat(dir.c_str(), &owner) != 0 || owner.st_uid == 0) return open(dir);
    const std::set<fs::path> earlier = files_of_root(dir);
    auto survivor = open(dir);
    for (const fs::path& file : files_of_root(dir))
        if (!earlier.contains(file) && lchown(file.c_str(), owner.st_uid, owner.st_gid) != 0)
            log_warn(file.native() + " belongs to root; give it to the owner of the directory with chown");
    return survivor;
}

std::string others_than(const Survivor& survivor) {
    const auto directory = wire::decode_directory(survivor.membership.directory.view());
    std::string names;
    for (const NodeId node : raft::voters_of(survivor.membership)) {
        if (node == survivor.identity.node || raft::is_witness(survivor.membership, node)) continue;
        const auto known = directory.ok() ? std::ranges::find(*directory, node, &wire::MemberRecord::id)
                                          : std::vector<wire::MemberRecord>::const_iterator{};
        const bool has_name = directory.ok() && known != directory->end();
        names += (names.empty() ? "" : ", ") + (has_name ? known->name : std::to_string(node.value));
    }
    return names;
}

std::string counted(std::uint64_t count, const char* one, const char* many) {
    return std::to_string(count) + " " + (count == 1 ? one : many);
}

void tell(const std::string& dir, const Survivor& survivor) {
    const auto number = [](auto id) { return static_cast<unsigned long long>(id.value); };
    std::printf("%s is that of node %s, of cluster %llx.\n", dir.c_str(), survivor.identity.node_name.c_str(),
                number(survivor.identity.cluster));
    std::printf("  kept: all up to log index %llu of term %llu: %s at revision %llu\n",
                number(survivor.last.index), number(survivor.last.term),
                counted(survivor.machine.key_count(), "key", "keys").c_str(),
                number(survivor.machine.revision()));
    if (survivor.last.index > survivor.committed) {
        std::printf("  of that, %s may never have been acknowledged\n",
                    counted(survivor.last.index - survivor.committed, "entry", "entries").c_str());
    }
    if (survivor.corrupt) {
        std::printf("  may be wrong: %s\n  Take that of another node, if one is left.\n",
                    survivor.corrupt->c_str());
    }
    const std::string others = others_than(survivor);
    if (others.empty()) {
        std::printf("  lost: nothing, this node was the whole cluster\n");
        return;
    }
    std::printf("  may be lost: what %s acknowledged after that without this node\n", others.c_str());
    std::printf(
        "If the disk of another node is left, look at that, too, and take the one with the highest term, and "
        "among those the highest log index.\n");
}

int fail(const Error& error) {
    std::fprintf(stderr, "kvd recover: %s\n", error.message.c_str());
    return error.code == Code::damaged ? exit_damaged : exit_error;
}

}  // namespace

std::optional<Revision> revision_in(const std::string& dir) {
    const auto survivor = open_for_owner(dir);
    return survivor.ok() ? std::optional(survivor->machine.revision()) : std::nullopt;
}

int run_recover(const RecoverOptions& options, const std::function<void(node::LogPosition)>& on_copied) {
    set_log_level(LogLevel::warn);
    std::error_code ignored;
    fs::path dir = fs::path(options.data_dir) / "member/kvbus";  // the layout of kvbus-etcd
    if (!fs::is_directory(dir, ignored)) dir = options.data_dir;
    auto survivor = open_for_owner(dir);
    if (!survivor.ok()) return fail(survivor.error());
    tell(options.data_dir, *survivor);
    if (options.into.empty()) {
        std::printf("Nothing was written; --into NEW_DIR makes the beginning of a new cluster of it.\n");
        return exit_ok;
    }
    const auto stored = storage::restore(survivor->machine, survivor->identity.cluster,
                                         {.dir = options.into, .bump = options.bump});
    if (!stored.ok()) return fail(stored.error());
    if (on_copied)
        on_copied({survivor->identity.cluster, survivor->last.index,
                   wire::newest_epoch_of(survivor->membership).id});
    std::printf("%s is the beginning of a new cluster with that.\n", options.into.c_str());
    std::printf("Start it alone, without --initial-cluster and --join: kvd --name %s --data-dir %s\n",
                survivor->identity.node_name.c_str(), options.into.c_str());
    std::printf("Then have others join it, with empty directories: kvd --name … --join URL\n");
    return exit_ok;
}

}  // namespace kvbus::kvd
