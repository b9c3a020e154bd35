// ui: the web console.
#include <cstdio>
#include <thread>

#include "base/secrets.h"
#include "base/text.h"
#include "http/same_origin.h"
#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/ui/console.h"
#include "kvctl/values/value_printer.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t ui_token_bytes = 16;
constexpr unsigned ui_connections_max = 128;
constexpr std::size_t ui_body_bytes_max = 15 << 20;
static_assert(ui_body_bytes_max >= wire::limits::request_bytes_max / 2 * 3, "a value is sent in base64");

struct UiFlags {
    std::uint16_t port = 0;
    bool is_read_only = false;
    std::string schemas;
};

std::optional<std::uint16_t> parse_port(std::string_view text) {
    return parse_whole<std::uint16_t>(text);
}

void add_ui_flags(CLI::App& app, UiFlags& flags) {
    add_parsed(app, "--port", flags.port, parse_port,
               {"N", "is no port from 0 to 65535", "The port on 127.0.0.1; 0: any free one", false, "0"});
    add_switch(app, "--read-only", flags.is_read_only, "Refuse all changes");
    values::add_schemas_flag(app, flags.schemas);
}

Finish serve_console(const Globals& globals, const UiFlags& flags) {
    const Result<values::Decoder> decoder = values::decoder_for(flags.schemas);
    if (!decoder) return fail(exit_arguments, decoder.error().message);
    Client& client = connect_for_long(globals);
    if (const Result<MemberList> reached = client.members(); !reached) return fail(reached.error());
    if (const auto auth = auth_of(globals, client, /*serializable=*/true); !auth) return fail(auth.error());
    Result<http::Listener> listener = http::Listener::open({"127.0.0.1", flags.port}, "--port");
    if (!listener) return fail(listener.error());
    const Console console{globals, client, to_hex(secret_random(ui_token_bytes)), flags.is_read_only,
                          *decoder};
    const Interruption interruption;
    const http::Server server(
        std::move(*listener),
        {.answer = [&](const http::Request& request) { return console.answer(request); },
         .connections_max = ui_connections_max,
         .body_bytes_max = ui_body_bytes_max,
         .keeps_body = [&](std::string_view start) { return console.may_have_token(start); },
         .dropped_bytes_max = SIZE_MAX,  // A browser reads a refusal only after it has sent the whole body.
         .headers = http::same_origin_headers});
    // A browser sends the part behind # to no server, so the token gets into no log.
    if (!write_out("http://127.0.0.1:" + std::to_string(server.port()) + "/#" + console.token + "\n"))
        return fail(exit_error, cannot_write);
    std::fputs(
        "Open that address in a browser. Whoever has it can act as you, until you press Ctrl-C here.\n",
        stderr);
    while (interruption.signal() == 0)
        std::this_thread::sleep_for(between_looks);
    return {};
}

}  // namespace

void add_ui_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"ui", "Serves a web console for keys, their history, leases, locks and members",
                 "It listens on 127.0.0.1, uses your credentials, and prints an address with a random token. "
                 "From another machine, "
                 "forward the port with ssh -L.\n\n"
                 "Examples: kvctl ui\n"
                 "          kvctl --context prod ui --read-only --port 4378"},
                add_ui_flags, serve_console);
}

}  // namespace kvbus::kvctl
