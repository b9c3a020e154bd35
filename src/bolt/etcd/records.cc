#include "bolt/etcd/records.h"

#include <algorithm>
#include <string>

#include "bolt/etcd/protobuf.h"
#include "wire/big_endian.h"
#include "wire/limits.h"

namespace kvbus::bolt {
namespace {

constexpr std::size_t revision_key_bytes = 17;  // the revision, '_', the place in it; then 't' for a removal

}  // namespace

Result<Revision> decode_revision(std::string_view place) {
    if (place.size() < revision_key_bytes) return damaged_record();
    return Revision{wire::load_big_endian<std::uint64_t>(place.data())};
}

Result<machine::Record> decode_change(std::string_view place, std::string_view message) {
    const Result<ProtobufFields> fields = fields_in(message);
    const Result<Revision> revision = decode_revision(place);
    if (!fields || !revision) return damaged_record();
    machine::Record record{.key = fields->bytes[1], .mod_revision = *revision};
    if (record.key.size() > wire::limits::key_bytes_max ||
        fields->bytes[5].size() > wire::limits::value_bytes_max)
        return Error{Code::unsupported,
                     "revision " + std::to_string(record.mod_revision.value) +
                         " has a key of over 32 KiB or a value of about 10 MiB or more; delete that key "
                         "in etcd, compact, and save again"};
    if (place.size() > revision_key_bytes) return record;
    record.create_revision = Revision{fields->numbers[2]};
    record.version = fields->numbers[4];
    record.value = fields->bytes[5];
    record.lease = LeaseId{fields->numbers[6]};
    return record;
}

// As at a start of etcd, a lease has its whole time again, unless etcd has noted what was left.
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
