#include "bolt/etcd/database_writer.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "bolt/etcd/protobuf.h"
#include "bolt/etcd/user_buckets.h"
#include "bolt/format.h"
#include "wire/big_endian.h"

namespace kvbus::bolt {
namespace {

std::string big_endian(std::uint64_t number) {
    std::string bytes(sizeof number, '\0');
    wire::store_big_endian(bytes.data(), number);
    return bytes;
}

std::string revision_key(Revision revision, std::uint64_t sub_revision) {
    return big_endian(revision.value) + '_' + big_endian(sub_revision);
}

std::vector<Item> member_items(const std::vector<NodeId>& voters) {
    std::vector<Item> items;
    for (const NodeId id : voters) {
        char hex[2 * sizeof id.value];
        char* const end = std::to_chars(std::begin(hex), std::end(hex), id.value, 16).ptr;
        items.push_back({std::string(hex, end), R"({"id":)" + std::to_string(id.value) + "}"});
    }
    std::ranges::sort(items, {}, &Item::key);
    return items;
}

}  // namespace

// One run through all items of the file.
class DatabaseWriter::Pass {
  public:
    Pass(const DatabaseWriter& file, Writer::Mode mode) : file_(file), writer_(mode) {}

    // Adds one record or lease, or all that follows the last one. Returns false at the end.
    bool step() {
        if (keys_ == 0) {
            if (const std::optional<machine::Record> record = records_.next()) {
                add(*record);
                return true;
            }
            finish_keys();
        }
        if (root_ == 0 && !add_next_lease()) finish_file();
        return root_ == 0;
    }

    [[nodiscard]] FileRoot root() const { return {root_, writer_.pages()}; }
    [[nodiscard]] std::string& output() { return writer_.output(); }

  private:
    void add(const machine::Record& record) {
        constexpr std::uint64_t key = 1, create_revision = 2, mod_revision = 3, version = 4, value = 5,
                                lease = 6;  // field numbers
        sub_revision_ = record.mod_revision == revision_ ? sub_revision_ + 1 : 0;
        revision_ = record.mod_revision;
        const std::string place = revision_key(record.mod_revision, sub_revision_);
        head_.clear();
        append_bytes_field(head_, key, record.key);
        if (record.version == 0) return writer_.add(place + 't', {head_});
        append_number_field(head_, create_revision, record.create_revision.value);
        append_number_field(head_, mod_revision, record.mod_revision.value);
        append_number_field(head_, version, record.version);
        if (!record.value.empty()) append_bytes_head(head_, value, record.value.size());
        std::string tail;
        append_number_field(tail, lease, lease_of(record).value);
        writer_.add(place, {head_, record.value, tail});
    }

    [[nodiscard]] LeaseId lease_of(const machine::Record& record) const {
        const auto added = file_.added_leases_.find(record.key);
        const bool has_added = added != file_.added_leases_.end() && added->second.revision == revision_;
        return has_added ? added->second.id : record.lease;
    }

    // etcdutl takes the revision from the last record, and marks a bump by an empty one.
    void finish_keys() {
        const Revision revision = view_.header().revision;
        if (revision > std::max(revision_, Revision{1})) writer_.add(revision_key(revision, 0), {});
        keys_ = writer_.finish_tree();
    }

    bool add_next_lease() {
        if (lease_ == view_.leases().end()) return false;
        constexpr std::uint64_t id = 1, ttl = 2;  // field numbers
        const auto& [lease, time] = *lease_++;
        std::string message;
        append_number_field(message, id, lease.value);
        append_number_field(message, ttl,
                            std::max<std::int64_t>(1, std::chrono::ceil<std::chrono::seconds>(time).count()));
        writer_.add(big_endian(lease.value), {message});
        return true;
    }

