// The configuration file as people save and paste it. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <kvbus/error.h>

namespace kvbus {

// Returns UTF-8 with Unix line ends. Lines keep their numbers. Errors: those of base/saved_text.h.
[[nodiscard]] Result<std::string> config_text(std::string_view bytes);

// The likely cause of a syntax error in this line, counted from 1, and the way out. Empty when there is none.
[[nodiscard]] std::string_view advice_on_line(std::string_view text, std::size_t number);

}  // namespace kvbus
