// Fits the parser's help to a width. Pure.
#pragma once

#include <string>

namespace kvbus::kvctl {

// Paragraphs are filled, descriptions stay in their column, and examples go on behind a backslash.
[[nodiscard]] std::string wrapped_help(const std::string& help, std::size_t columns);

}  // namespace kvbus::kvctl
