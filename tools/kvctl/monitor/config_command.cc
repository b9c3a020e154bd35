// config: the settings that are in force on each node, and where they came from.
#include "kvctl/add_command.h"
#include "kvctl/flags.h"
#include "kvctl/monitor/each_member.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

struct ConfigFlags {
    std::string setting;
    bool all = false;
};

void add_config_flags(CLI::App& app, ConfigFlags& flags) {
    add_optional(app, "SETTING", flags.setting, "Show only this setting");
    add_switch(app, "--all", flags.all, "Include settings at their defaults");
}

Finish show_config(const Globals& globals, const ConfigFlags& flags) {
    Client& client = connect(globals);
    const auto members = members_with_endpoints(globals);
    if (!members) return fail(members.error());
    const auto nodes = ask_members<SettingList>(
        members->members, [&](const std::string& endpoint) { return client.settings(endpoint); });
    Rows rows({{"NODE", "node"},
               {"SETTING", "setting"},
               {"VALUE", "value"},
               {"FROM", "origin"},
               {"PENDING", "pending"}});
    bool is_known = flags.setting.empty();
    for (const auto& [member, list] : nodes) {
        for (const NodeSetting& setting : list ? list->settings : std::vector<NodeSetting>()) {
            const bool is_special = setting.origin != "default" || !setting.pending.empty();
            if (flags.setting.empty() ? !is_special && !flags.all : setting.name != flags.setting) continue;
            is_known = true;
            rows.add_row({Rows::text(member.name), Rows::text(setting.name), Rows::text(setting.value),
                          Rows::text(setting.origin), Rows::text(setting.pending)});
        }
    }
    Finish finish = failures_of(nodes);
    if (finish.errors.size() == nodes.size()) return finish;
    if (!is_known)
        return fail(exit_input,
                    "SETTING: there is no " + go_quoted(flags.setting) + "; see kvctl config --all");
    finish.out = rows.printed(globals.print);
    return finish;
}

}  // namespace

void add_config_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"config", "Shows each member's effective settings and their sources",
                 "PENDING shows values from the last reload that need a restart.\n\n"
                 "Examples: kvctl config\n"
                 "          kvctl config memory-limit"},
                add_config_flags, show_config);
}

}  // namespace kvbus::kvctl
