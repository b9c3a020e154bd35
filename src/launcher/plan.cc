#include "launcher/plan.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "config/go_duration.h"
#include "config/setting_values.h"
#include "launcher/peers/peer_plan.h"
#include "wire/limits.h"

namespace kvbus::launcher {
namespace {

constexpr std::string_view default_client_url = "http://localhost:2379";
constexpr Duration default_jwt_lifetime = std::chrono::minutes{5};
constexpr std::int64_t node_quota_min = 2 << 20;
constexpr std::int64_t etcd_heartbeat_ms = 100, etcd_election_ms = 1000;  // These are etcd's defaults.

using Urls = std::vector<EtcdUrl>;

std::string milliseconds_text(Duration time) {
    return std::to_string(std::max<std::int64_t>(1, to_milliseconds(time))) + "ms";
}

class Planner {
  public:
    Planner(const EtcdSettings& settings, const DirectoryState& directory_state)
        : settings_(settings), directory_(directory_state) {}

    Result<Plan> make() && {
        for (const auto step :
             {&Planner::add_clients, &Planner::add_client_tls, &Planner::add_peers, &Planner::add_tokens,
              &Planner::add_timing, &Planner::add_limits, &Planner::add_quota, &Planner::add_compaction,
              &Planner::add_logging, &Planner::add_own_settings})
            if (const Result<void> added = (this->*step)(); !added) return added.error();
        return std::move(plan_);
    }

  private:
    void set(std::string_view flag, const std::string& value) { plan_.set(settings_, flag, value); }
    void warn(std::string_view flag, const std::string& message) {
        plan_.warnings.push_back(settings_.error(flag, message).message);
    }

    Result<void> add_own_settings() {
        for (const auto& [name, setting] : settings_.by_flag)
            if (find_flag(name)->group->is_kvbus_only) set(name, setting.value);
        set("serve-etcd", "true");
        // Kubernetes kills a container 30 s after SIGTERM.
        plan_.export_timeout = *parse_go_duration(settings_.text("export-db-timeout", "20s"));
        if (settings_.is_on("witness")) plan_.export_timeout = {};
        plan_.forces_new_cluster = settings_.is_on("force-new-cluster");
        const std::int64_t bump = number("force-new-cluster-bump-amount");
        if (bump < 0) return settings_.error("force-new-cluster-bump-amount", "must not be negative");
        if (plan_.forces_new_cluster) plan_.revision_bump = static_cast<std::uint64_t>(bump);
        return {};
    }

    [[nodiscard]] std::int64_t number(std::string_view flag, std::int64_t otherwise = 0) const {
        return settings_.has(flag) ? std::stoll(settings_.text(flag)) : otherwise;
    }

    // etcd takes almost any number, so one beyond the limits of kvbus is no reason to refuse the start.
    std::int64_t bounded(std::string_view flag, std::int64_t otherwise, std::int64_t low, std::int64_t high) {
        const std::int64_t wanted = number(flag, otherwise), taken = std::clamp(wanted, low, high);
        if (taken != wanted) warn(flag, "is beyond the limit of kvbus, which uses " + std::to_string(taken));
        return taken;
    }

    Result<void> add_clients() {
        Result<Urls> listen = settings_.urls("listen-client-urls", default_client_url);
        const Result<Urls> by_http = settings_.urls("listen-client-http-urls"),
                           metrics = settings_.urls("listen-metrics-urls");
        Result<Urls> advertised = settings_.urls("advertise-client-urls");
        for (const Result<Urls>* urls :
             {&std::as_const(listen), &by_http, &metrics, &std::as_const(advertised)})
            if (!*urls) return urls->error();
        if (advertised->empty()) *advertised = *listen;
        std::ranges::transform(*advertised, advertised->begin(), reachable);
        listen->insert(listen->end(), by_http->begin(), by_http->end());
        has_client_tls_ = std::ranges::any_of(*listen, &EtcdUrl::has_tls);
        has_metrics_tls_ = std::ranges::any_of(*metrics, &EtcdUrl::has_tls);
        set("listen-client-urls", text_of(*listen));
        if (!metrics->empty()) set("listen-metrics-urls", text_of(*metrics));
        set("advertise-etcd", text_of(*advertised));
        return {};
    }

