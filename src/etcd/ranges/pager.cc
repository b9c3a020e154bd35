#include "etcd/ranges/pager.h"

#include <algorithm>
#include <utility>

#include "wire/limits.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t page_bytes_min = 256 << 10;
constexpr std::uint64_t page_growth_max = 16;

}  // namespace

std::string key_after(const std::string& key) {
    return key.size() < wire::limits::key_bytes_max ? key + '\0' : prefix_end(key);
}

std::size_t memory_of(const KeyValue& record) {
    return sizeof record + record.key.size() + record.value.size();
}

Pager::Pager(std::string key, GetOptions options, std::size_t page_bytes, Revision told)
    : key_(std::move(key)), rest_(std::move(options)), page_bytes_(page_bytes), told_(told) {
    rest_.sort_order = SortOrder::none;
    rest_.sort_target = SortTarget::key;
}

GetOptions Pager::options() const {
    GetOptions page = rest_;
    page.limit = rest_.limit == 0 ? page_keys_ : std::min(page_keys_, rest_.limit);
    return page;
}

Pager::Verdict Pager::judge(const Result<GetResult>& page) {
    const bool is_behind = page ? page->header.revision < told_ : page.error().code == Code::future_revision;
    if (is_behind && std::exchange(rest_.serializable, false)) return Verdict::ask_again;
    if (page) {
        move_past(*page);
        return Verdict::use;
    }
    const Code code = page.error().code;
    const std::uint64_t keys = options().limit;
    if ((code != Code::too_large && code != Code::overloaded) || keys == 1) return Verdict::fail;
    // The client library has retried `overloaded` for seconds, so only the smallest page is worth a try.
    page_keys_ = code == Code::overloaded ? 1 : std::max<std::uint64_t>(keys / 4, 1);
    page_bytes_ = std::max(page_bytes_ / 2, page_bytes_min);
    return Verdict::ask_again;
}

void Pager::move_past(const GetResult& page) {
    if (!summary_.revision) summary_ = {page.header.revision, page.count};
    if (!rest_.revision) rest_.revision = page.header.revision;
    rest_.serializable = true;  // any node that has this revision gives the same records
    summary_.more = page.more;
    const std::uint64_t keys = page.kvs.size();
    is_done_ = !page.more || keys == 0 || keys == rest_.limit;
    if (is_done_) return;
    key_ = key_after(page.kvs.back().key);
    if (rest_.limit != 0) rest_.limit -= keys;
    std::size_t bytes = 0;
    for (const KeyValue& record : page.kvs)
        bytes += memory_of(record);
    page_keys_ = std::clamp<std::uint64_t>(keys * page_bytes_ / bytes, 1, keys * page_growth_max);
}

}  // namespace kvbus::etcd
