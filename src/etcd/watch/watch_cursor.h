// Tracks how far the events of one watch have been sent, and builds its next replies. Pure.
//
// Invariant: each event before next() was given out once, and a revision is given out whole, since clients
// resume behind the revision of the last event that they have.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include <kvbus/watch.h>

#include "etcd/etcd.pb.h"
#include "etcd/watch/encoded_events.h"

namespace kvbus::etcd {

class WatchCursor {
  public:
    // `present` is the store's revision at the watch's creation. As in etcd, each later one has its own
    // reply.
    WatchCursor(const pb::WatchCreate& request, Revision next, Revision present);

    struct Reply {
        Revision revision;  // This is the revision of the last event.
        bool is_fragment = false;
        std::string events{};  // These are concatenated EncodedEvent fields.
    };
    // The replies for a batch that ends before `batch_next`. Its events before next() are skipped. Those
    // after `last`, unless that is none, are left out; the watch must then begin again from next().
    struct Step {
        std::vector<Reply> replies;
        bool was_cut = false;
    };
    [[nodiscard]] Step advance(std::span<const EncodedEvent> events, Revision batch_next, Revision last = {});

    [[nodiscard]] Revision next() const { return next_; }
    [[nodiscard]] bool is_within_revision() const { return !partial_.empty(); }
    void skip_to(Revision revision) { next_ = std::max(next_, revision); }  // No event may be skipped.
    void discard_partial_revision() { partial_.clear(); }

  private:
    void add(std::vector<Reply>& replies, const EncodedEvent& event) const;

    Revision first_wanted_;
    bool may_fragment_;
    Revision next_;
    Revision present_;
    std::vector<EncodedEvent> partial_;  // These are the events so far of the revision `next_`.
};

}  // namespace kvbus::etcd
