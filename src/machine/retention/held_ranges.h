// A *hold* keeps one range readable at some revisions, for a reader of pages. Owned by the History.
//
// Compaction is replicated, so it cannot wait for the readers of one node. Instead, a hold copies each record
// that it needs when the History releases it. No outcome, hash or snapshot depends on these copies.
//
// Invariant: each record of a hold's range and revisions is either among its copies or still in the History.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/time.h"
#include "machine/key_span.h"
#include "machine/machine.h"

namespace kvbus::machine {

class HeldRanges {
  public:
    // Releasing a held revision's records visits every hold. Readers share this number fairly.
    static constexpr std::size_t holds_max = 1024;

    struct Copy {
        KeyValue kv;
        Revision replaced;  // The record was current up to the revision before this one.

        [[nodiscard]] Record record() const;
        [[nodiscard]] bool is_current_at(Revision at) const { return kv.mod_revision <= at && at < replaced; }
    };
    // The views point into the copies, which all holds share.
    using Copies = std::multimap<std::string_view, std::shared_ptr<const Copy>>;

    HeldRanges() = default;
    HeldRanges(const HeldRanges&) = delete;
    HeldRanges& operator=(const HeldRanges&) = delete;

    // Begins the hold of this name, without the revisions before `compacted`, or renews it. A hold only ever
    // narrows, so a request that arrives late does no harm.
    void hold(const std::string& name, const HoldScope& scope, Revision compacted, Instant until);
    void end(const std::string& name);
    void end_expired(Instant now);
    void limit(std::size_t bytes);  // Ends the holds with the most copies until the rest fits.

    // Returns null unless the hold covers the whole span at that revision.
    [[nodiscard]] const Copies* copies_for(const std::string& name, KeySpan span, Revision at) const;
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] bool contains(const std::string& name) const { return holds_.contains(name); }
    [[nodiscard]] bool empty() const { return holds_.empty(); }

    // Whether a hold may need a record that this revision has replaced.
    [[nodiscard]] bool may_need(Revision replaced) const { return replaced > oldest_; }
    void on_release(const Record& record, Revision replaced);

  private:
    struct Hold {
        OwnedSpan span;
        Revision first, last;
        Instant until;
        CredentialId reader;
        Copies copies{};
    };
    [[nodiscard]] bool make_room_for(CredentialId reader);
    void update_oldest();

    std::size_t bytes_ = 0;  // The copies update it, so it is destroyed after them.
    std::map<std::string, Hold> holds_;
    Revision oldest_ = revision_max;  // No hold begins before it.
};

}  // namespace kvbus::machine