    Result<void> add_client_tls() {
        const std::string_view asked = settings_.first_given(
            {"client-cert-auth", "trusted-ca-file", "client-crl-file", "client-cert-allowed-hostname"});
        if (!asked.empty() && !has_client_tls_ && !has_metrics_tls_)
            return settings_.error(asked,
                                   "would have no effect, since no client URL begins with https://; change "
                                   "the URLs, or remove it");
        if (!has_client_tls_ && !has_metrics_tls_ &&
            !settings_.first_given({"cert-file", "key-file", "auto-tls"}).empty())
            plan_.warnings.emplace_back(
                "the server certificate is not used, since no client URL begins with https://");
        for (const std::string_view flag : {"cert-file", "key-file", "trusted-ca-file", "client-cert-auth",
                                            "client-crl-file", "client-cert-allowed-hostname", "auto-tls",
                                            "cipher-suites", "tls-min-version", "tls-max-version"})
            if (settings_.has(flag) && (has_client_tls_ || has_metrics_tls_)) set(flag, settings_.text(flag));
        for (const std::string_view flag : {"tls-min-version", "tls-max-version"})
            if (const std::string version = settings_.text(flag, "TLS1.2");
                version != "TLS1.2" && version != "TLS1.3")
                return settings_.error(flag, "must be TLS1.2 or TLS1.3");
        return {};
    }

    Result<void> add_peers() { return plan_peers(settings_, directory_, plan_); }

    Result<void> forbid_passwords(const std::string& reason) {
        plan_.member.flags.token_lifetime.allows_passwords = false;
        warn("auth-token", reason + ", so only client certificates name users, and no password logs in");
        return {};
    }

    // Like JWTs, the built-in tokens are valid at every member. They take over the lifetime.
    Result<void> add_tokens() {
        node::TokenLifetime& lifetime = plan_.member.flags.token_lifetime;
        const std::vector<std::string> options = settings_.items("auth-token");
        if (options.empty() && settings_.has("auth-token")) return forbid_passwords("is empty");
        if (options.empty() || options.front() == "simple") {
            if (number("auth-token-ttl") > 0)
                lifetime.idle = std::chrono::seconds{
                    bounded("auth-token-ttl", 0, 1, lifetime.idle / std::chrono::seconds{1})};
            return {};
        }
        if (options.front() != "jwt") return settings_.error("auth-token", "must begin with simple or jwt");
        const auto has_option = [&](std::string_view prefix) {
            return std::ranges::any_of(options, [&](std::string_view option) {
                return option.starts_with(prefix) && option != prefix;
            });
        };
        if (has_option("pub-key=") && !has_option("priv-key="))
            return forbid_passwords("has no priv-key, and tokens of other issuers are refused");
        lifetime.total = default_jwt_lifetime;
        for (const std::string_view option : options) {
            constexpr std::string_view prefix = "ttl=";
            if (!option.starts_with(prefix)) continue;
            const std::optional<Duration> ttl = parse_go_duration(option.substr(prefix.size()));
            if (!ttl) return settings_.error("auth-token", "its ttl must be a duration such as 10m");
            if (*ttl > Duration{}) lifetime.total = *ttl;
        }
        plan_.warnings.push_back(
            "auth-token: tokens expire after " + kvd::duration_text(lifetime.total) +
            ", but are no JWTs; the keys are not used, and tokens of other issuers are refused");
        return {};
    }

