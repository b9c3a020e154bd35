// Encodes a backup from its first byte to its last, with the memory of two chunks. Pure.
//
// The head has the size and hash of all chunks, and an image mixes the two sections that a backup keeps
// apart. So the image is read once for the head, and once for each section.
#pragma once

#include <functional>
#include <string_view>

#include "wire/backup.h"

namespace kvbus::storage {

// Gives the sink the same parts in the same order on each call, and returns their header.
using ImageSource = std::function<Result<machine::ImageHeader>(machine::ImageSink&)>;

[[nodiscard]] ImageSource image_source_of(machine::Machine& machine);  // `machine` must outlive the result.

[[nodiscard]] Result<wire::SnapshotManifest> encode_image(const raft::SnapshotMeta& meta,
                                                          const ImageSource& image,
                                                          std::function<void(wire::SnapshotChunk)> store);
[[nodiscard]] Result<wire::SnapshotManifest> measure_image(const raft::SnapshotMeta& meta,
                                                           const ImageSource& image);

// The head has the manifest from measure_image(). Errors: those of `image` and `append`; damaged, if the
// image has changed.
[[nodiscard]] Result<void> stream_backup(const wire::BackupHead& head, const ImageSource& image,
                                         const std::function<Result<void>(std::string_view)>& append);

}  // namespace kvbus::storage
