// The files that etcd has in the directory `member`: snap/db, and the log in wal/. One thread at a time.
#pragma once

#include <filesystem>

#include <kvbus/error.h>

#include "launcher/directory/etcd_wal.h"
#include "launcher/directory/layout.h"

namespace kvbus::launcher {

// Returns "" if the bucket "meta" lacks the key, or if the file is damaged.
[[nodiscard]] std::string meta_value(const std::filesystem::path& database, std::string_view key);

class EtcdFiles {
  public:
    // `wal_dir` is etcd's setting, and may be empty.
    EtcdFiles(const std::filesystem::path& member, const std::filesystem::path& wal_dir)
        : member_(member), wal_dir_(wal_dir.empty() ? member / "wal" : wal_dir) {}

    [[nodiscard]] std::filesystem::path database() const { return member_ / "snap/db"; }
    [[nodiscard]] EtcdContent content() const;
    [[nodiscard]] bool are_own() const {
        const EtcdContent found = content();
        return found == EtcdContent::placeholders || found == EtcdContent::exported;
    }
    // Returns nothing unless the log is as etcdutl has left it, and no etcd has the database open.
    [[nodiscard]] std::optional<RestoredCluster> restored_cluster() const;

    // Returns the cluster of an etcd that may be taken over (stopped_etcd.h).
    [[nodiscard]] Result<RestoredCluster> stopped_etcd() const;
    // Gives the files second names in member/etcd, where they outlast the placeholders. That includes a log
    // in another directory. Errors: io, no_space.
    [[nodiscard]] Result<void> keep() const;
    [[nodiscard]] EtcdFiles kept() const;

    // Shows that etcd has run on a restore even if it kept its log elsewhere.
    [[nodiscard]] std::uint64_t applied_index() const;

    // Errors: damaged, unsupported; no_space, if a member with this quota could take no writes.
    [[nodiscard]] Result<void> check_quota(std::uint64_t quota) const;
    // Writes the database as a restored data directory of a node. Errors: those of storage::restore().
    [[nodiscard]] Result<void> convert_into(const std::filesystem::path& node_dir, std::uint64_t bump) const;

    // The database is replaced first, and in one step. An export stays. Errors: io,
    // no_space.
    [[nodiscard]] Result<void> write_placeholders() const;

  private:
    [[nodiscard]] bool has_export() const;
    [[nodiscard]] bool is_in_use() const;
    [[nodiscard]] std::filesystem::path used_wal_dir() const;

    std::filesystem::path member_;
    std::filesystem::path wal_dir_;
};

}  // namespace kvbus::launcher
