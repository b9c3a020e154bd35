#include "kvctl/flags.h"

#include <utility>

#include <CLI/CLI.hpp>

namespace kvbus::kvctl {

void add_required(CLI::App& app, const std::string& name, std::string& target, const std::string& help) {
    app.add_option(name, target, help)->required();
}

void add_optional(CLI::App& app, const std::string& name, std::string& target, const std::string& help) {
    app.add_option(name, target, help);
}

void add_optional(CLI::App& app, const std::string& name, std::optional<std::string>& target,
                  const std::string& help) {
    app.add_option(name, target, help);
}

void add_optional(CLI::App& app, const std::string& name, std::vector<std::string>& target,
                  const std::string& help) {
    app.add_option(name, target, help);
}

void add_switch(CLI::App& app, const std::string& name, bool& target, const std::string& help) {
    app.add_flag(name, target, help);
}

void add_text(CLI::App& app, const std::string& name, const FlagText& text,
              std::function<bool(std::string_view)> take) {
    const std::string wrong = text.wrong;
    app.add_option_function<std::string>(
           name,
           [name, wrong, take = std::move(take)](const std::string& given) {
               if (!take(given)) throw CLI::ValidationError(name, "\"" + given + "\" " + wrong);
           },
           text.help)
        ->type_name(text.type)
        ->required(text.required)
        ->default_str(text.standard);
}

}  // namespace kvbus::kvctl
