// Feeds arbitrary bbolt files to the reader, and to `kvctl snapshot convert`, which decodes etcd's records.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "bolt/reader.h"
#include "storage/backup/etcd_snapshot.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace kvbus;
    const std::string_view file(reinterpret_cast<const char*>(data), size);
    const auto reader = bolt::Reader::open(file);
    if (!reader.ok()) return 0;
    const auto walked = reader->for_each_in("key", [&](std::string_view key, std::string_view value) {
        KV_CHECK(key.begin() >= file.begin() && value.end() <= file.end());
        return Result<void>{};
    });
    const auto converted = storage::convert_etcd_snapshot(file, {.partition_bytes = 1024});
    KV_CHECK(walked.ok() || !converted.ok(), "a snapshot with a damaged page is never converted");
    return 0;
}
