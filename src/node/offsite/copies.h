// What a member knows of the cluster's off-site copies, from the reports of their uploaders. Owned by the
// loop thread.
//
// The reports stay out of the log, or each upload would cause the next one. A member stores only that a copy
// is expected, so that a dead uploader is still missed after a restart. It also chooses among the uploaders
// of one copy. That only saves work: two that upload at once do no harm.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "node/ports.h"
#include "wire/node_status.h"

namespace kvbus::node {

class OffsiteCopies {
  public:
    // `stored` is what Disk::mark_offsite_copies() got last.
    OffsiteCopies(Disk& disk, std::string_view stored, Instant now);

    // Errors: too_large.
    [[nodiscard]] Result<void> note(Instant now, const wire::OffsiteReport& report);
    void add_figures(Instant now, wire::NodeStatus& status) const;

  private:
    struct Copy {
        wire::OffsiteCopy known;
        Instant complete_until;
        Instant uploader_expiry{};
    };
    [[nodiscard]] std::string stored_text() const;

    Disk& disk_;
    std::vector<Copy> copies_;
};

}  // namespace kvbus::node
