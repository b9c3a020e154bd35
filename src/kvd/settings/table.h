// The table of a member's settings. The help of both programs, their manual pages, deploy/CONFIGURATION.md
// and `kvctl config` all come from this table. Pure.
//
// The rows of etcd's API are defined in etcd/options.cc, because the separate gateway needs them without kvd.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "kvd/config.h"

namespace kvbus::kvd {

enum class Section : std::uint8_t {
    member,
    addresses,
    security,
    membership,
    timing,
    capacity,
    mvcc_history,
    disk_history,
    snapshots,
    archive,
    api,
};

// The etcd_name of a setting for which kvbus-etcd has no flag.
constexpr std::string_view only_in_kvd;

struct SettingRow {
    const char* name;
    // The field gives the type, and its initial value is the default.
    std::variant<setting::Field<Flags>, setting::Field<etcd::Flags>> field;
    Section section;
    std::string_view help;
    std::string_view range{};            // Empty for a switch, and where any text is valid.
    std::string_view derived_default{};  // The meaning of an empty field, in words.
    std::string_view api_default{};      // The value that etcd::check_options() takes for an empty field.
    std::optional<std::string_view> etcd_name{};  // The flag of kvbus-etcd, if that is not `name`.
    bool changes_while_running = false;

    [[nodiscard]] bool is_api_setting() const { return field.index() == 1; }
    [[nodiscard]] bool is_switch() const;
    [[nodiscard]] std::string text_in(const Flags& flags) const;
    [[nodiscard]] std::string value_in(const Flags& flags) const;  // As text_in(), but with api_default.
    void parse_into(Flags& flags, const std::string& text) const;

    // The help with the range, and with a default that the field does not show.
    [[nodiscard]] std::string description() const;

    // Calls `function` with this setting's value in each of `flags`.
    auto visit(auto function, auto&... flags) const {
        if (is_api_setting())
            return std::visit([&](auto member) { return function(flags.api.*member...); }, get<1>(field));
        return std::visit([&](auto member) { return function(flags.*member...); }, get<0>(field));
    }
};

[[nodiscard]] std::span<const SettingRow> setting_table();  // In the order of the sections.
[[nodiscard]] std::vector<std::string_view> flag_names();
[[nodiscard]] const SettingRow* find_flag(std::string_view name);  // Null if there is none.
[[nodiscard]] std::string_view title_of(Section section);

}  // namespace kvbus::kvd
