// What the commands about backups share: saving, reading and writing whole files, with progress.
#pragma once

#include <istream>
#include <string>

#include "kvctl/command.h"
#include "storage/backup/backup_stream.h"
#include "wire/backup.h"

namespace kvbus::kvctl {

[[nodiscard]] Result<BackupInfo> download_backup(const Globals& globals, const std::string& file,
                                                 bool overwrite, bool may_be_stale = false);

struct LoadedBackup {
    wire::BackupHead head;
    machine::Machine machine;
};
// Checks every byte, and builds what a node would build.
[[nodiscard]] Result<LoadedBackup> load_backup(std::istream& in);
// The same checks, without memory for the values.
[[nodiscard]] Result<wire::BackupHead> verify_backup(std::istream& in);

// The head has the manifest from storage::measure_image().
[[nodiscard]] Result<void> write_backup(const std::string& path, bool overwrite, const wire::BackupHead& head,
                                        const storage::ImageSource& image);

// Of a file that is bad input when it is no good.
[[nodiscard]] Finish fail_on(const std::string& file, const Error& error);
[[nodiscard]] Finish fail_to_write(const std::string& file, bool overwrite, const Error& error);
// For people a sentence, for programs what the backup is.
[[nodiscard]] Finish done_with(const Globals& globals, const std::string& sentence, const BackupInfo& info);

// Of the group snapshot: rotate and replay.
void add_archive_commands(CLI::App& group, Command& chosen);

}  // namespace kvbus::kvctl
