#include "migration/comparison.h"

#include <algorithm>
#include <future>
#include <vector>

#include <fmt/format.h>

#include "machine/permissions.h"
#include "migration/progress.h"

namespace kvbus::migration {
namespace {

constexpr std::size_t keys_compared_at_once = 64;

Error differs(const std::string& what, const Target& target) {
    return {Code::damaged,
            fmt::format("{} differs between etcd and kvbus at revision {}. Check with 'etcdctl endpoint "
                        "hashkv --cluster' that etcd's members agree, and migrate again to empty data "
                        "directories",
                        what, target.revision().value)};
}

pb::Range range_at(const Target& target, const std::string& key, const std::string& range_end = {}) {
    pb::Range range;
    range.set_key(key);
    range.set_range_end(range_end);
    range.set_revision(static_cast<std::int64_t>(target.revision().value));
    range.set_serializable(true);  // Safe, since the member has already sent that revision.
    return range;
}

Result<void> compare_records(const pb::RangeReply& etcds, const std::vector<KeyValue>& copies,
                             const Target& target) {
    const auto is_same = [](const pb::KeyValue& original, const KeyValue& copy) {
        return record_of(original) == machine::Record{copy.key,          copy.value,   copy.create_revision,
                                                      copy.mod_revision, copy.version, copy.lease};
    };
    const auto [original, copy] =
        std::mismatch(etcds.kvs().begin(), etcds.kvs().end(), copies.begin(), copies.end(), is_same);
    if (original == etcds.kvs().end() && copy == copies.end()) return {};
    const bool is_in_etcd =
        copy == copies.end() || (original != etcds.kvs().end() && original->key() < copy->key);
    return differs(machine::described({is_in_etcd ? original->key() : copy->key, {}}), target);
}

Result<void> compare_some_keys(Source& source, Target& target, std::span<const std::string> keys) {
    std::vector<std::future<Result<GetResult>>> copies;
    std::vector<std::string> requests;
    for (const std::string& key : keys) {
        auto promise = std::make_shared<std::promise<Result<GetResult>>>();
        copies.push_back(promise->get_future());
        target.client().get_async(key, {.revision = target.revision()},
                                  [promise](Result<GetResult> copy) { promise->set_value(std::move(copy)); });
        requests.push_back(range_at(target, key).SerializeAsString());
    }
    const auto originals = source.call_all<pb::RangeReply>("KV/Range", requests);
    if (!originals) return originals.error();
    for (std::size_t index = 0; index < keys.size(); ++index) {
        const Result<GetResult> copy = copies[index].get();
        if (!copy) return as_kvbus_error(copy.error());
        if (Result<void> same = compare_records((*originals)[index], copy->kvs, target); !same) return same;
    }
    return {};
}

}  // namespace

// Each request to etcd covers one page of kvbus, since etcd counts all keys of a range whatever the limit.
Result<void> compare_all_keys(Source& source, Target& target) {
    const Result<std::uint64_t> total = compare_counts(source, target);
    if (!total) return total.error();
    Progress progress("keys compared");
    Result<void> same;
    std::string next = all_keys;
    std::uint64_t compared = 0;
    const auto compare_page = [&](std::vector<KeyValue>& page) {
        pb::Range range = range_at(target, next, page.back().key + '\0');
        range.set_limit(static_cast<std::int64_t>(page.size()) + 1);
        next = range.range_end();
        const auto originals = source.call<pb::RangeReply>("KV/Range", range);
        same = originals ? compare_records(*originals, page, target) : originals.error();
        progress.at(compared += page.size(), *total);
        return same.ok();
    };
    const auto scanned =
        target.client().scan(all_keys, {.range_end = all_keys, .revision = target.revision()}, compare_page);
    return scanned ? same : as_kvbus_error(scanned.error());
}

Result<void> compare_keys(Source& source, Target& target, const std::set<std::string>& keys) {
    const std::vector<std::string> all(keys.begin(), keys.end());
    Progress progress("changed keys compared");
    Result<void> same;
    for (std::size_t done = 0; same && done < all.size(); done += keys_compared_at_once) {
        progress.at(done, all.size());
        same = compare_some_keys(
            source, target, std::span(all).subspan(done, std::min(keys_compared_at_once, all.size() - done)));
    }
    return same;
}

Result<std::uint64_t> compare_counts(Source& source, Target& target) {
    pb::Range range = range_at(target, all_keys, all_keys);
    range.set_count_only(true);
    const auto original = source.call<pb::RangeReply>("KV/Range", range);
    if (!original) return original.error();
    const auto copy = target.client().get(
        all_keys, {.range_end = all_keys, .count_only = true, .revision = target.revision()});
    if (!copy) return as_kvbus_error(copy.error());
    if (copy->count == static_cast<std::uint64_t>(original->count())) return copy->count;
    return differs(fmt::format("the number of keys ({} and {})", original->count(), copy->count), target);
}

}  // namespace kvbus::migration
