#include "kvctl/history/old_state.h"

#include <algorithm>
#include <map>
#include <memory>

#include "kvctl/call_for_each.h"
#include "kvctl/change_history.h"
#include "kvctl/range_pages.h"

namespace kvbus::kvctl {
namespace {

Result<void> visit_replaced_on_disk(HistorySource& source, const KeyFilter& filter, Revision at,
                                    Revision until, bool keys_only, const VisitRecord& visit) {
    const Result<bool> read = source.read_disks({.key = filter.range.key,
                                                 .range_end = filter.range.range_end,
                                                 .from = Revision{at.value + 1},
                                                 .last = until,
                                                 .keys_only = keys_only,
                                                 .replaced_as_of = at,
                                                 .key_part = filter.part,
                                                 .skipped_prefixes = filter.skipped_prefixes},
                                                [&](std::vector<WatchEvent>& events) {
                                                    for (WatchEvent& event : events)
                                                        if (event.previous) visit(std::move(*event.previous));
                                                    return true;
                                                });
    if (!read) return read.error();
    return {};
}

// The key's first change from that revision on tells its state, so a later gap does not matter.
Result<std::optional<KeyValue>> old_record(HistorySource& source, const std::string& key,
                                           const GetOptions& options) {
    const Revision at = options.revision;
    Result<GetResult> now =
        source.client().get(key, {.keys_only = options.keys_only, .with_ttl = options.with_ttl});
    if (!now) return now.error();
    const bool is_unchanged = !now->kvs.empty() && now->kvs.front().mod_revision <= at;
    std::optional<KeyValue> record = is_unchanged ? std::optional(std::move(now->kvs.front())) : std::nullopt;
    const auto take = [&](std::vector<WatchEvent>& events) {
        for (WatchEvent& event : events) {
            if (is_unchanged) break;
            if (event.kv.mod_revision > at) {
                record = std::move(event.previous);
                return false;
            }
            record = event.is_put ? std::optional(std::move(event.kv)) : std::nullopt;
        }
        return false;
    };
    const Result<bool> read = source.read_disks(
        {.key = key,
         .from = at,
         .last = is_unchanged ? Revision{at.value + 1} : now->header.revision,
         .prev_kv = true,
         .keys_only = options.keys_only},
        take, [&](const HistoryGap& gap) { return gap.last <= at ? Result<bool>(true) : gap.error(); });
    if (!read) return read.error();
    // Where changes are missing, only a record that was replaced after that revision is proof.
    if (is_unchanged || (!*read && record && record->mod_revision <= at)) source.note_proven(key);
    if (source.is_unrecorded(key)) return Error{Code::compacted, *source.unrecorded_warning({key, {}})};
    return record;
}

class OldPages {
  public:
    OldPages(HistorySource& source, const std::string& key, const GetOptions& options)
        : source_(source),
          options_{.range_end = options.range_end,
                   .keys_only = options.keys_only,
                   .revision = options.revision,
                   .with_ttl = options.with_ttl},
          pager_(key, options_, {.keys_max = page_keys, .is_ttl_optional = true}) {}

    Result<std::vector<KeyValue>> next() {
        if (!is_from_disk_) {
            Result<std::vector<KeyValue>> page = pager_.next(source_.client());
            if (page || page.error().code != Code::compacted || !options_.revision) return page;
            if (Result<void> loaded = load_replaced(); !loaded)
                return explained(loaded.error(), page.error());
        }
        std::vector<KeyValue> page;
        while (page.empty() && !is_done_) {
            Result<std::vector<KeyValue>> present = pager_.next(source_.client());
            if (!present) return present;
            is_done_ = present->empty();
            for (KeyValue& record : *present) {
                while (!replaced_.empty() && replaced_.begin()->first <= record.key)
                    page.push_back(take_replaced());
                if (record.mod_revision <= options_.revision) page.push_back(std::move(record));
            }
        }
        while (is_done_ && !replaced_.empty() && page.size() < page_keys)
            page.push_back(take_replaced());
        return page;
    }

  private:
    static Error explained(const Error& on_disk, const Error& in_memory) {
        if (on_disk.code != Code::compacted) return on_disk;
        Error error = in_memory;
        error.message += "; " + on_disk.message;
        return error;
    }

    Result<void> load_replaced() {
        is_from_disk_ = true;
        const KeyRange rest{pager_.key(), options_.range_end};
        const auto keep = [&](KeyValue&& record) {
            replaced_.emplace(std::string(record.key), std::move(record));
        };
        if (rest.range_end.empty()) {
            Result<std::optional<KeyValue>> record = old_record(source_, rest.key, options_);
            if (!record) return record.error();
            if (*record) keep(std::move(**record));
            is_done_ = true;
            return {};
        }
        const Result<RangeSize> now = size_of(source_.client(), rest, {});
        if (!now) return now.error();
        if (Result<void> read = visit_replaced_on_disk(source_, {rest}, options_.revision, now->revision,
                                                       options_.keys_only, keep);
            !read)
            return read;
        if (source_.is_wholly_unrecorded(rest))
            return Error{Code::compacted, *source_.unrecorded_warning(rest)};
        GetOptions present = options_;
        present.revision = now->revision;
        pager_ = {rest.key, present, {.keys_max = page_keys, .is_ttl_optional = true}};
        return {};
    }

