// Sends one revision whose events a WatchCursor has only measured. It reads them again from the history, page
// by page as the client reads. Owned by the loop thread.
//
// Invariant: from has_begun() until its end, the stream carries nothing else.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "client/paging/page_reads.h"
#include "etcd/replies/pacer.h"
#include "etcd/watch/watch_cursor.h"

namespace kvbus::etcd {

class LargeRevision {
  public:
    using OnEnd = std::function<void(const std::optional<Error>& failure)>;  // May destroy this object.

    // `options` name the revision. `head` is the reply without its events.
    LargeRevision(Call& call, const std::string& key, const WatchOptions& options, pb::WatchReply head,
                  const WatchCursor::Measured& measured, OnEnd on_end);

    void advance();  // Call it to begin, and whenever the client has read.
    void tick(Instant now);
    [[nodiscard]] std::size_t events_left() const { return left_.events; }
    [[nodiscard]] bool has_begun() const { return pacer_.has_output(); }

  private:
    [[nodiscard]] wire::WatchRequest request(const client::WatchPlace& place, std::size_t bytes) const;
    void take(Result<client::WatchAnswer>& answer);
    void send(std::string_view events);
    void end(const std::optional<Error>& failure);

    Call& call_;
    const client::WatchPlace start_;
    client::WatchPlace place_;
    pb::WatchReply head_;
    WatchCursor::Measured left_;
    std::string closing_;  // Text that follows the events.
    Pacer pacer_;
    OnEnd on_end_;
};

}  // namespace kvbus::etcd
