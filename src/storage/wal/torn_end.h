// The last record of RocksDB's write-ahead log when the power failed, or the process was killed, while it was
// written. Nobody was told that it is stored, so it is no damage, and is cut off before RocksDB reads the
// log: that forgives a record that is shorter than it was, but not one of full length with holes.
//
// What a filesystem leaves of a record that was never synced: any of its pages, in any order. ext4 notes a
// file's new size when it hands the data to the disk, and XFS when any later part of it has arrived; the next
// sync of any file makes that last. Blocks that were allocated and never written read as zeros. In the block
// that the record shares with the one before, each sector has the old bytes, zeros, or the new ones.
//
// Why only the last record can be so: a node has one write under way, which is one record, and begins the
// next when that one is synced. So whatever follows a record that is not whole proves that it once was whole
// and synced, and may have been acknowledged. Then it is damage, and stays where it is. It is also damage
// - when the durable mark names that write or a later one (storage/durable_mark.h);
// - when it has its full length, and no sector of it, or its part of one, reads as zeros;
// - when a sector of it, or right behind it, has a trailer that no segment has written;
// - when one flipped bit would explain it, since the zeros may be those of a value.
//
// Two things cannot be told apart. A record that was acknowledged in the last seconds before a power cut,
// holds long zeros, and then was damaged in several bits looks as if it had been under way. And of the
// half-written records about one in 50,000 looks by chance as if one bit was flipped: then the node does not
// start.
//
// RocksDB's manifest, which says of what files the database consists, has the same format and the same fate.
// An edit that was never synced has had no effect yet: the files that it replaces are still there. If they
// are not, it was synced, and stays where it is.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus::storage {

// Files whose names begin so hold the bytes of the last eight cuts.
constexpr std::string_view cut_copy_prefix = "CUT.";
// Cuts off such a record, if there is one, durably, and says so in the process's log. `durable` is the last
// write of which the durable mark knows. Errors: damaged, io; then all files are as they were. Damage before
// the last record is RocksDB's to find.
//
// The newest segment also gives back its unused room, and its last record is written once more. If that
// record's sync failed or never ran, the page cache has it and the disk may not.
[[nodiscard]] Result<void> cut_torn_end(const std::filesystem::path& dir, std::uint64_t durable);

}  // namespace kvbus::storage
