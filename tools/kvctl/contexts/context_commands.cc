// context: names for clusters.
#include "client/endpoint_url.h"
#include "client/extensions.h"
#include "kvctl/add_command.h"
#include "kvctl/contexts/contexts.h"
#include "kvctl/etcd_port/etcd_port.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/output.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "wire/members.h"

namespace kvbus::kvctl {
namespace {

struct ContextFlags {
    std::string name;
    bool is_none = false;
};

void add_context_name(CLI::App& app, ContextFlags& flags) {
    add_required(app, "NAME", flags.name, "The context's name");
}

void add_use_flags(CLI::App& app, ContextFlags& flags) {
    add_optional(app, "NAME", flags.name, "The context's name");
    add_switch(app, "--none", flags.is_none, "Use no context by default");
}

// `change` returns what to print.
Finish change_contexts(const std::function<Result<std::string>(Contexts&)>& change) {
    const Descriptor lock = lock_contexts();
    Result<Contexts> contexts = read_contexts();
    const Result<std::string> done = contexts ? change(*contexts) : contexts.error();
    if (!done) return fail(done.error());
    const Result<void> written = write_contexts(*contexts);
    return written ? Finish{exit_ok, *done + "\n", {}} : fail(written.error());
}

Finish add_context(const Globals& globals, const ContextFlags& flags) {
    if (!wire::is_member_name(flags.name))
        return fail(exit_input, "NAME has 1 to 64 letters, digits, dots, dashes and underscores");
    Context context = globals.given;
    // A context does not use the variables, so it keeps what they have contributed.
    if (globals.is_at_etcd_port()) {
        const grpc::TlsFiles& files = globals.etcd_port->files();
        context = {context.endpoints.empty() ? "" : globals.endpoint_list(),
                   "",
                   globals.user,
                   files.ca,
                   files.certificate,
                   files.key,
                   files.skips_verification};
    }
    if (context.endpoints.empty() && context.keys.empty())
        return fail(exit_arguments, "name the cluster with --endpoints or --keys");
    if (!context.keys.empty()) {
        if (const Result<void> usable = client::check_key_file(context.keys); !usable)
            return fail(usable.error());
    }
    if (context.has_tls()) {
        if (const auto usable = grpc::make_tls_context({context.cacert, context.cert, context.key}); !usable)
            return fail(usable.error());
    }
    for (std::string* path : {&context.keys, &context.cacert, &context.cert, &context.key})
        *path = absolute_path(*path);
    for (const std::string& endpoint : globals.endpoints)
        if (const Result<void> valid = client::validate_endpoint_url(endpoint, /*takes_etcd_urls=*/true);
            !valid)
            return fail(valid.error());
    if (!is_utf8(context.endpoints + context.keys + context.user + context.cacert + context.cert +
                 context.key))
        return fail(exit_input, "a context takes only text in UTF-8");
    return change_contexts([&](Contexts& contexts) -> Result<std::string> {
        if (!contexts.named.emplace(flags.name, context).second)
            return Error{Code::invalid_argument, "context " + flags.name + " exists; remove it first"};
        return "Context " + flags.name + " added; select it with 'kvctl context use " + flags.name +
               "' or --context";
    });
}

void warn_of_variables() {
    for (const char* name : {"KVCTL_ENDPOINTS", "KVCTL_KEYS", "KVCTL_CONTEXT"})
        if (!environment_variable(name).empty())
            write_warning(std::string(name) +
                          " is set, and overrides the default context; unset it, or pass --context");
}

Finish use_context(const Globals& globals, const ContextFlags& flags) {
    if (flags.name.empty() != flags.is_none) return fail(exit_arguments, "give either NAME or --none");
    Finish finish = change_contexts([&](Contexts& contexts) -> Result<std::string> {
        if (const Result<Context> found = contexts.find(flags.name); !found && !flags.is_none)
            return found.error();
        contexts.current = flags.name;
        if (!flags.is_none) warn_of_variables();
        return flags.is_none ? "No context is used by default"
                             : "Context " + flags.name + " is used by default";
    });
    if (finish.status != exit_ok || !globals.session->in_repl()) return finish;
    if (flags.is_none) {
        write_warning("this shell stays on " + cluster_name(globals));
    } else {
        globals.session->switch_context(flags.name);
    }
    return finish;
}

Finish remove_context(const Globals& /*globals*/, const ContextFlags& flags) {
    return change_contexts([&](Contexts& contexts) -> Result<std::string> {
        if (const Result<Context> found = contexts.find(flags.name); !found) return found.error();
        contexts.named.erase(flags.name);
        if (contexts.current == flags.name) contexts.current.clear();
        return "Context " + flags.name + " removed";
    });
}

Finish list_contexts(const Globals& globals) {
    const Result<Contexts> contexts = read_contexts();
    if (!contexts) return fail(contexts.error());
    if (!contexts->current.empty()) {
        warn_of_variables();
        if (const Result<Context> current = contexts->find(contexts->current); !current)
            write_warning("current: " + current.error().message);
    }
    Rows rows({{"NAME", "name"},
               {"CURRENT", "current"},
               {"ENDPOINTS", "endpoints"},
               {"KEYS", "keys"},
               {"USER", "user"}});
    for (const auto& [name, context] : contexts->named)
        rows.add_row({Rows::text(name),
                      name == contexts->current ? Rows::Cell{"*", "true"} : Rows::Cell{"", "false"},
                      Rows::text(context.endpoints), Rows::text(context.keys), Rows::text(context.user)});
    return {exit_ok, rows.printed(globals.print), {}};
}

}  // namespace

void add_context_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "context", "Names clusters, and switches between them",
                                "Example: kvctl context use staging");
    add_command(group, chosen,
                {"add", "Saves the endpoints and credentials under a name",
                 "It saves --endpoints, --keys, --user and the TLS flags. Files stay where they are, and no "
                 "password is saved.\n\n"
                 "Examples: kvctl context add prod --keys prod/root.key\n"
                 "          kvctl context add dev --endpoints 127.0.0.1:4370"},
                add_context_name, add_context);
    add_command(group, chosen,
                {"use", "Makes a context the default",
                 "The default applies unless --endpoints, --keys or their variables name a cluster.\n\n"
                 "Example: kvctl context use prod"},
                add_use_flags, use_context);
    add_command(group, chosen, {"list", "Lists the contexts", "Example: kvctl context list"}, list_contexts);
    add_command(group, chosen,
                {"remove", "Removes a context, but not its key file", "Example: kvctl context remove dev"},
                add_context_name, remove_context);
}

}  // namespace kvbus::kvctl
