// What doctor and an erasure say about off-site copies.
#pragma once

#include <span>

#include "kvctl/monitor/diagnosis.h"

namespace kvbus::kvctl::offsite {

// Each copy as the best informed member knows it.
[[nodiscard]] std::vector<wire::OffsiteCopy> copies_in(const Survey& survey);
[[nodiscard]] std::string age_text(const wire::OffsiteCopy& copy);
[[nodiscard]] std::vector<Finding> findings_of(const Survey& survey);

// A line for each copy, which says until when it keeps a value that leaves the cluster now.
[[nodiscard]] std::string retention_text(std::span<const wire::NodeStatus> members);

}  // namespace kvbus::kvctl::offsite
