// Plans the requests that read a range in key order, page by page. A node limits pages by keys and not by
// bytes, and how large an answer may be depends on its memory, so the size is learned on the way. Pure.
//
// Always: all pages are of one revision.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include <kvbus/error.h>
#include <kvbus/operations.h>

namespace kvbus::etcd {

// The smallest valid key that is greater; open_end() if there is none.
[[nodiscard]] std::string key_after(const std::string& key);
[[nodiscard]] std::size_t memory_of(const KeyValue& record);

// What the reply to a range says beside its records.
struct RangeSummary {
    Revision revision;  // of the store, at the first page
    std::uint64_t count = 0;
    bool more = false;
};

class Pager {
  public:
    // A serializable read turns linearizable if its node is behind `told`, or behind the first page.
    Pager(std::string key, GetOptions options, std::size_t page_bytes, Revision told);

    // The next request.
    [[nodiscard]] const std::string& key() const { return key_; }
    [[nodiscard]] GetOptions options() const;

    enum class Verdict : std::uint8_t { use, ask_again, fail };
    [[nodiscard]] Verdict judge(const Result<GetResult>& page);

    [[nodiscard]] bool is_done() const { return is_done_; }
    [[nodiscard]] const RangeSummary& summary() const { return summary_; }

  private:
    void move_past(const GetResult& page);

    std::string key_;
    GetOptions rest_;
    std::size_t page_bytes_;
    Revision told_;
    std::uint64_t page_keys_ = 8;
    RangeSummary summary_;
    bool is_done_ = false;
};

}  // namespace kvbus::etcd