    // Unless the operator sets a timing, a steady leader that falls silent is replaced as under kvd. Where
    // the network is too slow or uneven for that, etcd's election timeout applies (raft/silence.h).
    Result<void> add_timing() {
        const bool is_tuned = settings_.has("heartbeat-interval") || settings_.has("election-timeout");
        if (!is_tuned) plan_.member.flags.leader_timeout = kvd::duration_text(kvd::leader_timeout_default);
        const std::int64_t default_heartbeat =
            is_tuned ? etcd_heartbeat_ms : to_milliseconds(raft::Config{}.heartbeat_interval);
        const std::int64_t heartbeat = bounded("heartbeat-interval", default_heartbeat, 5, 10'000);
        const std::int64_t election = bounded("election-timeout", etcd_election_ms, 50, 100'000);
        if (election < 5 * heartbeat)
            return settings_.error(
                settings_.has("election-timeout") ? "election-timeout" : "heartbeat-interval",
                "the election timeout must be at least five heartbeat intervals");
        set("heartbeat-interval", std::to_string(heartbeat) + "ms");
        set("election-timeout", std::to_string(election) + "ms");
        plan_.peers.timeouts = LinkTimeouts::for_election_timeout(std::chrono::milliseconds{election});
        const Duration progress = *parse_go_duration(settings_.text("watch-progress-notify-interval", "0"));
        if (progress > Duration{}) set("watch-progress-notify-interval", milliseconds_text(progress));
        return {};
    }

    Result<void> add_limits() {
        struct Limit {
            std::string_view flag;
            std::int64_t highest;
        };
        for (const Limit& limit : {Limit{"max-request-bytes", 10 << 20},
                                   {"max-txn-ops", wire::limits::txn_operations_setting_max},
                                   {"max-concurrent-streams", UINT32_MAX},
                                   {"max-learners", wire::limits::members_max}}) {
            if (const std::int64_t value = bounded(limit.flag, 0, 0, limit.highest))
                set(limit.flag, std::to_string(value));
        }
        for (const std::string_view flag : {"strict-reconfig-check", "enable-grpc-gateway"})
            if (settings_.has(flag)) set(flag, settings_.text(flag));
        return {};
    }

    // A quota that is too small for a node, as in tests, is checked by the API.
    Result<void> add_quota() {
        const std::int64_t wanted = number("quota-backend-bytes");
        if (wanted >= node_quota_min) {
            plan_.member.flags.etcd_quota = static_cast<std::uint64_t>(wanted);
        } else if (wanted > 0) {
            set("quota-backend-bytes", std::to_string(wanted));
        }
        return {};
    }

    Result<void> add_compaction() {
        constexpr std::string_view flag = "auto-compaction-retention";
        const std::string mode = settings_.text("auto-compaction-mode", "periodic"),
                          retention = settings_.text(flag, "0");
        if (mode != "periodic" && mode != "revision")
            return settings_.error("auto-compaction-mode", "must be periodic or revision");
        const bool is_number = retention.find_first_not_of("0123456789") == retention.npos;
        if (mode == "revision" && is_number) {
            if (const auto count = leading_number<std::uint64_t>(retention))
                plan_.member.flags.retained_revisions = count->first;
            return {};
        }
        const auto age = parse_go_duration(is_number ? retention + "h" : retention);
        if (!age || *age > std::chrono::hours{87'600})
            return settings_.error(
                flag, "must be a number of hours, or a duration such as 30m, of at most ten years");
        if (mode == "revision") {
            plan_.member.flags.retained_revisions =
                static_cast<std::uint64_t>(*age / std::chrono::nanoseconds{1});
            warn(flag, "as in etcd, revision mode keeps one revision for each nanosecond of this duration");
        } else if (*age > Duration{}) {
            set("history-age", std::to_string(std::chrono::ceil<std::chrono::seconds>(*age).count()) + "s");
        }
        return {};
    }

    Result<void> add_logging() {
        std::string level = settings_.text("log-level", "info");
        std::ranges::transform(level, level.begin(),
                               [](unsigned char letter) { return std::tolower(letter); });
        if (level == "panic" || level == "dpanic" || level == "fatal") level = "error";
        if (!parse_log_level(level))
            return settings_.error("log-level", "must be debug, info, warn, error, panic or fatal");
        const std::string format = settings_.text("log-format", "console");
        if (format != "json" && format != "console")
            return settings_.error("log-format", "must be json or console");
        set("log-level", level);
        set("log-format", format == "json" ? "json" : "text");
        plan_.log_format = format == "json" ? LogFormat::json : LogFormat::text;
        if (settings_.text("logger") == "zap" && settings_.text("log-format") != "console")
            plan_.log_format = format == "json" ? LogFormat::json_and_zap : LogFormat::zap;
        plan_.log_level = *parse_log_level(level);
        return {};
    }

    const EtcdSettings& settings_;
    const DirectoryState& directory_;
    Plan plan_;
    bool has_client_tls_ = false;
    bool has_metrics_tls_ = false;
};

}  // namespace

void Plan::set(const EtcdSettings& settings, std::string_view flag, const std::string& value) {
    kvd::find_flag(flag)->in(member.flags) = value;
    const auto given = settings.by_flag.find(flag);
    const bool is_flag = given == settings.by_flag.end() || given->second.origin.starts_with("--");
    member.origins[std::string(flag)] = is_flag ? flag_origin : given->second.origin;
}

std::string data_dir_of(const EtcdSettings& settings) {
    return settings.text("data-dir", settings.text("name", default_name) + ".etcd");
}

Result<Plan> make_plan(const EtcdSettings& settings, const DirectoryState& directory_state) {
    return Planner(settings, directory_state).make();
}

}  // namespace kvbus::launcher
