// The bucket "key" has each change under its revision, "lease" the leases, and "meta" the compacted revision.
//
// The file is read several times instead of being kept. Work that needs memory for each key is done for one
// partition of the keys at a time.
#include "kvctl/backup/etcd_snapshot.h"

#include <algorithm>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/hash.h"
#include "base/secrets.h"
#include "base/version.h"
#include "bolt/reader.h"
#include "kvctl/backup/etcd_records.h"
#include "machine/verification/digests.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t bytes_per_checked_record = 256;  // beside its key
constexpr std::uint64_t partitions_max = 64;             // each costs up to two passes over the file
constexpr std::uint64_t partition_seed = 1;  // not that of the key index, whose slots would fill unevenly
constexpr std::uint64_t records_per_report = 256;

Error changed_meanwhile() {
    return {Code::damaged, "it changed while it was read; convert a file that nothing writes"};
}

// etcdctl puts the SHA-256 of the pages behind them.
Result<std::string_view> checked_pages(std::string_view bytes, const ConversionOptions& options) {
    constexpr std::size_t hash_bytes = 32;
    if (bytes.size() % 512 != hash_bytes) return bytes;
    const std::string_view pages = bytes.substr(0, bytes.size() - hash_bytes);
    const auto report = [&](std::uint64_t done) {
        options.progress("MiB hashed", done >> 20, pages.size() >> 20);
    };
    if (sha256(pages, report) == bytes.substr(pages.size())) return pages;
    return Error{Code::damaged, "its SHA-256 is not the one at its end; copy or save it again"};
}

class EtcdImage {
  public:
    explicit EtcdImage(const bolt::Reader& file) : file_(file) {
        header_.level = machine::level_large_commands;
        header_.revision = Revision{1};
    }

    // Checks all records as a node would, and completes the header. To be called first.
    Result<void> analyze(const ConversionOptions& options) {
        Result<void> done = find_compaction();
        if (done) done = read_leases();
        if (done) done = survey(options);
        if (done) done = check_partitions(options);
        return done;
    }

    Result<machine::ImageHeader> tell(machine::ImageSink& sink) const {
        const Result<void> told = for_each_record([&](std::uint64_t number, const machine::Record& record) {
            if (is_kept(number, record)) is_compacted(record) ? sink.base(record) : sink.change(record);
            return Result<void>{};
        });
        if (!told) return told.error();
        for (const EtcdLease& lease : leases_)
            sink.lease(lease.id, lease.ttl, lease.deadline, {}, false);
        return header_;
    }

    [[nodiscard]] std::uint64_t lease_count() const { return leases_.size(); }

  private:
    using VisitRecord = std::function<Result<void>(std::uint64_t number, const machine::Record&)>;

    Result<void> for_each_record(const VisitRecord& visit) const {
        std::uint64_t number = 0;
        return file_.for_each_in(
            "key", [&](std::string_view place, std::string_view message) -> Result<void> {
                const Result<machine::Record> record = decode_etcd_change(place, message);
                if (!record) return record.error();
                return visit(number++, *record);
            });
    }

    [[nodiscard]] bool is_compacted(const machine::Record& record) const {
        return record.mod_revision <= header_.compacted;
    }

    [[nodiscard]] bool is_kept(std::uint64_t number, const machine::Record& record) const {
        if (record.key.empty()) return false;  // etcdutl --bump-revision leaves such a record
        return !is_compacted(record) || (number < is_base_.size() && is_base_[number]);
    }

    [[nodiscard]] std::uint64_t partition_of(const machine::Record& record) const {
        return hash_bytes(record.key, partition_seed) % partitions_;
    }

    // A compaction that was only begun has removed a part already.
    Result<void> find_compaction() {
        return file_.for_each_in("meta", [&](std::string_view name, std::string_view value) -> Result<void> {
            if (name != "scheduledCompactRev" && name != "finishedCompactRev") return {};
            const Result<Revision> revision = decode_etcd_revision(value);
            if (!revision) return revision.error();
            header_.compacted = std::max(header_.compacted, *revision);
            header_.revision = std::max(header_.revision, *revision);
            return {};
        });
    }

    Result<void> read_leases() {
        return file_.for_each_in("lease", [&](std::string_view, std::string_view message) -> Result<void> {
            const Result<EtcdLease> lease = decode_etcd_lease(message);
            if (!lease) return lease.error();
            leases_.push_back(*lease);
            return {};
        });
    }

