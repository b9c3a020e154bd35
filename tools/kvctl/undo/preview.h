// Prints the plan of a revert: the changes on stdout, and what is left out on stderr.
#pragma once

#include "kvctl/printer.h"
#include "kvctl/undo/plan.h"
#include "kvctl/values/decoder.h"

namespace kvbus::kvctl {

enum class PreviewDetail : std::uint8_t { first_keys, all_keys, whole_values };

// Returns false if the output cannot be written.
[[nodiscard]] bool show_plan(const PrintOptions& print, const RevertPlan& plan, PreviewDetail detail,
                             values::Secrets secrets);

}  // namespace kvbus::kvctl