    KeyValue take_replaced() { return std::move(replaced_.extract(replaced_.begin()).mapped()); }

    HistorySource& source_;
    const GetOptions options_;
    client::Pager pager_;  // Reads the wanted revision, or the present one once that is compacted.
    bool is_from_disk_ = false, is_done_ = false;
    std::map<std::string, KeyValue> replaced_;
};

bool is_within(Revision revision, Revision min, Revision max) {
    return revision >= min && (!max || revision <= max);
}

Result<void> visit_replaced_in_memory(HistorySource& source, const KeyFilter& filter, Revision at,
                                      Revision until, const VisitRecord& visit) {
    std::set<std::string> keys;
    const HistoryRange changes{.keys = filter.range,
                               .first = Revision{at.value + 1},
                               .last = until,
                               .patience = history_timeout,
                               .keys_only = true};
    Result<void> read = read_history(source, changes, [&](std::vector<WatchEvent>& events) {
        for (WatchEvent& event : events)
            if (filter.matches(event.kv.key)) keys.insert(std::move(event.kv.key));
        return true;
    });
    return read ? visit_records(source.client(), {keys.begin(), keys.end()}, at, visit) : read;
}

}  // namespace

bool KeyFilter::matches(std::string_view key) const {
    return machine::KeySpan{range.key, range.range_end}.contains(key) &&
           key.find(part) != std::string_view::npos &&
           std::ranges::none_of(skipped_prefixes,
                                [&](const std::string& prefix) { return key.starts_with(prefix); });
}

PageSource pages_at(HistorySource& source, const std::string& key, const GetOptions& options) {
    return [pages = std::make_shared<OldPages>(source, key, options)] { return pages->next(); };
}

Result<GetResult> get_at(HistorySource& source, const std::string& key, const GetOptions& options) {
    Result<GetResult> recent = get_whole(source.client(), key, options);
    if (recent || recent.error().code != Code::compacted || !options.revision) return recent;
    Result<GetResult> result = source.client().get(key, {.count_only = true});
    if (!result) return result;
    result->count = 0;
    GetOptions read = options;
    read.keys_only = options.count_only || (options.keys_only && options.sort_target != SortTarget::value);
    for (const PageSource pages = pages_at(source, key, read);;) {
        Result<std::vector<KeyValue>> page = pages();
        if (!page) return page.error();
        if (page->empty()) break;
        result->count += page->size();
        for (KeyValue& record : *page) {
            if (!options.count_only &&
                is_within(record.mod_revision, options.mod_revision_min, options.mod_revision_max) &&
                is_within(record.create_revision, options.create_revision_min, options.create_revision_max))
                result->kvs.push_back(std::move(record));
        }
        if (options.limit != 0 && result->kvs.size() / 2 > options.limit) sort_and_limit(*result, options);
    }
    sort_and_limit(*result, options);
    for (KeyValue& record : result->kvs)
        if (options.keys_only) record.value.clear();
    return result;
}

// A compaction may interrupt the read from memory, so a record may be visited twice.
Result<void> visit_replaced(HistorySource& source, const KeyFilter& filter, Revision at, Revision until,
                            const VisitRecord& visit) {
    const Result<RangeSize> held = size_of(source.client(), {filter.range.key, {}}, at);
    Result<void> read = held ? visit_replaced_in_memory(source, filter, at, until, visit) : held.error();
    if (read || read.error().code != Code::compacted) return read;
    return visit_replaced_on_disk(source, filter, at, until, false, visit);
}

Result<void> visit_records(Client& client, const std::vector<std::string>& keys, Revision revision,
                           const VisitRecord& visit) {
    const auto ask = [&](const std::string& key, Client::OnGet done) {
        client.get_async(key, {.revision = revision, .with_ttl = true}, std::move(done));
    };
    for (auto round = keys.begin(); round != keys.end();) {
        const auto end = round + std::min<std::ptrdiff_t>(keys_per_round, keys.end() - round);
        for (Result<GetResult>& found :
             call_for_each<GetResult>(std::vector(std::exchange(round, end), end), ask)) {
            if (!found) return found.error();
            if (!found->kvs.empty()) visit(std::move(found->kvs.front()));
        }
    }
    return {};
}

Result<Records> records_at(Client& client, const std::vector<std::string>& keys, Revision revision) {
    Records records;
    const Result<void> read = visit_records(client, keys, revision, [&](KeyValue&& record) {
        while (keys[records.size()] != record.key)
            records.emplace_back();
        records.emplace_back(std::move(record));
    });
    if (!read) return read.error();
    records.resize(keys.size());
    return records;
}

}  // namespace kvbus::kvctl
