#include "kvctl/range_pages.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kvctl/progress.h"

namespace kvbus::kvctl {
namespace {

Result<GetResult> get_in_pages(Client& client, const std::string& key, const GetOptions& options) {
    auto whole = client.get(key, {.range_end = options.range_end,
                                  .serializable = options.serializable,
                                  .count_only = true,
                                  .revision = options.revision});
    if (!whole.ok()) return whole;
    const bool in_key_order =
        options.sort_target == SortTarget::key && options.sort_order != SortOrder::descend;
    GetOptions scan = options;
    scan.limit = in_key_order && options.limit != 0 ? options.limit + 1 : 0;
    scan.keys_only = options.keys_only && options.sort_target != SortTarget::value;
    scan.revision = options.revision ? options.revision : whole->header.revision;
    scan.sort_order = SortOrder::none;
    Progress progress("keys read", whole->count);
    std::uint64_t read = 0;
    const auto scanned = client.scan(key, scan, [&](std::vector<KeyValue>& page) {
        progress.at(read += page.size());
        std::ranges::move(page, std::back_inserter(whole->kvs));
        if (options.limit != 0 && whole->kvs.size() / 2 > options.limit) sort_and_limit(*whole, options);
        return true;
    });
    if (!scanned.ok()) return scanned.error();
    sort_and_limit(*whole, options);
    for (KeyValue& entry : whole->kvs)
        if (options.keys_only) entry.value.clear();
    return whole;
}

}  // namespace

void sort_and_limit(GetResult& result, const GetOptions& options) {
    std::ranges::sort(result.kvs, [&](const KeyValue& a, const KeyValue& b) {
        return client::sorts_before(a, b, options);
    });
    if (options.limit == 0 || result.kvs.size() <= options.limit) return;
    result.kvs.resize(options.limit);
    result.more = true;
}

Result<GetResult> get_whole(Client& client, const std::string& key, GetOptions options) {
    auto result = client.get(key, options);
    if (!result.ok() && result.error().code == Code::too_large) result = get_in_pages(client, key, options);
    if (!result.ok() && result.error().code == Code::unsupported && std::exchange(options.with_ttl, false))
        return get_whole(client, key, options);
    return result;
}

client::Pager pager_of(const KeyRange& range, Revision at, bool with_ttl, std::uint64_t keys_max) {
    return {range.key,
            {.range_end = range.range_end, .revision = at, .with_ttl = with_ttl},
            {.keys_max = keys_max, .is_ttl_optional = true}};
}

Result<RangeSize> size_of(Client& client, const KeyRange& range, Revision at) {
    const auto counted =
        client.get(range.key, {.range_end = range.range_end, .count_only = true, .revision = at});
    if (!counted.ok()) return counted.error();
    return RangeSize{at ? at : counted->header.revision, counted->count};
}

}  // namespace kvbus::kvctl
