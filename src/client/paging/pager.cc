#include "client/paging/pager.h"

#include <algorithm>
#include <utility>

#include "machine/key_span.h"
#include "machine/range_order.h"
#include "wire/limits.h"

namespace kvbus::client {
namespace {

constexpr std::size_t page_bytes_min = 256 << 10;
constexpr std::uint64_t page_growth_max = 16;  // from page to page, since the records ahead may be larger

}  // namespace

std::string key_after(const std::string& key) {
    return key.size() < wire::limits::key_bytes_max ? key + '\0'
                                                    : machine::OwnedSpan::of_prefix(key).range_end;
}

std::size_t memory_of(const KeyValue& record) {
    return sizeof record + record.key.size() + record.value.size();
}

bool sorts_before(const KeyValue& a, const KeyValue& b, const GetOptions& options) {
    const int order = machine::order_of(a, b, options.sort_target);
    if (order == 0) return a.key < b.key;
    return options.sort_order == SortOrder::descend ? order > 0 : order < 0;
}

Pager::Pager(std::string key, GetOptions options, Paging paging)
    : key_(std::move(key)), rest_(std::move(options)), paging_(paging) {
    rest_.sort_order = SortOrder::none;
    rest_.sort_target = SortTarget::key;
}

GetOptions Pager::options() const {
    GetOptions page = rest_;
    page.limit = std::min({paging_.keys, paging_.keys_max, rest_.limit == 0 ? UINT64_MAX : rest_.limit});
    return page;
}

bool Pager::accept(const Result<GetResult>& page) {
    const Code code = page ? Code::ok : page.error().code;
    const bool is_behind =
        page ? page->header.revision < paging_.revision_min : code == Code::future_revision;
    if (is_behind && std::exchange(rest_.serializable, false)) return false;
    if (code == Code::unsupported && paging_.is_ttl_optional) return !std::exchange(rest_.with_ttl, false);
    if (page) move_past(*page);
    const std::uint64_t keys = options().limit;
    if ((code != Code::too_large && code != Code::overloaded) || keys == 1) return true;
    // The client has retried `overloaded` for seconds, so only the smallest page is worth a try.
    paging_.keys = code == Code::overloaded ? 1 : std::max<std::uint64_t>(keys / 4, 1);
    paging_.bytes = std::max(paging_.bytes / 2, page_bytes_min);
    return false;
}

void Pager::skip_to(std::string end, std::uint64_t keys) {
    is_done_ = is_done_ || end == open_end() || (rest_.range_end != open_end() && end >= rest_.range_end);
    key_ = std::move(end);
    paging_.keys = std::max<std::uint64_t>(keys, 1);
}

void Pager::move_past(const GetResult& page) {
    if (!summary_.header.revision) summary_ = {page.header, page.count};
    if (!rest_.revision) rest_.revision = page.header.revision;
    rest_.serializable = true;  // any node that has this revision gives the same records
    summary_.more = page.more;
    const std::uint64_t keys = page.kvs.size();
    is_done_ = !page.more || keys == 0 || keys == rest_.limit;
    if (is_done_) return;
    if (rest_.limit != 0) rest_.limit -= keys;
    std::size_t bytes = 0;
    for (const KeyValue& record : page.kvs)
        bytes += memory_of(record);
    skip_to(key_after(page.kvs.back().key), std::min(keys * paging_.bytes / bytes, keys * page_growth_max));
}

}  // namespace kvbus::client
