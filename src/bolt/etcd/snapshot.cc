#include "bolt/etcd/snapshot.h"

#include <algorithm>

#include "base/secrets.h"
#include "bolt/etcd/placeholder.h"

namespace kvbus::bolt {
namespace {

Result<std::string_view> checked_pages(std::string_view bytes, const EtcdSnapshot::Progress& progress) {
    constexpr std::size_t hash_bytes = 32, page_bytes_min = 512;
    if (bytes.size() % page_bytes_min != hash_bytes) return bytes;
    const std::string_view pages = bytes.substr(0, bytes.size() - hash_bytes);
    if (sha256(pages, [&](std::uint64_t done) { progress(done, pages.size()); }) ==
        bytes.substr(pages.size()))
        return pages;
    return Error{Code::damaged, "its SHA-256 is not the one at its end; copy or save it again"};
}

// A compaction that was only scheduled may already have removed records.
Result<void> find_compaction(EtcdSnapshot& snapshot) {
    const auto visit = [&](std::string_view name, std::string_view value) -> Result<void> {
        if (name != "scheduledCompactRev" && name != "finishedCompactRev") return {};
        const Result<Revision> revision = decode_revision(value);
        if (!revision) return revision.error();
        snapshot.compacted = std::max(snapshot.compacted, *revision);
        return {};
    };
    return snapshot.file.for_each_in("meta", visit);
}

Result<void> read_leases(EtcdSnapshot& snapshot) {
    return snapshot.file.for_each_in("lease",
                                     [&](std::string_view, std::string_view message) -> Result<void> {
                                         const Result<EtcdLease> lease = decode_lease(message);
                                         if (!lease) return lease.error();
                                         snapshot.leases.push_back(*lease);
                                         return {};
                                     });
}

}  // namespace

Result<EtcdSnapshot> EtcdSnapshot::open(std::string_view bytes, const Progress& progress) {
    const Result<std::string_view> pages = checked_pages(bytes, progress);
    if (!pages) return pages.error();
    const Result<Reader> file = Reader::open(*pages);
    if (!file) return file.error();
    if (is_placeholder(*pages)) return Error{Code::unsupported, std::string(placeholder_explanation)};
    EtcdSnapshot snapshot{*file, *pages};
    Result<void> read = find_compaction(snapshot);
    if (read) read = read_leases(snapshot);
    if (!read) return read.error();
    return snapshot;
}

Result<void> EtcdSnapshot::for_each_record(const VisitRecord& visit) const {
    std::uint64_t number = 0;
    return file.for_each_in("key",
                            [&](std::string_view revision_key, std::string_view message) -> Result<void> {
                                const Result<machine::Record> record = decode_change(revision_key, message);
                                if (!record) return record.error();
                                return visit(number++, *record);
                            });
}

}  // namespace kvbus::bolt
