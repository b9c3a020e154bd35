// The export in member/snap/db, which the guides of etcd and Kubernetes copy for a backup. exports/exporter.h
// decides when there is one. Any thread.
//
// Invariant: the file is never older than the node's data. An export has a tag, which is a random number
// and its position in the log, and db.placeholder-TAG lies beside it. That tells the export from any other
// database. A withdrawal renames the placeholder over the export, which takes one step and works on a full
// disk.
#pragma once

#include <atomic>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/descriptor.h"
#include "launcher/exports/export_file.h"
#include "node/node.h"

namespace kvbus::launcher {

class DatabaseExport {
  public:
    // `snap` is the directory member/snap.
    [[nodiscard]] static bool is_in(const std::filesystem::path& snap);
    [[nodiscard]] static bool is_being_written(const std::filesystem::path& snap);
    // Returns nothing without an export, or for one from before release 0.25.
    [[nodiscard]] static std::optional<node::LogPosition> origin_of(const std::filesystem::path& snap);
    // Discards the last export, or moves it to `kept`, and deletes the files of an interrupted one. Errors:
    // io.
    [[nodiscard]] Result<void> reset(const std::filesystem::path& snap,
                                     const std::filesystem::path& kept = {});

    // The following functions use the directory of reset(), even if a script has moved it and restored
    // another one in its place.

    // A ticket is taken together with the state, and is valid until the next withdrawal.
    struct Ticket {
        std::string tag;
        std::uint64_t withdrawals = 0;
    };
    [[nodiscard]] Ticket ticket_for(const node::LogPosition& position) const;
    [[nodiscard]] bool is_valid(const Ticket& ticket) const { return ticket.withdrawals == withdrawals_; }
    [[nodiscard]] std::uint64_t free_bytes() const;
    [[nodiscard]] Result<ExportFile> create(std::uint64_t bytes) const;  // Errors: unsupported, no_space, io.
    // After an error the database is unchanged. Errors: closed (the ticket is not valid), no_space, io.
    [[nodiscard]] Result<void> install(ExportFile& file, const Ticket& ticket);
    // Returns once an export that install() has put in place is durably gone. Without one it is cheap.
    void withdraw();
    void lock_until_exit() const;  // See is_being_written().

  private:
    [[nodiscard]] std::filesystem::path directory() const;

    mutable std::mutex mutex_;
    Descriptor snap_;
    bool is_installed_ = false;
    std::atomic<std::uint64_t> withdrawals_ = 0;
};

}  // namespace kvbus::launcher