    [[nodiscard]] std::vector<Item> meta_items() const {
        std::vector<Item> items;
        if (const Revision compacted = view_.header().compacted)
            for (const char* name : {"finishedCompactRev", "scheduledCompactRev"})
                items.push_back({name, revision_key(compacted, 0)});
        if (!file_.tag_.empty()) items.push_back({tag_key, file_.tag_});
        return items;
    }

    void finish_file() {
        const PageId leases = writer_.finish_tree();
        const UserBuckets users = user_buckets_of(view_.users());
        const std::pair<const char*, PageId> buckets[] = {
            {"alarm", writer_.add_tree({})},
            {"auth", writer_.add_tree(users.auth)},
            {"authRoles", writer_.add_tree(users.roles)},
            {"authUsers", writer_.add_tree(users.users)},
            {"cluster", writer_.add_tree({})},
            {"key", keys_},
            {"lease", leases},
            {"members", writer_.add_tree(member_items(file_.voters_))},
            {"members_removed", writer_.add_tree({})},
            {"meta", writer_.add_tree(meta_items())}};
        for (const auto& [name, root] : buckets)
            writer_.add_bucket(name, root);
        root_ = writer_.finish_tree();
    }

    const DatabaseWriter& file_;
    const machine::StateView& view_ = file_.view_;
    Writer writer_;
    machine::StateView::Cursor records_{view_};
    machine::StateView::Leases::const_iterator lease_ = view_.leases().begin();
    Revision revision_;  // With sub_revision_, the position of the last record written.
    std::uint64_t sub_revision_ = 0;
    std::string head_;
    PageId keys_ = 0, root_ = 0;  // Each is 0 until its tree is finished.
};

DatabaseWriter::DatabaseWriter(machine::Machine& machine, std::uint64_t id, std::vector<NodeId> voters,
                               std::string tag)
    : view_(machine, id), voters_(std::move(voters)), tag_(std::move(tag)) {}

DatabaseWriter::~DatabaseWriter() = default;

bool DatabaseWriter::prepare(std::size_t parts) {
    KV_CHECK(view_.is_readable());
    if (size_ > 0) return true;
    if (!pass_) {
        if (!view_.collect(parts) || !add_leases(parts)) return false;
        pass_ = std::make_unique<Pass>(*this, Writer::Mode::measures);
    }
    while (pass_->step())
        if (parts-- == 0) return false;
    const FileRoot root = pass_->root();
    size_ = root.pages * usual_page_bytes;
    pass_ = std::make_unique<Pass>(*this, Writer::Mode::writes);
    pass_->output() = first_pages(root);
    if (const std::size_t count = passwords_foreign_to_etcd(view_.users()); count > 0)
        log_info("this snapshot has " + std::to_string(count) +
                 " passwords that only kvbus can check; before restoring it into etcd, see MIGRATION.md");
    return true;
}

bool DatabaseWriter::add_leases(std::size_t parts) {
    if (view_.deadlines().empty()) return true;
    if (!lease_search_) lease_search_.emplace(view_);
    for (; parts > 0; --parts) {
        const std::optional<machine::Record> record = lease_search_->next();
        if (!record) return true;
        const auto deadline = view_.deadlines().find(record->key);
        if (deadline == view_.deadlines().end()) continue;
        AddedLease& added = added_leases_[deadline->first];
        added.revision = record->mod_revision;
        const auto left =
            std::chrono::ceil<std::chrono::milliseconds>(deadline->second - view_.header().time);
        while (!added.id)
            if (view_.leases().emplace(LeaseId{++last_added_lease_}, left).second)
                added.id = LeaseId{last_added_lease_};
    }
    return false;
}

std::string DatabaseWriter::next(std::size_t bytes) {
    KV_CHECK(size_ > 0 && view_.is_readable());
    pass_->output().reserve(bytes + bytes / 8);  // The last node ends beyond `bytes`.
    while (pass_->output().size() < bytes && pass_->step()) {
    }
    return std::exchange(pass_->output(), {});
}

}  // namespace kvbus::bolt
