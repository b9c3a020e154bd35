// kvd's command line, environment and TOML file, read into Flags.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "kvd/given_settings.h"

namespace kvbus::kvd {

enum class Task : std::uint8_t { serve, check_config, dev, recover };

struct DevOptions {
    int nodes = 3;
    int base_port = 4370;  // of the first node; each takes ten ports from there
    std::string data_dir;  // empty: a temporary one, removed at the end
    bool has_keys = false;
    bool has_etcd = false;
    bool has_http = false;
};

struct RecoverOptions {
    std::string data_dir;
    std::string into;        // a new data directory; empty: only say what there is
    std::uint64_t bump = 0;  // of the revision
};

struct CommandLine {
    Task task = Task::serve;
    GivenSettings settings;
    GivenSettings without_file;
    std::string config_path;
    DevOptions dev;
    RecoverOptions recover;
    std::vector<std::string> unknown_variables;  // KVD_…, of no use to the node
};

// The program is to end at once with this status; anything worth saying has been printed.
struct Exit {
    int status = 0;
};

[[nodiscard]] std::variant<CommandLine, Exit> parse_command_line(int argc, const char* const* argv);
// For a program with other flags. The variables and the file add the settings that have no origin yet.
[[nodiscard]] Result<CommandLine> command_line_with(GivenSettings given);

}  // namespace kvbus::kvd
