// Settings from a test's words, and results as text that a test can compare.
#pragma once

#include <sstream>
#include <string>
#include <vector>

#include "launcher/settings/settings.h"

namespace kvbus::launcher {

inline Result<EtcdSettings> given(const std::string& command_line,
                                  const std::vector<std::string>& environment = {}) {
    std::vector<std::string> words;
    std::istringstream in(command_line);
    for (std::string word; in >> word;)
        words.push_back(word);
    const Result<EtcdSettings> flags = parse_command_line(words);
    return flags ? complete_settings(*flags, environment) : flags;
}

// "a=1 b=2", or the error.
inline std::string shown(const Result<EtcdSettings>& settings) {
    if (!settings) return "error: " + settings.error().message;
    std::string text;
    for (const auto& [name, setting] : settings->by_flag)
        text += (text.empty() ? "" : " ") + name + "=" + setting.value.text;
    return text;
}

}  // namespace kvbus::launcher
