#include "bolt/etcd/records.h"

#include <algorithm>
#include <string>

#include "bolt/etcd/protobuf.h"
#include "wire/big_endian.h"
#include "wire/limits.h"

namespace kvbus::bolt {
namespace {

constexpr std::size_t revision_key_bytes = 17;  // Revision, '_' and sub-revision; a tombstone appends 't'.

}  // namespace

Result<Revision> decode_revision(std::string_view revision_key) {
    if (revision_key.size() < revision_key_bytes) return damaged_record();
    return Revision{wire::load_big_endian<std::uint64_t>(revision_key.data())};
}

Result<machine::Record> decode_change(std::string_view revision_key, std::string_view message) {
    constexpr std::size_t key = 1, create_revision = 2, version = 4, value = 5, lease = 6;  // field numbers
    const Result<ProtobufFields> fields = fields_in(message);
    const Result<Revision> revision = decode_revision(revision_key);
    if (!fields || !revision) return damaged_record();
    machine::Record record{.key = fields->bytes[key], .mod_revision = *revision};
    if (record.key.size() > wire::limits::key_bytes_max ||
        fields->bytes[value].size() > wire::limits::value_bytes_max)
        return Error{Code::unsupported,
                     "revision " + std::to_string(record.mod_revision.value) +
                         " has a key of over 32 KiB or a value of about 10 MiB or more; delete that key "
                         "in etcd, compact, and save again"};
    if (revision_key.size() > revision_key_bytes) return record;
    record.create_revision = Revision{fields->numbers[create_revision]};
    record.version = fields->numbers[version];
    record.value = fields->bytes[value];
    record.lease = LeaseId{fields->numbers[lease]};
    return record;
}

// As at a start of etcd, a lease gets its full TTL again, unless etcd has checkpointed the remainder.
Result<EtcdLease> decode_lease(std::string_view message) {
    const auto time_of = [](std::uint64_t seconds) {
        return std::chrono::seconds{std::min<std::uint64_t>(seconds, wire::limits::ttl_ms_max / 1000)};
    };
    const Result<ProtobufFields> fields = fields_in(message);
    if (!fields) return fields.error();
    const std::uint64_t ttl = fields->numbers[2], left = fields->numbers[3];
    return EtcdLease{LeaseId{fields->numbers[1]}, time_of(ttl), time_of(left != 0 ? left : ttl)};
}

}  // namespace kvbus::bolt
