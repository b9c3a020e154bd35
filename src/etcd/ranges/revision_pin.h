// Reads the pages of one reply, and asks the node to keep their records through a compaction meanwhile
// (machine/retention/held_ranges.h). Owned by the loop thread.
//
// The protocol calls a pin a *hold*. Each request states the whole of it, so another node can take it over. A
// node of release 0.23 keeps nothing.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "client/paging/page_reads.h"
#include "etcd/ranges/key_order_pages.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {

class RevisionPin {
  public:
    // Pins all revisions from `first` on, or from the node's current one.
    RevisionPin(Call& call, const machine::OwnedSpan& span, Revision first)
        : call_(call),
          paging_{.hold = ++call.gateway().pins,
                  .hold_key = span.key,
                  .hold_range_end = span.range_end,
                  .hold_first = first} {}

    void narrow(Revision first, Revision last) {
        paging_.hold_first = first;
        paging_.hold_last = last;
    }
    void narrow(const machine::OwnedSpan& span) {
        paging_.hold_key = span.key;
        paging_.hold_range_end = span.range_end;
    }
    void skip_to(const std::string& key) { paging_.hold_key = key; }

    // `use` does not run if the call has ended. The pin must live until then.
    void read(const PageRequest& page, std::size_t bytes, std::function<void(Result<GetResult>&)> use) const {
        wire::RangePaging paging = paging_;
        paging.bytes_max = bytes;
        paging.is_cut = true;
        paging.continues = page.continues;
        paging.with_sizes = page.with_sizes;
        auto take = [this, page, bytes, use = std::move(use)](Result<GetResult>& result) {
            if (result) call_.caller().note_token_accepted();
            if (result || !is_worth_retrying(page, result.error().code)) return use(result);
            call_.gateway().retries.emplace_back([this, call = call_.shared_from_this(), page, bytes, use] {
                if (call->is_open()) read(page, bytes, use);
            });
        };
        client::read_page(call_.client(), page.key, page.options, std::move(paging),
                          call_.on_result(std::move(take)));
    }

    // A pin that fails to begin shows later, and only if the revision is compacted.
    void begin(std::function<void()> then) const {
        notify(false, call_.on_result([then = std::move(then)](Result<GetResult>&) { then(); }));
    }
    void renew() const {
        notify(false, [](const Result<GetResult>&) {});
    }
    void end() const {
        notify(true, [](const Result<GetResult>&) {});
    }

  private:
    // Go's client cannot recover from an error within a reply, so a reply that has begun outwaits a node that
    // is busy or away. The Pacer's stall timer bounds that wait.
    [[nodiscard]] bool is_worth_retrying(const PageRequest& page, Code code) const {
        if (call_.output().sent_bytes() == 0) return false;
        // The pager first tries whether a smaller page gets through.
        if (code == Code::overloaded) return page.options.limit <= 1;
        return code == Code::unavailable || code == Code::timeout || code == Code::connection;
    }

    void notify(bool ends, Client::OnGet done) const {
        wire::RangePaging paging = paging_;
        paging.only_holds = true;
        paging.ends_hold = ends;
        client::read_page(ends ? call_.caller().lasting_client() : call_.client(), paging_.hold_key,
                          {.serializable = true, .count_only = true}, std::move(paging), std::move(done));
    }

    Call& call_;
    wire::RangePaging paging_;
};

}  // namespace kvbus::etcd
