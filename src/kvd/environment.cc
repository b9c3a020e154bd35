#include "kvd/environment.h"

#include <algorithm>

#include "base/nearest_name.h"
#include "config/setting_values.h"

namespace kvbus::kvd {
namespace {

constexpr std::string_view prefix = "KVD_";

}  // namespace

std::string variable_of(std::string_view flag) {
    return variable_for_flag(prefix, flag);
}

// Kubernetes: "Discovering services", environment variables. Docker: "Legacy container links".
bool is_service_link(std::string_view variable, std::string_view value) {
    const auto has = [&](std::string_view part) { return variable.find(part) != variable.npos; };
    const auto has_port = [&](const char* protocol) { return has("_PORT_") && has(protocol); };
    return variable.ends_with("_SERVICE_HOST") || has("_SERVICE_PORT") || has("_ENV_") || has_port("_TCP") ||
           has_port("_UDP") || has_port("_SCTP") ||
           (variable.ends_with("_PORT") && value.find("://") != value.npos) ||
           (variable.ends_with("_NAME") && value.starts_with('/'));
}

Result<std::vector<std::string>> unknown_variables(std::span<const std::string> environment,
                                                   std::span<const std::string_view> flags) {
    std::vector<std::string> unknown;
    for (const std::string& variable : environment) {
        const auto equals = variable.find('=');
        if (!variable.starts_with(prefix) || equals == variable.npos || equals + 1 == variable.size())
            continue;
        const std::string name = variable.substr(0, equals);
        const bool known = std::ranges::any_of(flags, [&](auto flag) { return variable_of(flag) == name; });
        if (known || is_service_link(name, variable.substr(equals + 1))) continue;
        if (const auto flag = nearest_name(name.substr(prefix.size()), flags))
            return Error{Code::invalid_argument, name + " is no setting; did you mean " + variable_of(*flag) +
                                                     "? If it is not meant for kvd, start kvd without it"};
        unknown.push_back(name);
    }
    return unknown;
}

}  // namespace kvbus::kvd
