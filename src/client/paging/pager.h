// Reads a range in key order, page by page. A node limits pages by keys and not by bytes, and how large a
// reply may be depends on its memory, so the page size is learned on the way. Pure: the caller does the I/O.
//
// Invariant: all pages are of one revision.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/operations.h>

namespace kvbus::client {

// The smallest valid key that is greater, or open_end() if there is none.
[[nodiscard]] std::string key_after(const std::string& key);
[[nodiscard]] std::size_t memory_of(const KeyValue& record);
// The order in which a node sorts records. Ties are in key order.
[[nodiscard]] bool sorts_before(const KeyValue& a, const KeyValue& b, const GetOptions& options);

struct Paging {
    std::uint64_t keys = 256;  // the size of the first page
    std::uint64_t keys_max = 16'384;
    std::size_t bytes = 1 << 20;   // the target size of later pages
    Revision revision_min{};       // a serializable read of an older state is repeated as a linearizable one
    bool is_ttl_optional = false;  // a node that is too old for with_ttl is asked without it
};

struct RangeSummary {
    Header header;  // of the first page
    std::uint64_t count = 0;
    bool more = false;
};

class Pager {
  public:
    // The limit in `options` counts over all pages, and the sort order is ignored.
    Pager(std::string key, GetOptions options, Paging paging = {});

    // The next page from `source.get(key, options)`, or an empty one after the last.
    [[nodiscard]] Result<std::vector<KeyValue>> next(auto&& source) {
        while (!is_done_) {
            Result<GetResult> page = source.get(key_, options());
            if (!accept(page)) continue;
            if (!page) return page.error();
            return std::move(page->kvs);
        }
        return std::vector<KeyValue>{};
    }

    // The steps of next(), for a caller that must not block. If accept() returns false, discard the result
    // and send the new request.
    [[nodiscard]] const std::string& key() const { return key_; }
    [[nodiscard]] GetOptions options() const;
    [[nodiscard]] bool accept(const Result<GetResult>& page);

    // Leaves out the keys below `end`, which may be open_end(). The next page has at most `keys` keys.
    void skip_to(std::string end, std::uint64_t keys);

    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const RangeSummary& summary() const { return summary_; }

  private:
    void move_past(const GetResult& page);

    std::string key_;
    GetOptions rest_;
    Paging paging_;
    RangeSummary summary_;
    bool is_done_ = false;
};

}  // namespace kvbus::client
