// What commands add to the parser. Only few files need more of it: its header takes seconds to compile.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace CLI {
class App;
}

namespace kvbus::kvctl {

// Text as it is given, by its place (KEY) or behind its name (--file), and flags that are there or not.
void add_required(CLI::App& app, const std::string& name, std::string& target, const std::string& help);
void add_optional(CLI::App& app, const std::string& name, std::string& target, const std::string& help);
void add_optional(CLI::App& app, const std::string& name, std::optional<std::string>& target,
                  const std::string& help);
void add_optional(CLI::App& app, const std::string& name, std::vector<std::string>& target,
                  const std::string& help);
void add_switch(CLI::App& app, const std::string& name, bool& target, const std::string& help);

// How a text that is parsed shows in help and errors.
struct FlagText {
    const char* type;   // N, DURATION
    const char* wrong;  // "is not a whole number": what is said of a text that is none
    const char* help;
    bool required = false;
    const char* standard = "";  // what counts when it is not given, as help shows it
};

// By a function of ours: the parser's own numbers take octal, and its messages do not say what would be
// right. `take` returns whether the text is right.
void add_text(CLI::App& app, const std::string& name, const FlagText& text,
              std::function<bool(std::string_view)> take);

template <class Target, class Value>
void add_parsed(CLI::App& app, const std::string& name, Target& target,
                std::optional<Value> (*parse)(std::string_view), const FlagText& text) {
    add_text(app, name, text, [&target, parse](std::string_view given) {
        const std::optional<Value> value = parse(given);
        if (value) target = *value;
        return value.has_value();
    });
}

constexpr const char* not_a_number = "is not a whole number of 0 or more";
constexpr const char* not_a_ttl =
    "is neither seconds nor a duration from 1ms to 87600h, as in 60, 90s or 1h30m";
constexpr const char* not_a_lease = "is not a lease id in hex, as \"lease grant\" prints it";

}  // namespace kvbus::kvctl
