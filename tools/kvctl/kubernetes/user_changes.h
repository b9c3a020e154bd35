// The deletions and changes of specs that users have made in a Kubernetes cluster, the newest first. One
// thread.
//
// Left out are creations, writes of the status, objects that a controller owns, Pods, Nodes, and what was
// deleted because its namespace or its definition was.
#pragma once

#include <string>
#include <vector>

#include "kvctl/history/history_source.h"

namespace kvbus::kvctl::kubernetes {

struct UserChange {
    Revision revision;  // Of a deletion: the one at which it began.
    bool is_deletion = false;
    std::string key;
    std::string kind;   // The resource, if the object cannot be decoded.
    std::string space;  // A Namespace counts as a part of itself.
    std::string name;
    std::string manager{};  // Kubernetes does not record who has deleted an object.
};

struct UserChangesQuery {
    std::string root;
    std::string space{};  // Empty: all.
    Revision last;
    Revision since{};       // Only later revisions are read.
    std::size_t count = 0;  // The page ends soon after so many changes, or after about a second.
};

struct UserChangesPage {
    std::vector<UserChange> changes{};
    Revision next{};  // The `last` of the following page; none: this is the last one.
    std::optional<HistoryGap>
        gap{};  // It ends the page. Its first revision is 2 if the history begins after it.
};

[[nodiscard]] Result<UserChangesPage> read_user_changes(HistorySource& source, const UserChangesQuery& query);

}  // namespace kvbus::kvctl::kubernetes
