// Tracks how far the events of one watch have been sent, and builds its next replies. Pure.
//
// Invariant: each event before next() was given out once, and a revision is given out whole, since clients
// resume behind the revision of the last event that they have. A revision that takes several batches
// is kept only while it is small. A larger one is measured, and the caller sends it (large_revision.h).
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/watch.h>

#include "etcd/etcd.pb.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {

class WatchCursor {
  public:
    // `present` is the store's revision at the watch's creation. As in etcd, each later one has its own
    // reply.
    WatchCursor(const pb::WatchCreate& request, Revision next, Revision present, bool is_json = false);

    struct Reply {
        Revision revision;  // Revision of the last event.
        bool is_fragment = false;
        std::span<const EncodedEvent> events{};  // Valid while both the batch and the Step exist.
        std::size_t bytes = 0;

        // Returns the fields of all events in one buffer, which is `scratch` if they have to be copied.
        [[nodiscard]] std::string_view concatenated(std::string& scratch) const;
    };
    // The replies for a batch that ends before `batch_next`. Its events before next() are skipped. Those
    // after `last`, unless that is none, are left out; the watch must then begin again from next().
    struct Step {
        std::vector<Reply> replies;
        bool was_cut = false;
        std::vector<EncodedEvent> joined{};  // The events, if their first revision began in an earlier batch.
    };
    [[nodiscard]] Step advance(std::span<const EncodedEvent> events, Revision batch_next, Revision last = {});

    // The size of the revision next(), in the form in which it will be sent.
    struct Measured {
        std::size_t events = 0;
        std::size_t bytes = 0;
        bool is_json = false;        // If not, the bytes are those of EncodedEvent::field.
        bool is_fragmented = false;  // Each page will be a message.
    };
    // While it is not null, the cursor takes no batch. skip_measured() moves on.
    [[nodiscard]] const Measured* measured() const { return is_measured_ ? &large_ : nullptr; }
    void skip_measured();
    [[nodiscard]] bool is_measuring() const { return large_.events > 0 && !is_measured_; }

    [[nodiscard]] Revision next() const { return next_; }
    [[nodiscard]] bool is_within_revision() const { return !partial_.empty() || large_.events > 0; }
    void skip_to(Revision revision) { next_ = std::max(next_, revision); }  // No event may be skipped.
    void discard_partial_revision();

  private:
    void add(std::vector<Reply>& replies, const EncodedEvent& event) const;
    void measure(std::span<const EncodedEvent> events);

    Revision first_wanted_;
    bool may_fragment_;
    bool is_json_;
    bool is_measured_ = false;
    Revision next_;
    Revision present_;
    std::vector<EncodedEvent> partial_;  // Events received so far of the revision `next_`.
    Measured large_;                     // Count and size of a revision too large for `partial_`.
};

}  // namespace kvbus::etcd
