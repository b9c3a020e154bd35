// A snapshot of etcd in a temporary file. The file is unlinked, so its secrets vanish with this process.
#pragma once

#include <memory>

#include "bolt/etcd/snapshot.h"
#include "bolt/mapped_file.h"
#include "migration/source.h"

namespace kvbus::migration {

struct Snapshot {
    std::unique_ptr<bolt::MappedFile> file;
    bolt::EtcdSnapshot contents;
};

// The snapshot has every write that etcd had acknowledged before the call.
// Errors: those of Source and EtcdSnapshot; io.
[[nodiscard]] Result<Snapshot> download_snapshot(Source& source);

}  // namespace kvbus::migration
