// The directory of --data-dir. Main thread.
//
//   member/kvbus/          the node's data
//   member/kvbus.member    the member's name and peer URLs, for a start with other flags or without them
//   member/kvbus.restored  the members that were passed to etcdutl, until the node has started
//   member/kvbus.former*   earlier data, from before a restore or --force-new-cluster (homes.h)
//   member/etcd/           the files of an etcd that this member has taken over (stopped_etcd.h)
//   member/snap, wal       placeholders, an export, or what etcdutl has restored (etcd_files.h)
//   kvbus.run/             the Unix socket for kvctl, while the member runs
//
// Releases before 0.21 keep their files beside kvbus.run, and refuse a directory that has `member`. Such
// files therefore move only once the cluster's level rules out a rollback.
//
// Invariant: a directory on which etcd has run is taken over, or refused before anything is written. After a
// crash, the next start completes or repeats each change. No start destroys a copy of the data that may be
// the only one.
#pragma once

#include <filesystem>
#include <string>
#include <thread>

#include <kvbus/error.h>

#include "base/descriptor.h"
#include "launcher/directory/database_export.h"
#include "launcher/directory/etcd_files.h"
#include "launcher/directory/homes.h"
#include "launcher/plan.h"
#include "wire/socket_directory.h"

namespace kvbus::launcher {

class DataDirectory {
  public:
    DataDirectory(const std::string& path, const std::string& wal_dir);
    DataDirectory(const DataDirectory&) = delete;
    DataDirectory& operator=(const DataDirectory&) = delete;

    // Locks the directory if it exists, and brings it into a layout that can start. Errors: invalid_argument,
    // in_use, io.
    [[nodiscard]] Result<DirectoryState> inspect();
    // Creates the directory, and kvbus.run unless the socket is elsewhere. Errors: in_use, io.
    [[nodiscard]] Result<wire::SocketDirectory> claim(bool holds_socket);
    // Makes node_dir() ready for the node. The process must have one thread. Errors: io, no_space.
    [[nodiscard]] Result<void> prepare(const Plan& plan, std::uint64_t quota);
    // Moves an older release's files in the background. node_dir() stays valid.
    void upgrade_layout();
    // Call it once the node's data has loaded. Until then, the export may be the only intact copy. Errors:
    // io.
    [[nodiscard]] Result<void> on_loaded(node::LogPosition loaded);
    [[nodiscard]] bool takes_over() const { return takes_over_; }
    [[nodiscard]] DatabaseExport& database_export() { return export_; }
    void finish_upgrade();  // Waits for the end of upgrade_layout().
    // Call it last. It leaves only the member's data, since scripts test whether the directory is empty.
    void close();

    [[nodiscard]] std::string describe_copies() const;  // See refusals.h.
    [[nodiscard]] std::filesystem::path node_dir() const { return home_ / node_name; }
    [[nodiscard]] bool has_started_before() const;

  private:
    [[nodiscard]] Listing list() const;
    [[nodiscard]] Result<Layout> recover();  // Returns a layout that is_startable().
    [[nodiscard]] Result<void> take_step(Layout layout);
    [[nodiscard]] Result<void> move_into_member(bool leaves_link) const;
    [[nodiscard]] Result<void> write_identity(const Plan& plan) const;
    [[nodiscard]] Result<void> discard_export(node::LogPosition loaded);
    [[nodiscard]] Result<void> import_restore(std::uint64_t bump, std::uint64_t quota);
    [[nodiscard]] Result<void> force_new_cluster(std::uint64_t bump);
    [[nodiscard]] DirectoryState directory_state() const;
    void remove_links() const;

    std::string given_path_;
    std::filesystem::path path_;
    std::filesystem::path member_ = path_ / "member";
    std::filesystem::path home_ = member_;  // Directory of the node's files; `path_` in the old layout.
    EtcdFiles etcd_files_;
    DatabaseExport export_;
    std::optional<RestoredCluster> awaits_import_;
    bool takes_over_ = false;  // The import is of a stopped etcd, not of a restore.
    Descriptor lock_, run_lock_;
    bool is_prepared_ = false;
    bool has_forced_ = false;  // This start has founded a new cluster.
    std::thread upgrade_;
};

}  // namespace kvbus::launcher
