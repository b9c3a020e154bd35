// A range at one revision, a page at a time: however many keys, no reply is too large and nothing that is
// written meanwhile shows.
#pragma once

#include <cstdint>
#include <vector>

#include <kvbus/client.h>

#include "kvctl/key_range.h"

namespace kvbus::kvctl {

class RangePages {
  public:
    RangePages(Client& client, KeyRange range, Revision at, std::uint64_t page_keys_max,
               bool with_ttl = false)
        : client_(client), range_(std::move(range)), at_(at), limit_(page_keys_max), with_ttl_(with_ttl) {}

    [[nodiscard]] Result<std::vector<KeyValue>> next();        // none left: an empty one
    [[nodiscard]] bool with_ttl() const { return with_ttl_; }  // false once a node was too old for it

  private:
    Client& client_;
    KeyRange range_;  // what is left of it
    Revision at_;
    std::uint64_t limit_;
    bool with_ttl_;
    bool finished_ = false;
};

// The revision to read at, and how many keys there are: now, unless one is given.
struct RangeSize {
    Revision revision;
    std::uint64_t keys = 0;
};
[[nodiscard]] Result<RangeSize> size_of(Client& client, const KeyRange& range, Revision at);

// Client::get() for a range of any size. One that fits no reply is read page by page, at one revision. A node
// that is too old for `with_ttl` is asked without it.
[[nodiscard]] Result<GetResult> get_whole(Client& client, const std::string& key, GetOptions options);

constexpr std::uint64_t page_keys = 1000;

}  // namespace kvbus::kvctl
