// All commands of kvctl. A new one is a file NAME_command.cc that defines add_NAME_command(), named here.
#pragma once

#include <vector>

#include "kvctl/command.h"

namespace kvbus::kvctl {

// Adds commands to the parser. Parsing one of them sets `chosen`, which outlives the parsing.
using AddCommands = void(CLI::App& app, Command& chosen);
AddCommands add_put_command, add_get_command, add_del_command, add_txn_command, add_value_commands,
    add_watch_command, add_lease_commands, add_lock_command, add_elect_command, add_history_command,
    add_diff_command, add_compaction_command, add_export_command, add_import_command, add_snapshot_commands,
    add_endpoint_commands, add_alarm_commands, add_member_commands, add_keys_commands, add_user_commands,
    add_role_commands, add_auth_commands, add_cluster_commands, add_check_commands, add_version_command,
    add_repl_command, add_help_command, add_completion_command, add_top_command, add_doctor_command,
    add_client_commands, add_du_command, add_config_command, add_defrag_command, add_list_commands,
    add_edit_command, add_revert_command, add_context_commands, add_ui_command, add_changes_command,
    add_disk_history_commands, add_offsite_commands;

struct CommandSection {
    const char* heading;  // deploy/manual.py needs the ending "commands".
    std::vector<AddCommands*> commands;
};

// The order is that of --help. Completion is last, since it completes the other commands.
inline std::vector<CommandSection> command_sections() {
    return {
        {"Key commands",
         {add_put_command, add_get_command, add_del_command, add_txn_command, add_list_commands,
          add_edit_command, add_ui_command, add_value_commands, add_watch_command}},
        {"Lease and lock commands", {add_lease_commands, add_lock_command, add_elect_command}},
        {"History commands",
         {add_history_command, add_diff_command, add_changes_command, add_revert_command,
          add_compaction_command, add_disk_history_commands}},
        {"Backup commands",
         {add_export_command, add_import_command, add_snapshot_commands, add_offsite_commands}},
        {"Maintenance commands",
         {add_endpoint_commands, add_top_command, add_doctor_command, add_client_commands, add_du_command,
          add_config_command, add_defrag_command, add_alarm_commands, add_check_commands}},
        {"Membership commands", {add_member_commands, add_cluster_commands}},
        {"Security commands", {add_keys_commands, add_user_commands, add_role_commands, add_auth_commands}},
        {"Other commands",
         {add_context_commands, add_version_command, add_repl_command, add_help_command,
          add_completion_command}},
    };
}

}  // namespace kvbus::kvctl
