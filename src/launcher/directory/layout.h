// Classifies the files in the directory of --data-dir. Each layout has one action (data_directory.cc). Pure.
//
// The node's files are in a *home*: the subdirectory `member`, or in the old layout the directory itself.
#pragma once

#include <cstdint>

namespace kvbus::launcher {

enum class NodeFiles : std::uint8_t {
    absent,
    empty,
    restored,  // from a backup, and no node has run on them yet
    log,       // Anything else counts as a node's data, however damaged.
};

// Who has written member/snap/db and member/wal.
enum class EtcdContent : std::uint8_t {
    none,
    placeholders,
    exported,  // by the last stop (database_export.h)
    foreign,   // by etcd or etcdutl
};

struct HomeListing {
    NodeFiles node = NodeFiles::absent;  // HOME/kvbus
    bool has_link = false;               // HOME/kvbus is the link that a move into `member` uses.
    bool has_replacement = false;        // HOME/kvbus.next is whole, and HOME/kvbus.former exists.
    bool has_loose_restore = false;      // kvctl has restored into HOME itself.
    bool has_restore_chunks = false;     // Such a restore writes these first.
};

struct Listing {
    HomeListing top{};
    HomeListing member{};
    EtcdContent etcd = EtcdContent::none;
    bool has_database = false;      // member/snap/db
    bool has_restored_wal = false;  // etcd's log is as etcdutl has left it.
    bool has_etcd_run = false;      // on the restored database, with its log elsewhere
    bool has_stopped_etcd = false;  // of one member, whose database has all of its log
    bool has_top_database = false;  // snap/db
    bool has_top_log = false;       // the files of kvd's RocksDB
};

enum class Layout : std::uint8_t {
    // The start is refused, and nothing is written.
    is_member_directory,       // --data-dir names our `member` in place of its parent.
    is_etcd_member_directory,  // The path is etcd's subdirectory `member`.
    is_kvd_directory,
    etcd_data,
    foreign_database,  // Someone has put a database beside the node's data.
    two_restores,      // by etcdutl and by kvctl
    restored_placeholder,
    interrupted_restore,  // by kvctl
    two_node_directories,
    export_only,  // The node's data is gone, so the export may be the only copy.
    node_directory_missing,
    etcd_files_missing,  // A script that resets the member has removed snap and wal.

    // One step leads to another layout.
    leftover_link,
    interrupted_replacement,
    loose_restore,
    restore_over_member,  // kvctl has restored into TOP/kvbus, and `member` has older files.
    movable_old_layout,

    // The member can start.
    awaits_import,    // of a restore by etcdutl
    awaits_takeover,  // of a stopped etcd
    old_layout,       // Kept until the cluster's level rules out a rollback.
    current,          // The node's directory may be new.
};

[[nodiscard]] Layout classify(const Listing& files);
[[nodiscard]] constexpr bool is_refused(Layout layout) {
    return layout < Layout::leftover_link;
}
[[nodiscard]] constexpr bool is_startable(Layout layout) {
    return layout >= Layout::awaits_import;
}

}  // namespace kvbus::launcher
