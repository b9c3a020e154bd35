// The approximate times of revisions, from the timelines of all members. RevisionTimes is pure.
#pragma once

#include <optional>
#include <vector>

#include "kvctl/command.h"
#include "kvctl/undo/moments.h"
#include "wire/timeline.h"

namespace kvbus::kvctl {

class RevisionTimes {
  public:
    void add(wire::Timeline timeline, Moment received);

    // Returns nothing if no member has run without a restart since then.
    [[nodiscard]] std::optional<Moment> time_of(Revision revision) const;
    // Rounds down, so that the revision has no write from after that moment.
    [[nodiscard]] std::optional<Revision> revision_at(Moment moment) const;
    [[nodiscard]] std::optional<Moment> earliest() const;

  private:
    struct Member {
        std::vector<wire::RevisionSpan> spans;  // not empty
        Moment received;
    };
    std::vector<Member> members_;
};

// Errors: only if no member answers.
[[nodiscard]] Result<RevisionTimes> ask_for_times(const Globals& globals, Client& client);

// Asks once, since the time is only shown. Returns nothing if no reachable member knows the time.
[[nodiscard]] std::optional<Moment> time_of_revision(const Globals& globals, Client& client,
                                                     Revision revision);

// The flag --at, which stands for --rev.
void add_at_flag(CLI::App& app, std::optional<Moment>& target, const char* help);
// Resolves `at`, or returns `revision`. Errors: invalid_argument (both are set), compacted (unknown time).
[[nodiscard]] Result<Revision> revision_meant(const Globals& globals, Revision revision,
                                              std::optional<Moment> at);

}  // namespace kvbus::kvctl