    // The order of revisions is checked here, since it is the one rule that spans partitions.
    Result<void> survey(const ConversionOptions& options) {
        std::uint64_t memory = 0;
        Revision last;
        Result<void> read =
            for_each_record([&](std::uint64_t number, const machine::Record& record) -> Result<void> {
                if (record.mod_revision < std::exchange(last, record.mod_revision))
                    return Error{Code::damaged, "its revisions are out of order; save it again"};
                if (number % records_per_report == 0) options.progress("records read", number, 0);
                header_.level =
                    std::max(header_.level, machine::level_of(machine::Put{record.key, record.value}));
                // A lease has a copy of each of its keys.
                memory += (bytes_per_checked_record + record.key.size()) * (record.lease ? 2 : 1);
                if (is_compacted(record)) is_base_.push_back(false);
                ++records_;
                return {};
            });
        header_.revision = std::max(header_.revision, last);
        partitions_ = std::min(partitions_max, 1 + memory / options.partition_bytes);
        return read;
    }

    // A key's base is its last compacted record, unless that is a removal.
    Result<void> find_bases(std::uint64_t partition) {
        if (is_base_.empty()) return {};
        std::unordered_map<std::string_view, std::uint64_t> latest;
        return for_each_record([&](std::uint64_t number, const machine::Record& record) -> Result<void> {
            if (number >= is_base_.size() || partition_of(record) != partition) return {};
            const auto entry = latest.try_emplace(record.key, number).first;
            is_base_[std::exchange(entry->second, number)] = false;
            is_base_[number] = record.version != 0;
            return {};
        });
    }

    Result<machine::StateSummary> summarize_with_leases(machine::ImageBuilder builder) const {
        for (const EtcdLease& lease : leases_)
            if (const auto added = builder.lease(lease.id, lease.ttl, lease.deadline); !added)
                return added.error();
        return machine::summarize_digested(builder);
    }

    Result<machine::StateSummary> check_partition(std::uint64_t partition,
                                                  const ConversionOptions& options) const {
        machine::ImageBuilder builder({}, header_);
        const Result<void> built =
            for_each_record([&](std::uint64_t number, const machine::Record& record) -> Result<void> {
                if (number % records_per_report == 0)
                    options.progress("records converted", (partition * records_ + number) / partitions_,
                                     records_);
                if (!is_kept(number, record) || partition_of(record) != partition) return {};
                const machine::DigestedRecord digested(record);
                return is_compacted(record) ? builder.base(digested.view()) : builder.change(digested.view());
            });
        if (!built) return built.error();
        return summarize_with_leases(std::move(builder));
    }

    // The state hash is that of the state without keys, plus a term for each key.
    Result<void> check_partitions(const ConversionOptions& options) {
        const auto without_keys = summarize_with_leases(machine::ImageBuilder({}, header_));
        if (!without_keys) return without_keys.error();
        header_.state_hash = without_keys->state_hash;
        for (std::uint64_t partition = 0; partition < partitions_; ++partition) {
            if (Result<void> found = find_bases(partition); !found) return found;
            const auto summary = check_partition(partition, options);
            if (!summary) return summary.error();
            header_.key_count += summary->key_count;
            header_.state_hash += summary->state_hash - without_keys->state_hash;
        }
        return {};
    }

    bolt::Reader file_;
    machine::ImageHeader header_;
    std::vector<EtcdLease> leases_;
    std::vector<bool> is_base_;  // of each compacted record; these come first
    std::uint64_t records_ = 0;
    std::uint64_t partitions_ = 1;
};

}  // namespace

Result<ConvertedSnapshot> convert_etcd_snapshot(std::string_view bytes, const ConversionOptions& options) {
    const Result<std::string_view> pages = checked_pages(bytes, options);
    if (!pages) return pages.error();
    const Result<bolt::Reader> file = bolt::Reader::open(*pages);
    if (!file) return file.error();
    const std::uint64_t hash = hash_bytes(*pages), id = hash | 1;
    const auto image = std::make_shared<EtcdImage>(*file);
    if (const Result<void> analyzed = image->analyze(options); !analyzed) return analyzed.error();

    ConvertedSnapshot result{
        .head = {.cluster = ClusterId{id}, .version = KVBUS_VERSION, .taken = time_of_day()},
        .image = [image](machine::ImageSink& sink) { return image->tell(sink); },
        .had_hash = pages->size() < bytes.size(),
        .leases = image->lease_count()};
    const auto counted =
        file->for_each_in("authUsers", [&](auto...) { return ++result.users, Result<void>{}; });
    if (!counted) return counted.error();
    auto manifest = measure_image({.last = {.term = Term{1}, .index = Index{1}}, .id = id}, result.image);
    if (!manifest) return manifest.error();
    if (hash_bytes(*pages) != hash) return changed_meanwhile();
    result.head.manifest = std::move(*manifest);
    return result;
}

}  // namespace kvbus::kvctl
