// The bucket "key" has each change under its revision, "lease" the leases, and "meta" the compacted revision.
#include "etcd/snapshot/snapshot_file.h"

#include <algorithm>
#include <chrono>
#include <istream>
#include <map>
#include <optional>
#include <streambuf>
#include <utility>
#include <vector>

#include <fmt/core.h>
#include <openssl/evp.h>

#include "base/check.h"
#include "base/log.h"
#include "base/overloaded.h"
#include "bolt/writer.h"
#include "etcd/services/translation.h"
#include "etcd/snapshot/record_table.h"
#include "etcd/snapshot/user_buckets.h"
#include "wire/backup.h"
#include "wire/big_endian.h"
#include "wire/image_parts.h"

namespace kvbus::etcd {
namespace {

struct ViewBuffer final : std::streambuf {
    explicit ViewBuffer(std::string_view bytes) {
        char* first = const_cast<char*>(bytes.data());  // The buffer is only read.
        setg(first, first, first + bytes.size());
    }
};

std::string big_endian(std::uint64_t number) {
    std::string bytes(sizeof number, '\0');
    wire::store_big_endian(bytes.data(), number);
    return bytes;
}

std::string revision_key(Revision revision, std::uint64_t sub_revision) {
    return big_endian(revision.value) + '_' + big_endian(sub_revision);
}

std::int64_t whole_seconds(std::chrono::nanoseconds time) {
    return std::max<std::int64_t>(1, std::chrono::ceil<std::chrono::seconds>(time).count());
}

// The parts of a backup that etcd's format can hold.
struct StoreContents {
    machine::ImageHeader header;
    RecordTable table;
    std::span<machine::Record> records;                          // They lie in `table`, sorted by revision.
    std::map<LeaseId, std::int64_t> leases;                      // The values are TTLs in seconds.
    std::map<std::string_view, machine::ClusterTime> deadlines;  // These keys have a TTL but no lease.
    AuthState users;
    std::vector<NodeId> voters;

    Result<void> read(std::string_view backup) {
        ViewBuffer buffer(backup);
        std::istream in(&buffer);
        wire::BackupReader reader(in);
        const Result<wire::BackupHead> head = reader.head();
        if (!head) return head.error();
        header = head->manifest.header;
        voters = head->manifest.meta.membership.voters;
        for (;;) {
            const auto chunk = reader.next();
            if (!chunk) return chunk.error();
            if (!*chunk) return sort_records();
            const std::size_t size = (*chunk)->bytes.size();
            Result<void> taken = take((*chunk)->name.section, backup.substr(reader.offset() - size, size));
            if (!taken) return taken;
        }
    }

    Result<void> take(wire::SnapshotSection section, std::string_view chunk) {
        const Overloaded keep{
            [&](const wire::ImageBase& base) {
                if (base.record.version != 0) table.add(base.record);
            },
            [&](const wire::ImageChange& change) { table.add(change.record); },
            [&](const wire::ImageLease& lease) { leases[lease.lease] = whole_seconds(lease.ttl); },
            [&](const wire::ImageAuth& auth) { users = auth.state; },
            [&](const wire::ImageDeadline& key) { deadlines[key.key] = key.deadline; },
            [](const auto&) {}};
        return wire::for_each_image_part(section, chunk, [&](const auto& part) {
            keep(part);
            return Result<void>{};
        });
    }

    // The records of one revision keep their order in the backup. A stable sort would allocate memory.
    Result<void> sort_records() {
        const auto mapped = table.map();
        if (!mapped) return mapped.error();
        records = *mapped;
        std::ranges::sort(records, [](const machine::Record& a, const machine::Record& b) {
            return a.mod_revision != b.mod_revision ? a.mod_revision < b.mod_revision
                                                    : a.key.data() < b.key.data();
        });
        return {};
    }

