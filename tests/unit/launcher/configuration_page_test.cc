// The tables of deploy/CONFIGURATION.md are made from the table of settings. With KVBUS_REWRITE_MANUAL=1, the
// test writes them into the page.
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

#include <gmock/gmock.h>

#include "kvd/settings/table.h"
#include "launcher/settings/flag_table.h"

namespace kvbus::launcher {
namespace {

std::string quoted_code(std::string_view text) {
    return "`" + std::string(text) + "`";
}

std::string default_cell(const kvd::SettingRow& row) {
    if (const std::string value = row.value_in({}); !value.empty()) return quoted_code(value);
    if (row.is_switch()) return "`false`";
    return row.derived_default.empty() ? "none" : std::string(row.derived_default);
}

std::string etcd_cell(const kvd::SettingRow& row) {
    if (row.etcd_name) return row.etcd_name->empty() ? "no" : "as " + quoted_code(*row.etcd_name);
    const Flag flag = find_flag(row.name).value();
    if (flag.group->is_kvbus_only) return "yes";
    const bool has_other_default = !flag.default_text.empty() && flag.default_text != row.value_in({});
    return "etcd's flag" + (has_other_default ? ", default " + quoted_code(flag.default_text) : "");
}

std::string markdown_row(const kvd::SettingRow& row) {
    std::string meaning(row.help);
    if (!row.range.empty()) meaning.append(". Takes ").append(row.range);
    if (row.changes_while_running) meaning += ". *Reloadable*";
    return "| " + quoted_code(row.name) + " | " + default_cell(row) + " | " + etcd_cell(row) + " | " +
           meaning + " |\n";
}

TEST(SettingTable, IsTheSourceOfTheConfigurationPage) {
    const std::string path = KVBUS_SOURCE_DIR "/deploy/CONFIGURATION.md";
    const std::string header = "| setting | default | in kvbus-etcd | meaning |\n|---|---|---|---|\n";
    std::map<kvd::Section, std::string> tables;
    for (const kvd::SettingRow& row : kvd::setting_table())
        tables[row.section] += markdown_row(row);

    const std::string page = (std::ostringstream() << std::ifstream(path).rdbuf()).str();
    std::string wanted = page;
    std::size_t at = 0;
    for (const auto& [section, rows] : tables) {
        at = wanted.find(header, at);
        ASSERT_NE(at, std::string::npos) << "no table for the section " << kvd::title_of(section);
        at += header.size();
        const std::size_t last_line_end = std::min(wanted.find("\n\n", at - 1), wanted.size() - 1);
        wanted.replace(at, last_line_end + 1 - at, rows);
    }
    if (std::getenv("KVBUS_REWRITE_MANUAL") != nullptr) std::ofstream(path) << wanted;
    EXPECT_EQ(page, wanted) << "run this test with KVBUS_REWRITE_MANUAL=1";
}

TEST(SettingTable, NamesOnlyFlagsThatKvbusEtcdHas) {
    for (const kvd::SettingRow& row : kvd::setting_table()) {
        if (row.etcd_name == kvd::only_in_kvd) continue;
        const std::optional<Flag> flag = find_flag(row.etcd_name.value_or(row.name));
        EXPECT_TRUE(flag && flag->group->effect == Effect::mapped) << row.name;
    }
}

TEST(SettingTable, HasTheDefaultsThatTheApiTakes) {
    const auto summary = [](const kvd::Flags& flags) {
        const etcd::Options api = kvd::check(flags).value().api.value();
        return std::tuple(api.listen, api.serves_json, api.has_anonymous_discovery,
                          api.is_reconfiguration_strict, api.progress_interval, api.learners_max,
                          api.tls.allows_tls_1_2, api.tls.allows_tls_1_3);
    };
    kvd::Flags unset;
    unset.serve_etcd = "true";
    kvd::Flags explicit_defaults = unset;
    for (const kvd::SettingRow& row : kvd::setting_table())
        if (!row.api_default.empty()) row.parse_into(explicit_defaults, std::string(row.api_default));
    EXPECT_TRUE(summary(explicit_defaults) == summary(unset));
}

}  // namespace
}  // namespace kvbus::launcher
