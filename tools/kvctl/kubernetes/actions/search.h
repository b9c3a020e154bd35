// Finds actions in a cluster's history. One thread.
//
// An action has no marked beginning or end. So each function reads the revisions that it is asked about, and
// then further in both directions, until a pause shows that no found action goes on.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kvctl/kubernetes/actions/change_reader.h"
#include "kvctl/kubernetes/actions/grouping.h"
#include "kvctl/kubernetes/resource_names.h"

namespace kvbus::kvctl::kubernetes {

// An action matches if one of its objects meets all conditions. Empty ones are always met.
struct ActionFilter {
    std::string space{};
    std::string name{};  // A part of it.
    std::optional<ResourceName> resource{};

    [[nodiscard]] bool is_empty() const { return space.empty() && name.empty() && !resource; }
    [[nodiscard]] bool matches(const ObjectChange& change) const;
};

struct ActionQuery {
    ActionFilter filter{};
    Revision since{};  // Only actions with a change after this revision,
    Revision last;     // and up to this one.
    Revision now;      // The cluster's revision.
};

struct ActionPage {
    // The newest first. An action that matches only by its consequences may be on two pages.
    std::vector<Action> actions{};
    Revision next{};  // The `last` of the following page; none: this is the last one.
    // A gap that ends the page. Its first revision is 2 if the history begins after it.
    std::optional<HistoryGap> gap{};
};

// A page ends after about a second, or soon after `count` actions.
[[nodiscard]] Result<ActionPage> read_action_page(ChangeReader& reader, const ActionQuery& query,
                                                  std::size_t count);

struct Neighbourhood {
    std::optional<Action> action{};  // None if the revision is no change by a user, or caused by one.
    // The actions of the same seconds, and the deletions of the minute before in the same namespaces.
    std::vector<Action> neighbours{};
    std::optional<HistoryGap> gap{};  // One that may hide a part of the action.
};

// Finds the action that has this revision among its changes or their consequences.
[[nodiscard]] Result<Neighbourhood> read_neighbourhood(ChangeReader& reader, Revision revision, Revision now,
                                                       Resources resources);

}  // namespace kvbus::kvctl::kubernetes
