#include "launcher/settings/settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/invalid_input.h"
#include "base/nearest_name.h"
#include "base/text.h"
#include "config/config_file.h"
#include "config/etcd_urls.h"
#include "config/setting_values.h"
#include "config/variables.h"
#include "launcher/settings/yaml_file.h"

namespace kvbus::launcher {
namespace {

constexpr std::string_view variable_prefix = "ETCD_", own_variable_prefix = "KVBUS_";

Error stray_word(const std::string& word) {
    if (word == "gateway" || word == "grpc-proxy")
        return invalid_input("there is no command '" + word + "'; etcd's own works in front of kvbus");
    const bool is_boolean = parse_value(Type::boolean, word).ok();
    return invalid_input("'" + word + "' is not a flag" +
                         (is_boolean ? "; a switch takes its value after an equals sign" : ""));
}

std::string flag_name_of(const Variable& variable) {
    std::string name = lower_case(variable.name.substr(variable.name.find('_') + 1));
    std::ranges::replace(name, '_', '-');
    return name;
}

// Kubernetes defines variables like ETCD_SERVICE_HOST by itself, so an unknown one is only a warning.
Result<void> note_unknown(EtcdSettings& settings, const Variable& variable) {
    const std::string name = flag_name_of(variable);
    const auto meant = nearest_name(name, flag_names());
    const std::string message = variable.name + " is not a setting of etcd";
    if (meant && find_flag(*meant)->group->is_protective && !meant->starts_with(name))
        return invalid_input(message + "; correct it to the variable of --" + std::string(*meant) +
                             ", or unset it");
    settings.warnings.push_back(message + ", and is ignored");
    return {};
}

// These settings keep data off a machine or off its disk, so ignoring one cannot be undone.
constexpr std::array<std::string_view, 4> privacy_settings{"witness", "initial-witness", "disk-history",
                                                           "disk-history-skip"};

// Images and scripts have ETCD_ variables of their own, which may happen to have the name of one of kvbus's.
Result<void> note_own_setting(EtcdSettings& settings, const Variable& variable) {
    const std::string message = variable.name + " is not a setting of etcd";
    const std::string meant = std::string(own_variable_prefix) + variable.name.substr(variable_prefix.size());
    if (std::ranges::count(privacy_settings, flag_name_of(variable)) > 0)
        return invalid_input(message + "; rename it to " + meant + ", or unset it");
    settings.warnings.push_back(message + ", and is ignored; kvbus's own variable is " + meant);
    return {};
}

Result<void> add_variable(EtcdSettings& settings, const Variable& variable, bool may_be_shadowed) {
    if (variable.value.empty()) return {};
    const auto flag = find_flag(flag_name_of(variable));
    if (!flag) return note_unknown(settings, variable);
    if (flag->group->is_kvbus_only) return note_own_setting(settings, variable);
    if (Result<void> checked = check_no_comment(variable); !checked) return checked;
    if (Result<void> checked = check_no_stray_quote(variable);
        !checked && flag->group->effect != Effect::none)
        return checked;
    const auto given = settings.by_flag.find(flag->name);
    if (given == settings.by_flag.end()) return settings.set(*flag, variable.value, variable.name);
    const auto value = parse_value(flag->type, variable.value);
    if (may_be_shadowed || (value && value->text == given->second.value.text)) return {};
    return invalid_input(variable.name + " and " + given->second.origin +
                         " give different values; remove one of them");
}

// A flag and the YAML file win over the variable. Other variables with this prefix belong to other programs,
// or to a Kubernetes service named kvbus.
Result<void> add_own_variable(EtcdSettings& settings, const Variable& variable) {
    const std::string name = flag_name_of(variable);
    const std::optional<Flag> flag = find_flag(name);
    if (variable.value.empty()) return {};
    if (!flag) {
        // A longer or shorter name, such as KVBUS_WITNESS_IP, is a script's own variable.
        const auto meant = nearest_name(name, privacy_settings);
        if (!meant || std::max(name.size(), meant->size()) > std::min(name.size(), meant->size()) + 1)
            return {};
        return invalid_input(variable.name + " is no setting; did you mean " +
                             variable_for_flag(own_variable_prefix, *meant) + "?");
    }
    if (!flag->group->is_kvbus_only) {
        settings.warnings.push_back(variable.name + " is ignored; the variable of etcd's flag is " +
                                    variable_for_flag(variable_prefix, flag->name));
        return {};
    }
    if (flag->group->effect != Effect::mapped || settings.has(flag->name)) return {};
    if (Result<void> checked = check_no_comment(variable); !checked) return checked;
    if (Result<void> checked = check_no_stray_quote(variable); !checked) return checked;
    return settings.set(*flag, variable.value, variable.name);
}

// As in etcd, a file replaces all else.
Result<EtcdSettings> replace_by_file(const EtcdSettings& given) {
    const std::string path = given.text("config-file");
    const Result<std::string> bytes = read_config_file(path);
    if (!bytes) return given.error("config-file", bytes.error().message);
    Result<EtcdSettings> file = parse_yaml_settings(*bytes, path);
    if (!file) return file;
    file->by_flag["config-file"] = given.by_flag.at("config-file");
    for (const auto& [name, setting] : given.by_flag) {
        const Flag flag = *find_flag(name);
        if (flag.group->is_kvbus_only) file->by_flag[name] = setting;
        const std::string usual = flag.type == Type::boolean ? "false" : "";
        if (name == "config-file" || file->text(name, usual) == setting.value.text) continue;
        if (flag.group->is_protective && std::ranges::count(flag.harmless_values, setting.value.text) == 0)
            return given.error(name,
                               "would be ignored, because " + path +
                                   " replaces all flags and variables; move it into that file, or remove it");
        file->warnings.push_back(setting.origin + " is ignored, because " + path +
                                 " replaces all flags and variables");
    }
    return file;
}

Result<void> check_refusals(const EtcdSettings& settings) {
    for (const auto& [name, setting] : settings.by_flag) {
        const Flag flag = *find_flag(name);
        if (flag.group->effect == Effect::refused &&
            std::ranges::count(flag.harmless_values, setting.value.text) == 0)
            return settings.error(name, "is not supported: " + std::string(flag.group->note));
    }
    for (const auto& [dropped, current] :
         {std::pair("ca-file", "trusted-ca-file"), {"peer-ca-file", "peer-trusted-ca-file"}})
        if (settings.has(dropped) && !settings.has(current))
            return settings.error(dropped, std::string("etcd has dropped this setting; use --") + current);
    return {};
}

}  // namespace

Result<void> EtcdSettings::set(const Flag& flag, std::string_view value, const std::string& origin) {
    Result<Value> canonical = parse_value(flag.type, trimmed(value));
    if (!canonical) return invalid_input(origin + ": " + canonical.error().message);
    by_flag.erase(std::string(flag.name));
    // An empty auth-token switches tokens off. Any other empty value means the default.
    if (!canonical->text.empty() || flag.name == "auth-token")
        by_flag.emplace(flag.name, Setting{std::move(*canonical), origin});
    return {};
}

std::string EtcdSettings::text(std::string_view flag, std::optional<std::string_view> otherwise) const {
    if (const auto found = by_flag.find(flag); found != by_flag.end()) return found->second.value.text;
    return std::string(otherwise.value_or(find_flag(flag).value().default_text));
}

std::int64_t EtcdSettings::number(std::string_view flag, std::optional<std::int64_t> otherwise) const {
    const Flag row = find_flag(flag).value();
    KV_CHECK(row.type != Type::text, flag);
    if (const auto found = by_flag.find(flag); found != by_flag.end()) return found->second.value.number;
    return otherwise.value_or(parse_value(row.type, row.default_text).value().number);
}

std::vector<std::string> EtcdSettings::items(std::string_view flag) const {
    return nonempty_items(text(flag));
}

Result<std::vector<EtcdUrl>> EtcdSettings::urls(std::string_view flag,
                                                std::optional<std::string_view> otherwise) const {
    if (text(flag, otherwise).empty()) return std::vector<EtcdUrl>{};
    auto parsed = parse_server_urls(text(flag, otherwise));
    if (!parsed) return error(flag, parsed.error().message);
    return parsed;
}

std::string_view EtcdSettings::first_given(std::initializer_list<std::string_view> flags) const {
    const auto* found =
        std::ranges::find_if(flags, [&](std::string_view flag) { return text(flag, "false") != "false"; });
    return found == flags.end() ? std::string_view{} : *found;
}

Error EtcdSettings::error(std::string_view flag, const std::string& message) const {
    const auto found = by_flag.find(flag);
    return invalid_input((found == by_flag.end() ? "--" + std::string(flag) : found->second.origin) + ": " +
                         message);
}

// Go's rules: one or two dashes, a switch takes no separate word, and the last value counts.
Result<EtcdSettings> parse_command_line(const std::vector<std::string>& words) {
    EtcdSettings settings;
    for (auto word = words.begin(); word != words.end(); ++word) {
        if (*word == "--" && word + 1 == words.end()) break;
        if (!word->starts_with('-')) return stray_word(*word);
        const std::string_view dashless = std::string_view(*word).substr(word->starts_with("--") ? 2 : 1);
        const std::size_t equals = dashless.find('=');
        const std::string name(trimmed(dashless.substr(0, equals)));
        if (name == "h" || name == "help" || name == "version") {
            (name == "version" ? settings.wants_version : settings.wants_help) = true;
            continue;
        }
        const auto flag = find_flag(name);
        if (!flag) return invalid_input("unknown flag --" + name + suggestion(name, flag_names()));
        std::string_view value = "true";
        if (equals != dashless.npos) {
            value = dashless.substr(equals + 1);
        } else if (flag->type != Type::boolean) {
            // An unset shell variable would otherwise make the next flag this one's value.
            if (++word == words.end() || word->starts_with("--"))
                return invalid_input("--" + name + " needs a value");
            value = *word;
        }
        if (const Result<void> taken = settings.set(*flag, value, "--" + name); !taken) return taken.error();
    }
    return settings;
}

Result<EtcdSettings> complete_settings(EtcdSettings flags, const std::vector<std::string>& environment) {
    const bool names_file = flags.has("config-file");
    for (const std::string& entry : environment) {
        const auto variable = variable_in(entry, variable_prefix);
        if (!variable) continue;
        if (const Result<void> added = add_variable(flags, *variable, names_file); !added)
            return added.error();
    }
    Result<EtcdSettings> settings =
        flags.has("config-file") ? replace_by_file(flags) : Result<EtcdSettings>(flags);
    if (!settings) return settings;
    for (const std::string& entry : environment) {
        const auto variable = variable_in(entry, own_variable_prefix);
        if (!variable) continue;
        if (const Result<void> added = add_own_variable(*settings, *variable); !added) return added.error();
    }
    if (const Result<void> supported = check_refusals(*settings); !supported) return supported.error();
    return settings;
}

std::vector<std::string> notes_on_ignored_flags(const EtcdSettings& settings) {
    std::vector<std::string> notes;
    for (const FlagGroup& group : flag_groups()) {
        std::string names;
        for (const Flag& flag : group.flags)
            if (group.effect == Effect::none && settings.has(flag.name))
                names.append(names.empty() ? "" : ", ").append(flag.name);
        if (!names.empty())
            notes.push_back("without effect: " + names + " (" + std::string(group.note) + ")");
    }
    return notes;
}

}  // namespace kvbus::launcher
