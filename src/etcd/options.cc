#include "etcd/options.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "base/log.h"
#include "config/credential.h"
#include "config/setting_values.h"
#include "process/cgroups.h"
#include "process/open_files.h"

namespace kvbus::etcd {
namespace {

constexpr std::uint64_t reply_memory_min = 16 << 20;  // The largest record fits, also as JSON.
constexpr std::uint32_t threads_max = 64;
// The node's loop is the limit beyond this number, and each thread has its own watches at the node.
constexpr std::uint32_t default_threads_max = 8;

// A thread takes some descriptors itself, and must leave most of them to clients.
std::uint32_t threads_that_fit() {
    constexpr std::uint64_t descriptors_per_thread = 64;
    return static_cast<std::uint32_t>(
        std::clamp<std::uint64_t>(open_files_max() / descriptors_per_thread, 1, threads_max));
}

// A quarter of the cores is left to the node.
std::uint32_t default_threads() {
    return std::clamp(machine_cores() * 3 / 4, 1U, std::min(default_threads_max, threads_that_fit()));
}

constexpr Setting settings[] = {
    {"config", "FILE", "kvd's TOML file, whose section [etcd] takes the flags of all other groups", true},
    {"listen-client-urls", "URL,…", "Where etcd's clients connect (default: http://127.0.0.1:2379)"},
    {"advertise-client-urls", "URL,…",
     "URLs for the member list; set them in the file, so that kvd can publish them"},
    {"listen-metrics-urls", "URL,…",
     "Further URLs that serve only /metrics and the health checks (default: none)"},
    {"enable-grpc-gateway", "", "Serve the API by JSON too (default: true)"},
    {"cert-file", "FILE", "The certificate for https, in PEM; TLS files are reloaded when they change"},
    {"key-file", "FILE", "The certificate's private key"},
    {"auto-tls", "", "Without cert-file: sign a certificate at each start, which clients cannot verify"},
    {"trusted-ca-file", "FILE", "Require client certificates from these CAs (mutual TLS)"},
    {"client-cert-auth", "", "Use a client certificate's common name as the user"},
    {"client-cert-allowed-hostname", "NAME,…",
     "Accept only client certificates that are valid for one of these hosts"},
    {"client-crl-file", "FILE", "Certificate revocation lists"},
    {"cipher-suites", "NAME,…", "Cipher suites for TLS 1.2 (default: OpenSSL's)"},
    {"tls-min-version", "VERSION", "TLS1.2 or TLS1.3 (default: TLS1.2)"},
    {"tls-max-version", "VERSION", "TLS1.2 or TLS1.3 (default: TLS1.3)"},
    {"anonymous-discovery", "",
     "With authentication on, show members, status and alarms to clients without a user (default: true)"},
    {"watch-progress-notify-interval", "TIME",
     "Interval of progress notifications on idle watches (default: 10m)"},
    {"max-concurrent-streams", "N",
     "Concurrent calls on one connection (default: 4096), and by JSON in all (default: any); further ones "
     "wait"},
    {"max-learners", "N", "The maximum number of learners (default: 1)"},
    {"strict-reconfig-check", "", "Refuse a change of members that would lose the quorum (default: true)"},
    {"quota-backend-bytes", "SIZE",
     "Refuse a put with which the state would take more memory (default: none; see kvd's memory-limit)"},
    {"max-reply-memory", "SIZE",
     "Memory for sorting large ranges that are not in key order (default: a quarter of what the buffers may "
     "take)"},
    {"api-threads", "N",
     "Threads that serve etcd's clients (default: three for every four cores, from 1 to 8)"},
    {"await-migration", "",
     "Keep the client ports closed while the cluster is empty, so that etcd can still use them"},
    {"kvbus-endpoints", "URL,…", "The node beside this kvetcd, then any others (default: that of the file)"},
    {"gateway-key", "FILE",
     "Key file of a user with the role gateway (default: the credential kvetcd.key, or that file beside "
     "--config)"},
    {"root-key", "FILE",
     "Key file of a user with the role root: for certificates that name one, and for changing users while "
     "authentication is off"},
    {"max-request-bytes", "SIZE", "Must equal the nodes' setting (default: kvd's in the file, or 1572864)",
     true},
    {"election-timeout", "TIME",
     "The nodes' setting, which the timeouts of calls follow (default: kvd's in the file, or 500ms)", true},
    {"log-level", "LEVEL", "debug, info, warn or error (default: kvd's in the file, or info)", true},
    {"log-format", "FORMAT", "text or json (default: text)", true},
    {"socket-dir", "DIR", "Reach the node by the Unix sockets in the directory of its --socket-dir", true},
    {"peer-tls", "", "Show peer URLs with https", true},
    {"check-config", "", "Validate settings and certificates, and exit", true},
    {"version", "", "Print the version", true},
    {"help", "", "Print this help", true},
};

Error invalid_setting(const std::string& message) {
    return {Code::invalid_argument, message};
}

std::vector<std::string> items_of(const std::string& list) {
    const std::vector<std::string_view> items = list_items(list);
    return {items.begin(), items.end()};
}

// An operator who configures a certificate relies on it, so an unused one is an error.
Result<TlsOptions> tls_from(Flags& flags, bool is_used) {
    for (const char* name : {"tls-min-version", "tls-max-version"})
        if (flags[name] != "TLS1.2" && flags[name] != "TLS1.3")
            return invalid_setting(name + (": is TLS1.2 or TLS1.3, not " + flags[name]));
    if (flags["tls-min-version"] > flags["tls-max-version"])
        return invalid_setting("tls-min-version: is above tls-max-version");
    TlsOptions tls{.cert_file = flags["cert-file"],
                   .key_file = flags["key-file"],
                   .trusted_ca_file = flags["trusted-ca-file"],
                   .client_crl_file = flags["client-crl-file"],
                   .names_users = flags["client-cert-auth"] == "true"};
    if (!flags["cipher-suites"].empty()) tls.cipher_suites = items_of(flags["cipher-suites"]);
    if (const std::string& hosts = flags["client-cert-allowed-hostname"]; !hosts.empty())
        tls.allowed_hosts = items_of(hosts);
    tls.allows_tls_1_2 = flags["tls-min-version"] == "TLS1.2";
    tls.allows_tls_1_3 = flags["tls-max-version"] == "TLS1.3";
    if (!tls.allows_tls_1_2 && !tls.cipher_suites.empty())
        return invalid_setting("cipher-suites: applies to TLS 1.2 only, which tls-min-version excludes");
    const bool has_certificate = !tls.cert_file.empty() || flags["auto-tls"] == "true";
    if (tls.cert_file.empty() != tls.key_file.empty())
        return invalid_setting("cert-file and key-file go together; name both");
    if (is_used && !has_certificate)
        return invalid_setting("listen-client-urls: https needs a cert-file and a key-file");
    if (!is_used && (has_certificate || !tls.trusted_ca_file.empty()))
        return invalid_setting(
            "there are settings for TLS, and no URL of listen-client-urls begins with https://");
    if (!is_used && (!tls.cipher_suites.empty() || !tls.allows_tls_1_2 || !tls.allows_tls_1_3))
        log_warn("cipher-suites and TLS versions have no effect without an https:// URL");
    if ((tls.names_users || !tls.client_crl_file.empty()) && tls.trusted_ca_file.empty())
        return invalid_setting("client-cert-auth and client-crl-file need a trusted-ca-file");
    if (!tls.allowed_hosts.empty() && tls.trusted_ca_file.empty())
        return invalid_setting("client-cert-allowed-hostname: needs a trusted-ca-file");
    return tls;
}

Result<std::uint32_t> count_in(Flags& flags, const std::string& name) {
    const auto count = leading_number<std::uint32_t>(flags[name]);
    if (count && count->first > 0 && count->second.empty()) return count->first;
    return invalid_setting(name + ": is a number from 1 to 4294967295, not " + flags[name]);
}

Result<void> read_bounds(Flags& flags, Options& options) {
    const Result<std::uint32_t> learners = count_in(flags, "max-learners");
    if (!learners) return learners.error();
    options.learners_max = *learners;
    if (flags.contains("max-concurrent-streams")) {
        const Result<std::uint32_t> streams = count_in(flags, "max-concurrent-streams");
        if (!streams) return streams.error();
        options.streams_max = *streams;
    }
    if (const std::string& text = flags["max-request-bytes"]; !text.empty()) {
        const Result<std::size_t> bytes = parse_request_bytes(text);
        if (!bytes)
            return invalid_setting("max-request-bytes: is " + bytes.error().message + ", not " + text);
        options.request_bytes_max = *bytes;
    }
    if (const std::string& text = flags["quota-backend-bytes"]; !text.empty()) {
        const Result<std::uint64_t> bytes = parse_bytes(text);
        if (!bytes) return invalid_setting("quota-backend-bytes: " + bytes.error().message);
        options.quota_bytes = *bytes;
    }
    const Result<std::uint32_t> threads = count_in(flags, "api-threads");
    if (!threads || *threads > threads_max)
        return invalid_setting("api-threads: is a number from 1 to 64, not " + flags["api-threads"]);
    if (*threads > threads_that_fit())
        return invalid_setting("api-threads: the limit of " + std::to_string(open_files_max()) +
                               " open files allows at most " + std::to_string(threads_that_fit()) +
                               "; raise that limit");
    options.threads = *threads;
    if (const std::string& text = flags["max-reply-memory"]; !text.empty()) {
        const Result<std::uint64_t> bytes = parse_bytes(text);
        if (!bytes) return invalid_setting("max-reply-memory: " + bytes.error().message);
        if (*bytes < reply_memory_min)
            return invalid_setting("max-reply-memory: is at least 16MiB, not " + text);
        options.reply_memory_max = *bytes;
    }
    return {};
}

Result<void> read_member_settings(Flags& flags, Options& options) {
    options.serves_json = flags["enable-grpc-gateway"] == "true";
    options.is_reconfiguration_strict = flags["strict-reconfig-check"] == "true";
    options.awaits_migration = flags["await-migration"] == "true";
    options.has_peer_tls = flags["peer-tls"] == "true";
    if (!flags["listen-metrics-urls"].empty()) {
        auto urls = parse_server_urls("listen-metrics-urls", flags["listen-metrics-urls"]);
        if (!urls) return urls.error();
        options.listen_metrics = std::move(*urls);
    }
    options.root_endpoints = options.endpoints;
    if (flags["socket-dir"].empty()) return {};
    const wire::SocketDirectory sockets{flags["socket-dir"]};
    options.form = MemberForm::socket_dir;
    options.endpoints = {sockets.url_of(wire::gateway_socket)};
    options.root_endpoints = {sockets.url_of(wire::root_socket)};
    options.gateway_key = options.root_key = "";
    return {};
}

}  // namespace

std::span<const Setting> setting_table() {
    return settings;
}

std::string find_gateway_key(const std::filesystem::path& config) {
    return find_credential("kvetcd.key", config.empty() ? "" : config.parent_path() / "kvetcd.key");
}

Result<Options> check_options(Flags flags) {
    flags.insert({{"listen-client-urls", std::string(default_etcd_url)},
                  {"watch-progress-notify-interval", "10m"},
                  {"api-threads", std::to_string(default_threads())},
                  {"election-timeout", "500ms"},
                  {"log-level", "info"},
                  {"log-format", "text"},
                  {"max-learners", "1"},
                  {"enable-grpc-gateway", "true"},
                  {"strict-reconfig-check", "true"},
                  {"peer-tls", "false"},
                  {"await-migration", "false"},
                  {"auto-tls", "false"},
                  {"anonymous-discovery", "true"},
                  {"tls-min-version", "TLS1.2"},
                  {"tls-max-version", "TLS1.3"},
                  {"client-cert-auth", "false"}});
    for (const char* name : {"auto-tls", "client-cert-auth", "anonymous-discovery", "enable-grpc-gateway",
                             "strict-reconfig-check", "peer-tls", "await-migration"})
        if (flags[name] != "true" && flags[name] != "false")
            return invalid_setting(name + (": is true or false, not " + flags[name]));
    auto listen = parse_server_urls("listen-client-urls", flags["listen-client-urls"]);
    if (!listen) return listen.error();
    Options options{.listen = std::move(*listen),
                    .endpoints = items_of(flags["kvbus-endpoints"]),
                    .gateway_key = flags["gateway-key"],
                    .root_key = flags["root-key"]};
    options.has_anonymous_discovery = flags["anonymous-discovery"] == "true";
    if (flags.contains("advertise-client-urls")) {
        auto advertised = parse_server_urls("advertise-client-urls", flags["advertise-client-urls"]);
        if (!advertised) return advertised.error();
        options.advertised = std::move(*advertised);
    }
    if (const Result<void> read = read_member_settings(flags, options); !read) return read.error();
    auto tls = tls_from(flags, options.has_tls());
    if (!tls) return tls.error();
    options.tls = std::move(*tls);
    for (const std::string& endpoint : options.endpoints)
        if (!follows_etcd(options.form) && !wire::tcp_url_of(endpoint))
            return invalid_setting("kvbus-endpoints: \"" + endpoint +
                                   "\" is no URL such as tcp://127.0.0.1:4370");
    if (!options.tls.trusted_ca_file.empty() && std::ranges::none_of(options.listen, &EtcdUrl::has_tls))
        return invalid_setting(
            "trusted-ca-file: checks no client, since no URL of listen-client-urls begins with https://");
    if (!options.root_key.empty() && options.gateway_key.empty())
        return invalid_setting("root-key: needs a gateway-key beside it");
    const Result<Duration> interval = parse_duration(flags["watch-progress-notify-interval"]);
    if (!interval || *interval <= Duration{})
        return invalid_setting("watch-progress-notify-interval: is a time such as 5s or 10m");
    options.progress_interval = *interval;
    const Result<Duration> election_timeout = parse_duration(flags["election-timeout"]);
    if (!election_timeout || *election_timeout <= Duration{} || *election_timeout > std::chrono::seconds{100})
        return invalid_setting("election-timeout: is a time up to 100s, such as 500ms");
    options.election_timeout = *election_timeout;
    if (const Result<void> read = read_bounds(flags, options); !read) return read.error();
    const auto level = parse_log_level(flags["log-level"]);
    if (!level) return invalid_setting("log-level: is debug, info, warn or error, not " + flags["log-level"]);
    options.log_level = *level;
    if (flags["log-format"] != "text" && flags["log-format"] != "json")
        return invalid_setting("log-format: is text or json, not " + flags["log-format"]);
    options.log_format = flags["log-format"] == "json" ? LogFormat::json : LogFormat::text;
    return options;
}

bool Options::has_tls() const {
    return std::ranges::any_of(listen, &EtcdUrl::has_tls) ||
           std::ranges::any_of(listen_metrics, &EtcdUrl::has_tls);
}

}  // namespace kvbus::etcd
