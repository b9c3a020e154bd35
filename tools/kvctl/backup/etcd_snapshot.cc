// The bucket "key" has each change under its revision, "lease" the leases, and "meta" the compacted revision.
#include "kvctl/backup/etcd_snapshot.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/hash.h"
#include "base/secrets.h"
#include "base/version.h"
#include "bolt/reader.h"
#include "wire/big_endian.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t revision_key_bytes = 17;  // the revision, '_', the place in it; then 't' for a removal

Error damaged_record() {
    return {Code::damaged, "a record of the snapshot makes no sense; save it again"};
}

// The first fields of a protobuf message that has numbers and bytes only, as etcd's records do.
struct ProtobufFields {
    std::array<std::uint64_t, 7> numbers{};
    std::array<std::string_view, 7> bytes{};
};

std::optional<std::uint64_t> take_varint(std::string_view& rest) {
    std::uint64_t number = 0;
    for (int shift = 0; shift < 64 && !rest.empty(); shift += 7) {
        const auto byte = static_cast<unsigned char>(rest.front());
        rest.remove_prefix(1);
        number |= std::uint64_t{byte & 0x7fU} << shift;
        if (byte < 0x80) return number;
    }
    return std::nullopt;
}

Result<ProtobufFields> fields_in(std::string_view rest) {
    ProtobufFields fields;
    while (!rest.empty()) {
        const auto tag = take_varint(rest), number = take_varint(rest);
        if (!tag || !number || (*tag % 8 != 0 && (*tag % 8 != 2 || *number > rest.size())))
            return damaged_record();
        const std::string_view bytes = rest.substr(0, *tag % 8 == 2 ? *number : 0);
        rest.remove_prefix(bytes.size());
        if (*tag / 8 >= fields.numbers.size()) continue;
        fields.numbers[*tag / 8] = *number;
        fields.bytes[*tag / 8] = bytes;
    }
    return fields;
}

