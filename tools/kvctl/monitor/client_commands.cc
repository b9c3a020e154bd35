// client list and client close: the client connections of all members.
#include "kvctl/add_command.h"
#include "kvctl/flags.h"
#include "kvctl/go_duration.h"
#include "kvctl/monitor/each_member.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/text/rows.h"

namespace kvbus::kvctl {
namespace {

Finish list_clients(const Globals& globals) {
    Client& client = connect(globals);
    const auto members = members_with_endpoints(globals);
    if (!members) return fail(members.error());
    const auto nodes = ask_members<ConnectionList>(
        members->members, [&](const std::string& endpoint) { return client.connections(endpoint); });
    Rows rows({{"NODE", "node"},
               {"ID", "id"},
               {"ADDRESS", "address"},
               {"USER", "user"},
               {"AGE", "ageMilliseconds"},
               {"CALLS", "calls"},
               {"THEIR SIZE", "bytes"},
               {"WATCHES", "watches"},
               {"SENT", "bytesIn"},
               {"UNREAD", "bytesUnread"}});
    for (const auto& [member, list] : nodes) {
        if (!list) continue;
        if (list->count > list->connections.size())
            write_warning(member.name + " has " + std::to_string(list->count) +
                          " connections; these are the busiest");
        for (const ClientConnection& each : list->connections) {
            rows.add_row(
                {Rows::text(member.name),
                 Rows::number(each.id),
                 Rows::text(each.address),
                 Rows::text(each.user),
                 {format_duration(std::chrono::seconds{each.age_ms / 1000}), std::to_string(each.age_ms)},
                 Rows::number(each.calls),
                 Rows::size(each.bytes),
                 Rows::number(each.watches),
                 Rows::size(each.bytes_in),
                 Rows::size(each.bytes_unread)});
        }
    }
    Finish finish = failures_of(nodes);
    if (finish.errors.size() < nodes.size()) finish.out = rows.printed(globals.print);
    return finish;
}

struct CloseFlags {
    std::string node;
    std::uint64_t id = 0;
};

void add_close_flags(CLI::App& app, CloseFlags& flags) {
    add_required(app, "NODE", flags.node, "The name of the member that has the connection");
    add_parsed(app, "ID", flags.id, parse_decimal,
               {"N", not_a_number, "The connection's id, from client list", true});
}

Finish close_client(const Globals& globals, const CloseFlags& flags) {
    Client& client = connect(globals);
    const auto list = members_with_endpoints(globals);
    if (!list) return fail(list.error());
    const auto member = std::ranges::find(list->members, flags.node, &Member::name);
    if (member == list->members.end())
        return fail(exit_input, "NODE: no member is called \"" + flags.node + "\"; see kvctl member list");
    const auto closed = ask_members<Done>(
        {*member}, [&](const std::string& endpoint) { return client.close_connection(endpoint, flags.id); });
    if (!closed.front().answer) return failures_of(closed);
    return {exit_ok, "Connection " + std::to_string(flags.id) + " of " + flags.node + " closed\n", {}};
}

}  // namespace

void add_client_commands(CLI::App& app, Command& chosen) {
    CLI::App& group =
        add_group(app, "client", "Lists and closes client connections", "Example: kvctl client list");
    add_command(
        group, chosen,
        {"list", "Lists the connections of all members, the busiest of each first",
         "CALLS and WATCHES count requests in flight. SENT counts since the connection began. UNREAD are "
         "large\n"
         "replies that the client has not taken yet. All clients of a kvetcd share its connections.\n\n"
         "Example: kvctl client list -w json"},
        list_clients);
    add_command(group, chosen,
                {"close", "Closes one connection",
                 "Writes in flight may still be applied. Most clients connect again at once; kvctl user "
                 "remove-key\n"
                 "keeps one out.\n\n"
                 "Example: kvctl client close n1 17"},
                add_close_flags, close_client);
}

}  // namespace kvbus::kvctl
