#include "config/settings_file.h"

#include <cstdint>
#include <sstream>
#include <string_view>

#include <toml++/toml.h>

#include "config/config_file.h"
#include "config/config_text.h"

namespace kvbus {
namespace {

Result<toml::table> parse_toml(const std::string& path) {
    const auto read = read_config_file(path);
    if (!read.ok()) return read.error();
    const auto text = config_text(*read);
    if (!text.ok()) return Error{Code::invalid_argument, path + ": " + text.error().message};
    try {
        return toml::table(toml::parse(*text));
    } catch (const toml::parse_error& error) {
        std::ostringstream what;
        what << path << ": " << error.description() << " (" << error.source().begin << ")";
        const bool is_misencoded = error.description().find("utf-8") != std::string_view::npos;
        const std::string_view advice =
            is_misencoded ? "save the file as UTF-8" : advice_on_line(*text, error.source().begin.line);
        if (!advice.empty()) what << "; " << advice;
        return Error{Code::invalid_argument, what.str()};
    }
}

Result<std::string> text_of_value(const std::string& place, std::string_view key, const toml::node& node) {
    if (const auto text = node.value<std::string>()) return *text;
    const bool is_list = key.ends_with("-urls") || key == "kvbus-endpoints" || key == "cipher-suites";
    if (is_list && node.is_array() && node.is_homogeneous(toml::node_type::string)) {
        std::string list;
        for (const toml::node& item : *node.as_array())
            list.append(list.empty() ? "" : ",").append(item.value_or(""));
        return list;
    }
    if (const auto on = node.value_exact<bool>()) return std::string(*on ? "true" : "false");
    if (const auto number = node.value<std::int64_t>()) return std::to_string(*number);
    return Error{
        Code::invalid_argument,
        place + ": '" + std::string(key) + "' takes a string or a whole number" +
            (node.is_array() ? "; several values stand in one string, with commas between them" : "")};
}

Settings settings_in(const std::string& path, const toml::table& table) {
    Settings settings;
    for (const auto& [key, node] : table) {
        const std::string place = path + ":" + std::to_string(node.source().begin.line);
        settings.emplace(key.str(), FileSetting{text_of_value(place, key.str(), node), place});
    }
    return settings;
}

}  // namespace

Result<SettingsFile> read_settings_file(const std::string& path) {
    const Result<toml::table> table = parse_toml(path);
    if (!table.ok()) return table.error();
    SettingsFile file{.node = settings_in(path, *table)};
    if (const toml::table* section = (*table)["etcd"].as_table()) {
        file.node.erase("etcd");
        file.etcd = settings_in(path, *section);
    }
    return file;
}

std::string text_in(const Settings& settings, const std::string& key) {
    const auto found = settings.find(key);
    return found != settings.end() && found->second.text.ok() ? *found->second.text : "";
}

Error located(Error error, const std::map<std::string, std::string>& origins) {
    const std::size_t begin = error.message.starts_with("--") ? 2 : 0;
    const auto origin = origins.find(error.message.substr(begin, error.message.find_first_of(":, ") - begin));
    if (origin != origins.end() && origin->second != flag_origin)
        error.message.insert(0, origin->second + ": ");
    return error;
}

}  // namespace kvbus
