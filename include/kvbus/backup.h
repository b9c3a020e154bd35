// Backups: the state of a cluster at one revision, in one file. `kvctl snapshot restore` makes a new cluster
// of it.
//
//     auto backup = kvbus::save_backup(client, path);
//     if (!backup.ok()) return fail(backup.error());
//     std::cout << backup->keys << " keys at revision " << backup->revision.value << "\n";
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

namespace kvbus {

class Client;

// The summary of a backup, as `kvctl snapshot status` prints it.
struct BackupInfo {
    std::uint64_t hash = 0;  // covers the whole file, and so identifies the backup
    ClusterId cluster;
    std::string version;                // the version of the library that wrote the file
    std::chrono::milliseconds taken{};  // since 1970, by the clock of the machine that wrote the file
    Revision revision;                  // the last one in the backup
    Revision compacted;                 // the first one that can be read; none: nothing is compacted
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;       // the file size
    std::uint64_t state_hash = 0;  // as in a node's status
};

// The functions are optional, and run on the thread that called save_backup().
struct BackupOptions {
    // The first of these endpoints that answers takes the snapshot. The default is the client's endpoints.
    std::vector<std::string> endpoints{};
    // Called after each chunk. Both numbers count the bytes before compression.
    std::function<void(std::uint64_t bytes, std::uint64_t total)> progress{};
    // Receives a readable message when the download resumes, starts over, or waits for the node.
    std::function<void(const std::string&)> notice{};
    // Polled every 100 ms or sooner while a node is waited for. True ends the call with Code::closed.
    std::function<bool()> cancelled{};
    bool overwrite = false;  // an existing file is replaced, once the new one is complete
};

// Writes a backup while the cluster goes on serving. It has every write that was acknowledged before the
// download began. Blocks, so it must not be called in a callback. The client's timeout is for each request.
//
// The file grows as `path`.part, and is renamed once it is complete, verified and synced. Only its owner can
// read it. A call that fails leaves the part. The next call resumes that download, with its older revision,
// unless no node has the missing chunks any more.
//
// Errors: invalid_argument (`path` exists), in_use (another call writes the part), io, no_space, damaged,
// unavailable (also when the node has replaced its snapshot), closed, and those of all calls.
[[nodiscard]] Result<BackupInfo> save_backup(Client& client, const std::string& path,
                                             BackupOptions options = {});

// --- for Client::take_snapshot_async() and snapshot_chunk_async() ------------------------------------------

// A snapshot that a node took. Section 14 of PROTOCOL.md describes its manifest and chunks.
struct SnapshotTaken {
    Header header;
    std::uint64_t at_least = 0;  // the log index that it had to reach
    std::string manifest;        // If empty, the snapshot is not ready; repeat the call with at_least.
};
struct ChunkPlace {
    std::uint64_t snapshot = 0;  // the id in the manifest
    std::uint8_t section = 0;
    std::uint32_t number = 0;
};
struct SnapshotChunk {
    Header header;
    bool found = false;  // false: the node does not keep that snapshot any more
    std::string bytes;
    std::uint64_t hash = 0;
};

}  // namespace kvbus
