#include "etcd/options.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "base/invalid_input.h"
#include "base/log.h"
#include "config/credential.h"
#include "config/setting_values.h"
#include "process/cgroups.h"
#include "process/open_files.h"

namespace kvbus::etcd {
namespace {

using namespace std::chrono_literals;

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

constexpr bool flag_only = true;

constexpr Setting settings[] = {
    {"config", std::nullopt, "FILE",
     "kvd's TOML file, whose section [etcd] takes the flags of all other groups", flag_only},
    {.name = "listen-client-urls",
     .field = &Flags::listen_client_urls,
     .value = "URL,…",
     .help = "Where etcd's clients connect",
     .default_value = "http://127.0.0.1:2379"},
    {.name = "advertise-client-urls",
     .field = &Flags::advertise_client_urls,
     .value = "URL,…",
     .help = "URLs for the member list; with kvd, set them in the file, so that it can publish them",
     .derived_default = "listen-client-urls"},
    {.name = "listen-metrics-urls",
     .field = &Flags::listen_metrics_urls,
     .value = "URL,…",
     .help = "Further URLs that serve only /metrics and the health checks"},
    {.name = "enable-grpc-gateway",
     .field = &Flags::enable_grpc_gateway,
     .value = "",
     .help = "Serve the API by JSON too",
     .default_value = "true"},
    {"cert-file", &Flags::cert_file, "FILE",
     "The certificate for https, in PEM; TLS files are reloaded when they change"},
    {"key-file", &Flags::key_file, "FILE", "The certificate's private key"},
    {"auto-tls", &Flags::auto_tls, "",
     "Without cert-file: sign a certificate at each start, which clients cannot verify"},
    {"trusted-ca-file", &Flags::trusted_ca_file, "FILE",
     "Require client certificates from these CAs (mutual TLS)"},
    {"client-cert-auth", &Flags::client_cert_auth, "", "Use a client certificate's common name as the user"},
    {"client-cert-allowed-hostname", &Flags::client_cert_allowed_hostname, "NAME,…",
     "Accept only client certificates that are valid for one of these hosts"},
    {"client-crl-file", &Flags::client_crl_file, "FILE", "Certificate revocation lists"},
    {.name = "cipher-suites",
     .field = &Flags::cipher_suites,
     .value = "NAME,…",
     .help = "Cipher suites for TLS 1.2",
     .derived_default = "OpenSSL's"},
    {.name = "tls-min-version",
     .field = &Flags::tls_min_version,
     .value = "VERSION",
     .help = "TLS1.2 or TLS1.3",
     .default_value = "TLS1.2"},
    {.name = "tls-max-version",
     .field = &Flags::tls_max_version,
     .value = "VERSION",
     .help = "TLS1.2 or TLS1.3",
     .default_value = "TLS1.3"},
    {.name = "anonymous-discovery",
     .field = &Flags::anonymous_discovery,
     .value = "",
     .help = "With authentication on, show members, status and alarms to clients without a user",
     .default_value = "true"},
    {.name = "watch-progress-notify-interval",
     .field = &Flags::watch_progress_notify_interval,
     .value = "TIME",
     .help = "Interval of progress notifications on idle watches",
     .default_value = "10m"},
    {.name = "max-concurrent-streams",
     .field = &Flags::max_concurrent_streams,
     .value = "N",
     .help = "Concurrent calls on one connection, and by JSON in all; further ones wait",
     .derived_default = "4096, or more in kvbus-etcd; by JSON any"},
    {.name = "max-learners",
     .field = &Flags::max_learners,
     .value = "N",
     .help = "The maximum number of learners",
     .default_value = "1"},
    {.name = "strict-reconfig-check",
     .field = &Flags::strict_reconfig_check,
     .value = "",
     .help = "Refuse a change of members that would lose the quorum",
     .default_value = "true"},
    {.name = "quota-backend-bytes",
     .field = &Flags::quota_backend_bytes,
     .value = "SIZE",
     .help = "Refuse a put with which the state would take more memory",
     .derived_default = "none; see memory-limit"},
    {.name = "max-reply-memory",
     .field = &Flags::max_reply_memory,
     .value = "SIZE",
     .help = "Memory for sorting large ranges that are not in key order",
     .derived_default = "a quarter of what the buffers may take"},
    {.name = "api-threads",
     .field = &Flags::api_threads,
     .value = "N",
     .help = "Threads that serve etcd's clients",
     .derived_default = "three for every four cores, from 1 to 8"},
    {"await-migration", &Flags::await_migration, "",
     "Keep the client ports closed while the cluster is empty, so that etcd can still use them"},
    {"kvbus-endpoints", &Flags::kvbus_endpoints, "URL,…",
     "The member beside this kvetcd, then any others (default: that of the file)"},
    {.name = "gateway-key",
     .field = &Flags::gateway_key,
     .value = "FILE",
     .help = "Key file of a user with the role gateway",
     .derived_default = "the credential kvetcd.key, or that file beside --config"},
    {"root-key", &Flags::root_key, "FILE",
     "Key file of a user with the role root: for certificates that name one, and for changing users while "
     "authentication is off"},
    {"max-request-bytes", &Flags::max_request_bytes, "SIZE",
     "Must equal the members' setting (default: kvd's in the file, or 1572864)", flag_only},
    {"election-timeout", &Flags::election_timeout, "TIME",
     "The members' setting, which the timeouts of calls follow (default: kvd's in the file, or 500ms)",
     flag_only},
    {"log-level", &Flags::log_level, "LEVEL",
     "debug, info, warn or error (default: kvd's in the file, or info)", flag_only},
    {"log-format", &Flags::log_format, "FORMAT", "text or json (default: text)", flag_only},
    {"socket-dir", &Flags::socket_dir, "DIR",
     "Reach the member by the Unix sockets in the directory of its --socket-dir", flag_only},
    {"peer-tls", &Flags::peer_tls, "", "Show peer URLs with https", flag_only},
    {"check-config", std::nullopt, "", "Validate settings and certificates, and exit", flag_only},
    {"version", std::nullopt, "", "Print the version", flag_only},
    {"help", std::nullopt, "", "Print this help", flag_only},
};

Error wrong_value(std::string_view name, const auto& given, const std::string& wanted) {
    return invalid_input(std::string(name) + ": is " + wanted + ", not " + given.text());
}

// Checks what follows from the type of a setting alone.
template <class Value>
Result<void> check_type(std::string_view name, const Value& given) {
    if constexpr (std::is_same_v<Value, setting::Switch>) {
        if (given.is_malformed()) return wrong_value(name, given, "true or false");
    } else if constexpr (std::is_same_v<Value, setting::TlsVersion>) {
        if (given.is_malformed()) return wrong_value(name, given, "TLS1.2 or TLS1.3");
    } else if constexpr (std::is_same_v<Value, setting::Number>) {
        if (!given.is_within(1, UINT32_MAX)) return wrong_value(name, given, "a number from 1 to 4294967295");
    } else if constexpr (std::is_same_v<Value, setting::Urls> || std::is_same_v<Value, setting::Size>) {
        if (given.is_malformed() && (!given.empty() || name.ends_with("client-urls")))
            return invalid_input(std::string(name) + ": " + given.error());
    }
    return {};
}

Result<void> check_values(const Flags& flags) {
    if (!flags.max_request_bytes.is_within(1, wire::limits::request_bytes_max))
        return wrong_value(
            "max-request-bytes", flags.max_request_bytes,
            "a size from 1 to " + std::to_string(wire::limits::request_bytes_max >> 20) + "MiB");
    if (!flags.api_threads.is_within(1, threads_max))
        return wrong_value("api-threads", flags.api_threads, "a number from 1 to 64");
    if (*flags.api_threads > threads_that_fit())
        return invalid_input("api-threads: the limit of " + std::to_string(open_files_max()) +
                             " open files allows at most " + std::to_string(threads_that_fit()) +
                             "; raise that limit");
    if (flags.max_reply_memory.value_or(reply_memory_min) < reply_memory_min)
        return wrong_value("max-reply-memory", flags.max_reply_memory, "at least 16MiB");
    if (!flags.watch_progress_notify_interval.is_within(1ns, Duration::max()))
        return invalid_input("watch-progress-notify-interval: is a time such as 5s or 10m");
    if (!flags.election_timeout.is_within(1ns, 100s))
        return invalid_input("election-timeout: is a time up to 100s, such as 500ms");
    if (flags.log_level.is_malformed())
        return wrong_value("log-level", flags.log_level, "debug, info, warn or error");
    if (flags.log_format.is_malformed()) return wrong_value("log-format", flags.log_format, "text or json");
    for (const Setting& each : settings) {
        if (!each.field) continue;
        const auto check = [&](auto field) { return check_type(each.name, flags.*field); };
        if (Result<void> checked = std::visit(check, *each.field); !checked) return checked;
    }
    return {};
}

// An operator who configures a certificate relies on it, so an unused one is an error.
Result<TlsOptions> tls_from(const Flags& flags, bool is_used) {
    TlsOptions tls{.cert_file = flags.cert_file,
                   .key_file = flags.key_file,
                   .trusted_ca_file = flags.trusted_ca_file,
                   .client_crl_file = flags.client_crl_file,
                   .names_users = *flags.client_cert_auth};
    tls.cipher_suites = *flags.cipher_suites;
    tls.allowed_hosts = *flags.client_cert_allowed_hostname;
    tls.allows_tls_1_2 = flags.tls_min_version.value_or(2) == 2;
    tls.allows_tls_1_3 = flags.tls_max_version.value_or(3) == 3;
    if (!tls.allows_tls_1_2 && !tls.allows_tls_1_3)
        return invalid_input("tls-min-version: is above tls-max-version");
    if (!tls.allows_tls_1_2 && !tls.cipher_suites.empty())
        return invalid_input("cipher-suites: applies to TLS 1.2 only, which tls-min-version excludes");
    const bool has_certificate = !tls.cert_file.empty() || *flags.auto_tls;
    if (tls.cert_file.empty() != tls.key_file.empty())
        return invalid_input("cert-file and key-file go together; name both");
    if (is_used && !has_certificate)
        return invalid_input("listen-client-urls: https needs a cert-file and a key-file");
    if (!is_used && (has_certificate || !tls.trusted_ca_file.empty()))
        return invalid_input(
            "there are settings for TLS, and no URL of listen-client-urls begins with https://");
    if (!is_used && (!tls.cipher_suites.empty() || !tls.allows_tls_1_2 || !tls.allows_tls_1_3))
        log_warn("cipher-suites and TLS versions have no effect without an https:// URL");
    if ((tls.names_users || !tls.client_crl_file.empty()) && tls.trusted_ca_file.empty())
        return invalid_input("client-cert-auth and client-crl-file need a trusted-ca-file");
    if (!tls.allowed_hosts.empty() && tls.trusted_ca_file.empty())
        return invalid_input("client-cert-allowed-hostname: needs a trusted-ca-file");
    return tls;
}

}  // namespace

std::span<const Setting> setting_table() {
    return settings;
}

std::string find_gateway_key(const std::filesystem::path& config) {
    return find_credential("kvetcd.key", config.empty() ? "" : config.parent_path() / "kvetcd.key");
}

Result<Options> check_options(const Flags& flags) {
    if (const Result<void> checked = check_values(flags); !checked) return checked.error();
    Options options{.listen = flags.listen_client_urls.value_or({*etcd_url_of(default_etcd_url)}),
                    .advertised = *flags.advertise_client_urls,
                    .listen_metrics = *flags.listen_metrics_urls,
                    .has_anonymous_discovery = flags.anonymous_discovery.value_or(true),
                    .serves_json = flags.enable_grpc_gateway.value_or(true),
                    .is_reconfiguration_strict = flags.strict_reconfig_check.value_or(true),
                    .awaits_migration = *flags.await_migration,
                    .has_peer_tls = *flags.peer_tls,
                    .endpoints = *flags.kvbus_endpoints,
                    .root_endpoints = *flags.kvbus_endpoints,
                    .gateway_key = flags.gateway_key,
                    .root_key = flags.root_key,
                    .threads = static_cast<std::uint32_t>(flags.api_threads.value_or(default_threads())),
                    .progress_interval = flags.watch_progress_notify_interval.value_or(10min),
                    .election_timeout = flags.election_timeout.value_or(500ms),
                    .learners_max = static_cast<std::uint32_t>(flags.max_learners.value_or(1)),
                    .request_bytes_max = flags.max_request_bytes.value_or(wire::limits::usual_request_bytes),
                    .quota_bytes = *flags.quota_backend_bytes,
                    .reply_memory_max = *flags.max_reply_memory,
                    .log_level = flags.log_level.value_or(LogLevel::info),
                    .log_format = flags.log_format.value_or(LogFormat::text)};
    if (!flags.max_concurrent_streams.empty()) options.streams_max = *flags.max_concurrent_streams;
    if (const wire::SocketDirectory sockets{flags.socket_dir}; !sockets.path.empty()) {
        options.form = MemberForm::socket_dir;
        options.endpoints = {sockets.url_of(wire::gateway_socket)};
        options.root_endpoints = {sockets.url_of(wire::root_socket)};
        options.gateway_key = options.root_key = "";
    }
    if (options.endpoints.empty())
        return invalid_input("kvbus-endpoints: is empty; name a member, or remove it");
    auto tls = tls_from(flags, options.has_tls());
    if (!tls) return tls.error();
    options.tls = std::move(*tls);
    for (const std::string& endpoint : options.endpoints)
        if (!follows_etcd(options.form) && !wire::tcp_url_of(endpoint))
            return invalid_input("kvbus-endpoints: \"" + endpoint +
                                 "\" is no URL such as tcp://127.0.0.1:4370");
    if (!options.root_key.empty() && options.gateway_key.empty())
        return invalid_input("root-key: needs a gateway-key beside it");
    return options;
}

bool Options::has_tls() const {
    return std::ranges::any_of(listen, &EtcdUrl::has_tls) ||
           std::ranges::any_of(listen_metrics, &EtcdUrl::has_tls);
}

}  // namespace kvbus::etcd
