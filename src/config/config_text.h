// Normalizes a configuration file that an editor has saved or a user has pasted. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus {

// Returns UTF-8 with Unix line ends. Lines keep their numbers. Errors: those of base/saved_text.h.
[[nodiscard]] Result<std::string> config_text(std::string_view bytes);

// Returns the likely cause and remedy of a syntax error in a line (counted from 1), or an empty string.
[[nodiscard]] std::string_view advice_on_line(std::string_view text, std::size_t number);

}  // namespace kvbus
