// Where each mutant appears in the code. The build writes that down: mutant_sites.cmake.
#pragma once

#include <span>
#include <string_view>

namespace kvbus::sim {

struct MutantSite {
    std::string_view name;  // as in the enumeration
    std::string_view file, line;
    std::string_view code;  // from four lines before it
};

[[nodiscard]] std::span<const MutantSite> mutant_sites();

}  // namespace kvbus::sim
