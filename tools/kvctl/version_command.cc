#include "base/version.h"
#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "wire/client_frames.h"

namespace kvbus::kvctl {
namespace {

Finish version(const Globals&) {
    const std::string protocol = std::to_string(wire::protocol_version);
    return {exit_ok, "kvctl version: " KVBUS_VERSION "\nAPI version: " + protocol + "\n", {}};
}

}  // namespace

void add_version_command(CLI::App& app, Command& chosen) {
    add_command(
        app, chosen,
        {"version", "Shows the versions of kvctl and of the protocol it speaks", "Example: kvctl version"},
        version);
}

}  // namespace kvbus::kvctl