Result<machine::Record> record_of_change(std::string_view place, std::string_view message) {
    const Result<ProtobufFields> fields = fields_in(message);
    if (!fields || place.size() < revision_key_bytes) return damaged_record();
    machine::Record record{.key = fields->bytes[1],
                           .mod_revision = Revision{wire::load_big_endian<std::uint64_t>(place.data())}};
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

// etcdctl puts the SHA-256 of the pages behind them.
Result<std::string_view> checked_pages(std::string_view bytes) {
    constexpr std::size_t hash_bytes = 32;
    if (bytes.size() % 512 != hash_bytes) return bytes;
    const std::string_view pages = bytes.substr(0, bytes.size() - hash_bytes);
    if (sha256(pages) == bytes.substr(pages.size())) return pages;
    return Error{Code::damaged, "its SHA-256 is not the one at its end; copy or save it again"};
}

// Tells each part to the machine that checks it, and to the chunks that keep it.
class Conversion {
  public:
    Conversion(const bolt::Reader& file, std::uint64_t id)
        : file_(file), writer_(id, wire::limits::snapshot_chunk_bytes, [this](wire::SnapshotChunk chunk) {
              result_.chunks.push_back(std::move(chunk));
          }) {
        result_.head = {.manifest = {.meta = {.last = {.term = Term{1}, .index = Index{1}}, .id = id}},
                        .cluster = ClusterId{id},
                        .version = KVBUS_VERSION,
                        .taken = time_of_day()};
        header().level = machine::level_large_commands;
        header().revision = Revision{1};
    }

    Result<ConvertedSnapshot> run(const std::function<void(std::uint64_t)>& progress) && {
        Result<void> done = find_compaction();
        if (done) done = read_changes(progress);
        if (!done) return done.error();
        machine::ImageBuilder builder({}, header());
        done = tell_keys(builder);
        if (done) done = tell_leases(builder);
        if (done)
            done = file_.for_each_in("authUsers", [&](auto...) { return ++result_.users, Result<void>{}; });
        if (!done) return done.error();
        const auto machine = builder.finish_foreign();
        if (!machine) return machine.error();
        header().key_count = machine->key_count();
        header().state_hash = machine->state_hash();
        writer_.finish(result_.head.manifest);
        return std::move(result_);
    }

  private:
    machine::ImageHeader& header() { return result_.head.manifest.header; }

    // A compaction that was only begun has removed a part already.
    Result<void> find_compaction() {
        return file_.for_each_in("meta", [&](std::string_view name, std::string_view value) -> Result<void> {
            if (name != "scheduledCompactRev" && name != "finishedCompactRev") return {};
            if (value.size() < revision_key_bytes) return damaged_record();
            header().compacted =
                std::max(header().compacted, Revision{wire::load_big_endian<std::uint64_t>(value.data())});
            header().revision = std::max(header().revision, header().compacted);
            return {};
        });
    }

    Result<void> read_changes(const std::function<void(std::uint64_t)>& progress) {
        std::uint64_t count = 0;
        return file_.for_each_in(
            "key", [&](std::string_view place, std::string_view message) -> Result<void> {
                const Result<machine::Record> record = record_of_change(place, message);
                if (!record) return record.error();
                progress(++count);
                header().level =
                    std::max(header().level, machine::level_of(machine::Put{record->key, record->value}));
                header().revision = std::max(header().revision, record->mod_revision);
                if (record->key.empty()) return {};  // etcdutl --bump-revision leaves such a record
                if (record->mod_revision > header().compacted) {
                    changes_.push_back(*record);
                } else if (record->version == 0) {
                    bases_.erase(record->key);
                } else {
                    bases_.insert_or_assign(record->key, *record);
                }
                return {};
            });
    }

    Result<void> tell_keys(machine::ImageBuilder& builder) {
        for (const auto& [key, record] : bases_) {
            if (Result<void> told = builder.base(record); !told) return told;
            writer_.base(record);
        }
        for (const machine::Record& record : changes_) {
            if (Result<void> told = builder.change(record); !told) return told;
            writer_.change(record);
        }
        return {};
    }

    // As at a start of etcd, a lease has its whole time again, unless etcd has noted what was left.
    Result<void> tell_leases(machine::ImageBuilder& builder) {
        const auto time_of = [](std::uint64_t seconds) {
            return std::chrono::seconds{std::min<std::uint64_t>(seconds, wire::limits::ttl_ms_max / 1000)};
        };
        return file_.for_each_in("lease", [&](std::string_view, std::string_view message) -> Result<void> {
            const Result<ProtobufFields> fields = fields_in(message);
            if (!fields) return fields.error();
            const LeaseId lease{fields->numbers[1]};
            const std::chrono::milliseconds ttl = time_of(fields->numbers[2]);
            const machine::ClusterTime deadline = fields->numbers[3] != 0 ? time_of(fields->numbers[3]) : ttl;
            ++result_.leases;
            writer_.lease(lease, ttl, deadline, {});
            return builder.lease(lease, ttl, deadline);
        });
    }

    const bolt::Reader& file_;
    ConvertedSnapshot result_;
    wire::ImageWriter writer_;
    std::map<std::string_view, machine::Record> bases_;
    std::vector<machine::Record> changes_;
};

}  // namespace

Result<ConvertedSnapshot> convert_etcd_snapshot(std::string_view bytes,
                                                const std::function<void(std::uint64_t)>& progress) {
    const Result<std::string_view> pages = checked_pages(bytes);
    if (!pages) return pages.error();
    const Result<bolt::Reader> file = bolt::Reader::open(*pages);
    if (!file) return file.error();
    Result<ConvertedSnapshot> converted = Conversion(*file, hash_bytes(*pages) | 1).run(progress);
    if (converted) converted->had_hash = pages->size() < bytes.size();
    return converted;
}

}  // namespace kvbus::kvctl
