// A range at one revision, a page at a time: however many keys, no reply is too large and nothing that is
// written meanwhile shows.
#pragma once

#include <cstdint>
#include <vector>

#include <kvbus/client.h>

#include "client/paging/pager.h"
#include "kvctl/key_range.h"

namespace kvbus::kvctl {

constexpr std::uint64_t page_keys = 1000;

[[nodiscard]] client::Pager pager_of(const KeyRange& range, Revision at, bool with_ttl = false,
                                     std::uint64_t keys_max = page_keys);

// The revision to read at, and how many keys there are: now, unless one is given.
struct RangeSize {
    Revision revision;
    std::uint64_t keys = 0;
};
[[nodiscard]] Result<RangeSize> size_of(Client& client, const KeyRange& range, Revision at);

void sort_and_limit(GetResult& result, const GetOptions& options);

// Client::get() for a range of any size. One that fits no reply is read page by page, at one revision. A node
// that is too old for `with_ttl` is asked without it.
[[nodiscard]] Result<GetResult> get_whole(Client& client, const std::string& key, GetOptions options);

}  // namespace kvbus::kvctl
