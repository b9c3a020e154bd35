// The error for a setting, an argument or a request that breaks a rule.
#pragma once

#include <string>
#include <utility>

#include <kvbus/error.h>

namespace kvbus {

[[nodiscard]] inline Error invalid_input(std::string message) {
    return {Code::invalid_argument, std::move(message)};
}

}  // namespace kvbus
