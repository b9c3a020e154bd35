#include "migration/options.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include <CLI/CLI.hpp>

#include "base/invalid_input.h"
#include "base/saved_text.h"
#include "base/text.h"
#include "base/version.h"
#include "config/go_duration.h"
#include "config/setting_values.h"
#include "wire/socket_directory.h"

namespace kvbus::migration {
namespace {

struct Flags {
    std::string from, user, password_file, to, keys, stop_command, assumed_stopped, skipped_urls;
    std::string timeout = "2m";
    grpc::TlsFiles tls;
    bool is_dry_run = false, cuts_over = false, opens_without_etcd = false, allows_fewer_voters = false;
};

void declare_flags(CLI::App& app, Flags& flags) {
    app.footer(
        "Without --dry-run or --cutover, it copies etcd and follows it until it is interrupted. Run it again "
        "to resume.\n\n"
        "Example: kvbus-migrate --from http://10.0.0.1:2379 --to /var/lib/kvbus-etcd --dry-run\n"
        "         kvbus-migrate --from http://10.0.0.1:2379 --to /var/lib/kvbus-etcd --cutover");
    app.set_version_flag("--version", "kvbus-migrate " KVBUS_VERSION, "Print the version");
    const auto option = [&](const char* name, const char* type, std::string& value, const char* help) {
        return app.add_option(name, value, help)->type_name(type);
    };
    app.option_defaults()->group("Source options");
    option("--from", "URL,…", flags.from, "The client URLs of etcd");
    option("--cacert", "FILE", flags.tls.ca, "The CA of etcd's certificates (default: the system's)");
    auto* cert = option("--cert", "FILE", flags.tls.certificate, "A client certificate for etcd");
    cert->needs(option("--key", "FILE", flags.tls.key, "Its private key")->needs(cert));
    auto* user = option("--user", "NAME", flags.user, "A user of etcd with the role root; or NAME:PASSWORD");
    option("--password-file", "FILE", flags.password_file, "Its password, in the first line")->needs(user);
    app.option_defaults()->group("Target options");
    option("--to", "PLACE", flags.to,
           "The data directory of a kvbus-etcd on this machine, or the endpoints of kvd");
    option("--keys", "FILE", flags.keys,
           "For kvd with authentication: the key file of a user with the role root");
    app.option_defaults()->group("Migration options");
    auto* dry_run = app.add_flag("--dry-run", flags.is_dry_run,
                                 "Check both clusters and etcd's data, and change nothing");
    auto* cutover = app.add_flag(
        "--cutover", flags.cuts_over,
        "Once caught up: block writes in etcd, compare, wait until etcd is stopped, and open kvbus");
    option("--stop-etcd", "COMMAND", flags.stop_command,
           "A shell command that stops all members of etcd at the cutover (default: you stop them)");
    option("--timeout", "TIME", flags.timeout,
           "How long to retry while a cluster fails, and to wait for etcd to stop and kvbus to answer "
           "(default: 2m)");
    app.option_defaults()->group("Safety override options");
    option("--assume-stopped", "MEMBER,…", flags.assumed_stopped,
           "Names or ids of etcd's members whose silence counts as a stop; one that still runs serves stale "
           "data");
    option("--skip-client-urls", "URL,…", flags.skipped_urls,
           "Client URLs of kvbus that cannot be checked from this machine");
    app.add_flag("--allow-fewer-voters", flags.allows_fewer_voters,
                 "Accept a kvbus with fewer voting members than etcd has");
    app.add_flag("--open-without-etcd", flags.opens_without_etcd,
                 "Finish an interrupted cutover after all members of etcd have exited; writes that etcd took "
                 "after an 'alarm disarm' are lost")
        ->excludes(dry_run, cutover);
}

// As for etcdctl, a URL without a scheme has TLS if any TLS file is named.
Result<std::vector<EtcdUrl>> etcd_urls_of(const Flags& flags) {
    const bool has_tls_files = !flags.tls.ca.empty() || !flags.tls.certificate.empty();
    const std::string_view scheme = has_tls_files ? "https://" : "http://";
    const auto with_scheme = [&](std::string_view url) {
        return std::string(url.find("://") == url.npos ? scheme : "").append(url);
    };
    return parse_etcd_urls("--from", joined_by(list_items(flags.from), ",", with_scheme));
}

Result<std::string> first_line_of(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    std::ostringstream bytes;
    if (!(bytes << file.rdbuf()))
        return invalid_input("--password-file: " + path + " is empty or cannot be read");
    const Result<std::string> text = decode_saved_text(bytes.str());
    if (!text) return invalid_input("--password-file: " + path + ": " + text.error().message);
    return text->substr(0, text->find_first_of("\r\n"));
}

Result<void> read_user(const Flags& flags, Options& options) {
    options.user = flags.user;
    if (!flags.password_file.empty()) {
        const Result<std::string> password = first_line_of(flags.password_file);
        if (!password) return password.error();
        options.password = *password;
    } else if (const std::size_t colon = flags.user.find(':'); colon != std::string::npos) {
        options.user.resize(colon);
        options.password = flags.user.substr(colon + 1);
    } else if (!flags.user.empty()) {
        return invalid_input("--user: needs --password-file, or the form NAME:PASSWORD");
    }
    return {};
}

Result<ClientOptions> target_of(const Flags& flags) {
    ClientOptions target{.timeout = std::chrono::seconds{30}, .keys = flags.keys};
    if (flags.to.empty() && flags.keys.empty()) return invalid_input("--to is required");
    if (!flags.to.empty() && flags.to.find("://") == std::string::npos) {
        std::error_code error;
        const wire::SocketDirectory sockets{std::filesystem::absolute(flags.to, error) / "kvbus.run"};
        if (!std::filesystem::exists(sockets.path + "/" + std::string(wire::root_socket), error))
            return invalid_input(
                "--to: " + flags.to +
                (error ? " cannot be read; run this command as its owner or as root"
                       : " is neither the data directory of a running kvbus-etcd, nor an endpoint such as "
                         "tcp://127.0.0.1:4370"));
        target.endpoints = {sockets.url_of(wire::root_socket)};
    } else {
        target.endpoints = *parse_list(flags.to);
    }
    target.stay_on_endpoints = !target.endpoints.empty() && target.endpoints.front().starts_with("ipc:");
    // ZeroMQ's handshake with keys takes five round trips.
    target.connect_timeout = std::chrono::seconds{target.stay_on_endpoints ? 3 : 15};
    return target;
}

Result<Options> options_of(const Flags& flags) {
    Options options{.stop_command = flags.stop_command, .allows_fewer_voters = flags.allows_fewer_voters};
    if (flags.cuts_over) options.mode = Mode::cutover;
    if (flags.is_dry_run) options.mode = Mode::dry_run;
    if (flags.opens_without_etcd) options.mode = Mode::open_without_etcd;
    if (options.mode == Mode::follow && !flags.stop_command.empty())
        return invalid_input("--stop-etcd needs --cutover");
    const std::optional<Duration> timeout = parse_go_duration(flags.timeout);
    if (!timeout || *timeout <= Duration{} || *timeout > std::chrono::hours{24 * 365})
        return invalid_input("--timeout: is a time such as 30s or 5m, not " + flags.timeout);
    options.timeout = *timeout;
    if (flags.from.empty()) return invalid_input("--from is required");
    Result<std::vector<EtcdUrl>> from = etcd_urls_of(flags);
    if (!from) return from.error();
    options.from = std::move(*from);
    Result<ClientOptions> to = target_of(flags);
    if (!to) return to.error();
    options.to = std::move(*to);
    Result<grpc::TlsContext> tls = grpc::make_tls_context(flags.tls);
    if (!tls) return tls.error();
    options.tls = std::move(*tls);
    if (const Result<void> read = read_user(flags, options); !read) return read.error();
    for (const std::string& member : nonempty_items(flags.assumed_stopped))
        options.assumed_stopped.insert(member);
    if (flags.skipped_urls.empty()) return options;
    Result<std::vector<EtcdUrl>> skipped = parse_etcd_urls("--skip-client-urls", flags.skipped_urls);
    if (!skipped) return skipped.error();
    options.skipped_urls = std::move(*skipped);
    return options;
}

}  // namespace

Result<Options> parse_options(const std::vector<std::string>& words) {
    CLI::App app(
        "kvbus-migrate: moves a running etcd to an empty kvbus cluster, with its revisions, leases and "
        "users.",
        "kvbus-migrate");
    Flags flags;
    declare_flags(app, flags);
    try {
        app.parse(std::vector(words.rbegin(), words.rend()));
    } catch (const CLI::CallForHelp&) {
        return Options{.text_to_print = app.help()};
    } catch (const CLI::CallForVersion& version) {
        return Options{.text_to_print = version.what() + std::string("\n")};
    } catch (const CLI::ParseError& error) {
        return invalid_input(error.what());
    }
    return options_of(flags);
}

}  // namespace kvbus::migration
