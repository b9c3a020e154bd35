#include "kvd/environment.h"

#include <algorithm>
#include <cctype>
#include <regex>

#include "base/nearest_name.h"

namespace kvbus::kvd {
namespace {

constexpr std::string_view prefix = "KVD_";

}  // namespace

std::string variable_of(std::string_view flag) {
    std::string name(prefix);
    for (const char c : flag)
        name += c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    return name;
}

// Kubernetes: "Discovering services", environment variables. Docker: "Legacy container links".
bool is_service_link(std::string_view variable, std::string_view value) {
    static const std::regex always(
        "KVD_(.+_)?(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_.+)?|ENV_.+)");
    static const std::regex by_value("KVD_(.+_)?(PORT=[a-z]+://.*|NAME=/.*)");
    const std::string name(variable);
    return std::regex_match(name, always) || std::regex_match(name + "=" + std::string(value), by_value);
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