    // etcd has no time to live without a lease.
    void give_leases_for_deadlines() {
        LeaseId next{1};
        for (auto record = records.rbegin(); record != records.rend() && !deadlines.empty(); ++record) {
            const auto deadline = deadlines.extract(record->key);
            if (deadline.empty()) continue;
            while (leases.contains(next))
                ++next.value;
            leases[next] = whole_seconds(deadline.mapped() - header.time);
            record->lease = next;
        }
    }
};

bolt::Item item_of_record(std::span<const machine::Record> records, std::size_t number) {
    const machine::Record& record = records[number];
    const auto first =
        std::ranges::lower_bound(records, record.mod_revision, {}, &machine::Record::mod_revision);
    const std::string key = revision_key(record.mod_revision, number - (first - records.begin()));
    const bool is_removal = record.version == 0;
    KeyValue kv = is_removal ? KeyValue{.key = std::string(record.key)} : machine::owned(record);
    return {is_removal ? key + 't' : key, message_of(kv).SerializeAsString()};
}

bolt::Bucket bucket_of(std::string name, std::vector<bolt::Item> items) {
    const std::size_t count = items.size();
    return {std::move(name), count, [items = std::move(items)](std::size_t number) { return items[number]; }};
}

std::vector<bolt::Bucket> buckets_of(const StoreContents& contents, const std::string& tag) {
    std::vector<bolt::Item> leases, members, meta;
    for (const NodeId id : contents.voters)
        members.push_back({fmt::format("{:x}", id.value), fmt::format(R"({{"id":{}}})", id.value)});
    std::ranges::sort(members, {}, &bolt::Item::key);
    for (const auto& [id, seconds] : contents.leases) {
        pb::StoredLease lease;
        lease.set_id(signed_of(id));
        lease.set_ttl(seconds);
        leases.push_back({big_endian(id.value), lease.SerializeAsString()});
    }
    for (const char* name : {"finishedCompactRev", "scheduledCompactRev"})
        if (contents.header.compacted) meta.push_back({name, revision_key(contents.header.compacted, 0)});
    if (!tag.empty()) meta.push_back({SnapshotFile::tag_key, tag});
    const auto record = [&contents](std::size_t number) { return item_of_record(contents.records, number); };
    UserBuckets users = user_buckets_of(contents.users);
    return {{"alarm"},
            bucket_of("auth", std::move(users.auth)),
            bucket_of("authRoles", std::move(users.roles)),
            bucket_of("authUsers", std::move(users.users)),
            {"cluster"},
            {"key", contents.records.size(), record},
            bucket_of("lease", std::move(leases)),
            bucket_of("members", std::move(members)),
            {"members_removed"},
            bucket_of("meta", std::move(meta))};
}

}  // namespace

struct SnapshotFile::State {
    StoreContents contents;
    std::optional<bolt::Writer> writer;
    // This is null once next() has returned the hash.
    std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> hash{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

SnapshotFile::SnapshotFile(std::unique_ptr<State> state) : state_(std::move(state)) {}
SnapshotFile::SnapshotFile(SnapshotFile&&) noexcept = default;
SnapshotFile::~SnapshotFile() = default;

Result<SnapshotFile> SnapshotFile::of(std::string_view backup, const std::string& scratch_path,
                                      const std::string& tag) {
    auto state = std::make_unique<State>();
    if (const Result<void> created = state->contents.table.create(scratch_path); !created)
        return created.error();
    if (const Result<void> read = state->contents.read(backup); !read) return read.error();
    if (const std::size_t count = passwords_foreign_to_etcd(state->contents.users); count > 0)
        log_info("this snapshot has " + std::to_string(count) +
                 " passwords that only kvbus can check; before restoring it into etcd, see MIGRATION.md");
    state->contents.give_leases_for_deadlines();
    state->writer.emplace(buckets_of(state->contents, tag));
    KV_CHECK(state->hash && EVP_DigestInit(state->hash.get(), EVP_sha256()) == 1);
    return SnapshotFile(std::move(state));
}

Revision SnapshotFile::revision() const {
    return state_->contents.header.revision;
}

std::uint64_t SnapshotFile::bytes_left() const {
    return state_->writer->bytes_left();
}

std::string SnapshotFile::next(std::size_t bytes) {
    if (!state_->hash) return {};
    if (std::string pages = state_->writer->next(bytes); !pages.empty()) {
        EVP_DigestUpdate(state_->hash.get(), pages.data(), pages.size());
        return pages;
    }
    std::string hash(EVP_MD_get_size(EVP_sha256()), '\0');
    EVP_DigestFinal(state_->hash.get(), reinterpret_cast<unsigned char*>(hash.data()), nullptr);
    state_->hash.reset();
    return hash;
}

}  // namespace kvbus::etcd
