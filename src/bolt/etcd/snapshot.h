// A snapshot of etcd 3: a bbolt file whose bucket "key" has each change under its revision, "lease" the
// leases, and "meta" the compacted revision. Pure; the bytes are not trusted.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "bolt/etcd/records.h"
#include "bolt/reader.h"

namespace kvbus::bolt {

// The bytes must outlive this view. Errors: damaged; unsupported (a record is too long for kvbus).
struct EtcdSnapshot {
    using Progress = std::function<void(std::uint64_t bytes_hashed, std::uint64_t of)>;
    [[nodiscard]] static Result<EtcdSnapshot> open(std::string_view bytes, const Progress& progress);

    // Visits in file order until `visit` fails. A record has no key where etcdutl has raised the revision.
    using VisitRecord = std::function<Result<void>(std::uint64_t number, const machine::Record&)>;
    [[nodiscard]] Result<void> for_each_record(const VisitRecord& visit) const;

    Reader file;
    std::string_view pages;  // The file's bytes, without a trailing SHA-256.
    Revision compacted{};    // Compacted records may still be in the file.
    std::vector<EtcdLease> leases{};
};

}  // namespace kvbus::bolt
