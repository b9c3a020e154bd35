#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/place_in_line.h"

namespace kvbus::kvctl {
namespace {

void add_flags(CLI::App& app, PlaceFlags& flags) {
    add_required(app, "NAME", flags.name, "The lock's name; further arguments are the command to run");
    add_place_flags(app, flags, "10");
}

Finish lock(const Globals& globals, const PlaceFlags& flags) {
    if (flags.name.empty()) return fail(exit_input, "NAME is empty; a lock needs a name");
    return hold_first_place(
        globals, flags, "",
        {.lost = "the lock \"" + flags.name + "\" is lost: its lease has ended, or somebody removed its key",
         .not_released = "the lock is not released before its lease ends"});
}

constexpr const char* lock_help =
    "kvctl lock [options] NAME [CMD args…]\n\n"
    "Without a command, kvctl shows the lock's key. A command finds that key in\n"
    "KVBUS_LOCK_KEY, and a fencing token in KVBUS_LOCK_TOKEN: the protected resource should reject a lower "
    "token than it has seen. (Also as ETCD_LOCK_KEY and\n"
    "ETCD_LOCK_REV.) Waiters are served in FIFO order.\n\n"
    "Exit status: that of the command; 1 when it cannot be executed or the timeout passes;\n"
    "7 when the lock is lost: the command and the processes that it started get SIGTERM then, and\n"
    "SIGKILL after 10 s. kvctl cannot signal another user's processes: use sudo kvctl lock NAME CMD, not\n"
    "kvctl lock NAME sudo CMD. If kvctl itself is killed, the command alone gets SIGTERM.\n\n"
    "Examples: kvctl lock backup\n"
    "          kvctl lock --ttl 30 --timeout 1m backup tar -cf /backup/today.tar /data\n"
    "          kvctl lock deploy sh -c 'deploy --fence $KVBUS_LOCK_TOKEN'";

}  // namespace

void add_lock_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {.name = "lock",
                 .what = "Acquires a lock, and holds it until interrupted or while a command runs",
                 .footer = lock_help,
                 .trailing = TrailingCommand::after_argument},
                add_flags, lock);
}

}  // namespace kvbus::kvctl
