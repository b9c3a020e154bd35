// UTF-8 text by the columns that it takes on a terminal, whatever the locale of the process. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace kvbus::kvctl {

[[nodiscard]] std::size_t columns_of(std::string_view text);
[[nodiscard]] std::string cut_to(std::string_view text, std::size_t columns);  // with … where it is cut
// Wraps between words where possible, and returns at least one line. `columns` is at least 2.
[[nodiscard]] std::vector<std::string> wrapped_to(std::string_view text, std::size_t columns);

}  // namespace kvbus::kvctl
