// The names by which kubectl and its users know a resource, and its folder in the store. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "kvctl/kubernetes/object.h"

namespace kvbus::kvctl::kubernetes {

// A resource as a user has typed it: a folder, a kind, a plural or a short name, with or without its group.
class ResourceName {
  public:
    explicit ResourceName(std::string_view typed);

    // Learns the short names and irregular plurals of a CustomResourceDefinition.
    void add_definition(const Object& definition);
    // Takes ObjectPath::resource.
    [[nodiscard]] bool matches(std::string_view resource) const;

  private:
    std::string word_;                            // In lower case, without the group.
    std::string group_;                           // Empty if none was typed. It may begin with a version.
    std::set<std::string, std::less<>> folders_;  // Folders that the word is known to stand for.
};

// "NetworkPolicies" for "NetworkPolicy".
[[nodiscard]] std::string plural_of(std::string_view noun);
// For an object that cannot be decoded. Returns the resource itself unless that is a common built-in one.
[[nodiscard]] std::string kind_of_resource(std::string_view resource);

}  // namespace kvbus::kvctl::kubernetes
