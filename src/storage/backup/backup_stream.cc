#include "storage/backup/backup_stream.h"

#include <utility>

#include "wire/limits.h"
#include "wire/stored_chunk.h"

namespace kvbus::storage {

Result<wire::SnapshotManifest> encode_image(const raft::SnapshotMeta& meta, const ImageSource& image,
                                            std::function<void(wire::SnapshotChunk)> store) {
    wire::ImageWriter writer(meta.id, wire::limits::snapshot_chunk_bytes, std::move(store));
    Result<machine::ImageHeader> header = image(writer);
    if (!header) return header.error();
    wire::SnapshotManifest manifest{.meta = meta, .header = std::move(*header)};
    writer.finish(manifest);
    return manifest;
}

ImageSource image_source_of(machine::Machine& machine) {
    return [&machine](machine::ImageSink& sink) -> Result<machine::ImageHeader> {
        constexpr std::size_t parts_at_once = 1024;
        machine::ImageHeader header = machine.begin_image(sink);
        while (!machine.continue_image(parts_at_once)) {
        }
        if (machine.damage()) return Error{Code::damaged, "in memory, " + *machine.damage()};
        return header;
    };
}

Result<wire::SnapshotManifest> measure_image(const raft::SnapshotMeta& meta, const ImageSource& image) {
    return encode_image(meta, image, [](const wire::SnapshotChunk&) {});
}

Result<void> stream_backup(const wire::BackupHead& head, const ImageSource& image,
                           const std::function<Result<void>(std::string_view)>& append) {
    Result<void> written = append(wire::encode_backup_head(head));
    for (const auto section : {wire::SnapshotSection::state, wire::SnapshotSection::changes}) {
        if (!written || head.manifest.chunks[static_cast<std::size_t>(section)] == 0) continue;
        const auto manifest = encode_image(head.manifest.meta, image, [&](const wire::SnapshotChunk& chunk) {
            if (!written || chunk.name.section != section) return;
            const wire::ChunkHeaderBytes header = wire::encode_chunk_header(wire::header_of(chunk));
            written = append({header.data(), header.size()});
            if (written) written = append(chunk.bytes);
        });
        if (!manifest) return manifest.error();
        if (manifest->hash != head.manifest.hash)
            return Error{Code::damaged, "the input changed while the backup was written"};
    }
    return written;
}

}  // namespace kvbus::storage
