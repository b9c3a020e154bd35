#include "launcher/plan.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "config/go_duration.h"
#include "config/setting_values.h"
#include "launcher/peers/peer_plan.h"
#include "wire/limits.h"

namespace kvbus::launcher {
namespace {

constexpr Duration default_jwt_lifetime = std::chrono::minutes{5};
constexpr std::int64_t node_quota_min = 2 << 20;
constexpr std::int64_t etcd_heartbeat_ms = 100;  // The default of etcd.

using Urls = std::vector<EtcdUrl>;

setting::Time in_milliseconds(std::int64_t count) {
    return {std::chrono::milliseconds{count}, std::to_string(count) + "ms"};
}

setting::Urls distinct(const Urls& urls) {
    Urls kept;
    for (const EtcdUrl& url : urls)
        if (std::ranges::count(kept, url) == 0) kept.push_back(url);
    return {kept, text_of(urls)};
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
    template <class T>
    void set(T& field, const std::type_identity_t<T>& value) {
        plan_.set(settings_, field, value);
    }
    // For a setting whose text the member reads as etcd does.
    void pass_on(std::string_view flag) {
        const auto take = [&](auto& field) { set(field, settings_.text(flag)); };
        if (settings_.has(flag)) kvd::find_flag(flag)->visit(take, flags_);
    }
    void warn(std::string_view flag, const std::string& message) {
        plan_.warnings.push_back(settings_.error(flag, message).message);
    }

    Result<void> add_own_settings() {
        for (const auto& [name, setting] : settings_.by_flag)
            if (find_flag(name)->group->is_kvbus_only) pass_on(name);
        set(flags_.serve_etcd, {true, "true"});
        plan_.export_timeout = Duration{settings_.number("export-db-timeout")};
        if (plan_.export_timeout < Duration{})
            return settings_.error("export-db-timeout", "must not be negative");
        plan_.forces_new_cluster = settings_.is_on("force-new-cluster");
        const std::int64_t bump = settings_.number("force-new-cluster-bump-amount");
        if (bump < 0) return settings_.error("force-new-cluster-bump-amount", "must not be negative");
        if (plan_.forces_new_cluster) plan_.revision_bump = static_cast<std::uint64_t>(bump);
        return {};
    }

    // etcd takes almost any number, so one beyond the limits of kvbus is no reason to refuse the start.
    std::int64_t bounded(std::string_view flag, std::int64_t otherwise, std::int64_t low, std::int64_t high) {
        const std::int64_t wanted = settings_.number(flag, otherwise), taken = std::clamp(wanted, low, high);
        if (taken != wanted) warn(flag, "is beyond the limit of kvbus, which uses " + std::to_string(taken));
        return taken;
    }

    Result<void> add_clients() {
        Result<Urls> listen = settings_.urls("listen-client-urls");
        const Result<Urls> by_http = settings_.urls("listen-client-http-urls"),
                           metrics = settings_.urls("listen-metrics-urls");
        Result<Urls> advertised = settings_.urls("advertise-client-urls");
        for (const Result<Urls>* urls :
             {&std::as_const(listen), &by_http, &metrics, &std::as_const(advertised)})
            if (!*urls) return urls->error();
        if (advertised->empty()) *advertised = *listen;
        std::ranges::transform(*advertised, advertised->begin(), reachable);
        listen->insert(listen->end(), by_http->begin(), by_http->end());
        set(flags_.api.listen_client_urls, distinct(*listen));
        if (!metrics->empty()) set(flags_.api.listen_metrics_urls, distinct(*metrics));
        set(flags_.advertise_etcd, distinct(*advertised));
        if (text_of(*flags_.advertise_etcd).size() <= wire::limits::etcd_urls_bytes_max) return {};
        return settings_.error("advertise-client-urls", "take more than 1 KiB; name fewer");
    }

    Result<void> add_client_tls() {
        const bool has_tls = std::ranges::any_of(*flags_.api.listen_client_urls, &EtcdUrl::has_tls) ||
                             std::ranges::any_of(*flags_.api.listen_metrics_urls, &EtcdUrl::has_tls);
        const std::string_view asked = settings_.first_given(
            {"client-cert-auth", "trusted-ca-file", "client-crl-file", "client-cert-allowed-hostname"});
        if (!asked.empty() && !has_tls)
            return settings_.error(asked,
                                   "would have no effect, since no client URL begins with https://; change "
                                   "the URLs, or remove it");
        if (!has_tls && !settings_.first_given({"cert-file", "key-file", "auto-tls"}).empty())
            plan_.warnings.emplace_back(
                "the server certificate is not used, since no client URL begins with https://");
        for (const std::string_view flag : {"cert-file", "key-file", "trusted-ca-file", "client-cert-auth",
                                            "client-crl-file", "client-cert-allowed-hostname", "auto-tls",
                                            "cipher-suites", "tls-min-version", "tls-max-version"})
            if (has_tls) pass_on(flag);
        for (const std::string_view flag : {"tls-min-version", "tls-max-version"})
            if (!parse_tls_version(settings_.text(flag, "TLS1.2")))
                return settings_.error(flag, "must be TLS1.2 or TLS1.3");
        return {};
    }

    Result<void> add_peers() { return plan_peers(settings_, directory_, plan_); }

    Result<void> forbid_passwords(const std::string& reason) {
        flags_.token_lifetime.allows_passwords = false;
        warn("auth-token", reason + ", so only client certificates name users, and no password logs in");
        return {};
    }

    // Like JWTs, the built-in tokens are valid at every member. They take over the lifetime.
    Result<void> add_tokens() {
        node::TokenLifetime& lifetime = flags_.token_lifetime;
        const std::vector<std::string> options = settings_.items("auth-token");
        if (options.empty() && settings_.has("auth-token")) return forbid_passwords("is empty");
        if (options.empty() || options.front() == "simple") {
            if (settings_.number("auth-token-ttl") > 0)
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
        if (!is_tuned) flags_.leader_timeout = in_milliseconds(to_milliseconds(kvd::leader_timeout_default));
        const std::int64_t default_heartbeat =
            is_tuned ? etcd_heartbeat_ms : to_milliseconds(raft::Config{}.heartbeat_interval);
        const std::int64_t heartbeat = bounded("heartbeat-interval", default_heartbeat, 5, 10'000);
        const std::int64_t election =
            bounded("election-timeout", settings_.number("election-timeout"), 50, 100'000);
        if (election < 5 * heartbeat)
            return settings_.error(
                settings_.has("election-timeout") ? "election-timeout" : "heartbeat-interval",
                "the election timeout must be at least five heartbeat intervals");
        set(flags_.heartbeat_interval, in_milliseconds(heartbeat));
        set(flags_.election_timeout, in_milliseconds(election));
        plan_.peers.timeouts = LinkTimeouts::for_election_timeout(std::chrono::milliseconds{election});
        if (const Duration progress{settings_.number("watch-progress-notify-interval")};
            progress > Duration{})
            set(flags_.api.watch_progress_notify_interval,
                in_milliseconds(std::max<std::int64_t>(1, to_milliseconds(progress))));
        return {};
    }

    Result<void> add_limits() {
        const auto limit = [&](std::string_view flag, auto& field, std::int64_t highest) {
            if (const std::uint64_t value = bounded(flag, 0, 0, highest))
                set(field, {value, std::to_string(value)});
        };
        limit("max-request-bytes", flags_.max_request_bytes, wire::limits::request_bytes_max);
        limit("max-txn-ops", flags_.max_txn_ops, wire::limits::txn_operations_setting_max);
        limit("max-concurrent-streams", flags_.api.max_concurrent_streams, UINT32_MAX);
        limit("max-learners", flags_.api.max_learners, wire::limits::members_max);
        pass_on("strict-reconfig-check");
        pass_on("enable-grpc-gateway");
        return {};
    }

    // A quota that is too small for a node, as in tests, is checked by the API.
    Result<void> add_quota() {
        const std::int64_t wanted = settings_.number("quota-backend-bytes");
        if (wanted >= node_quota_min) {
            flags_.etcd_quota = static_cast<std::uint64_t>(wanted);
        } else if (wanted > 0) {
            set(flags_.api.quota_backend_bytes, {static_cast<std::uint64_t>(wanted), std::to_string(wanted)});
        }
        return {};
    }

    Result<void> add_compaction() {
        constexpr std::string_view flag = "auto-compaction-retention";
        const std::string mode = settings_.text("auto-compaction-mode"), retention = settings_.text(flag);
        if (mode != "periodic" && mode != "revision")
            return settings_.error("auto-compaction-mode", "must be periodic or revision");
        const bool is_number = retention.find_first_not_of("0123456789") == retention.npos;
        if (mode == "revision" && is_number) {
            if (const auto count = leading_number<std::uint64_t>(retention))
                flags_.retained_revisions = count->first;
            return {};
        }
        const auto age = parse_any_go_duration(is_number ? retention + "h" : retention);
        if (!age || *age < Duration{})
            return settings_.error(flag, "must be a number of hours, or a duration such as 30m");
        if (mode == "revision") {
            flags_.retained_revisions = static_cast<std::uint64_t>(*age / std::chrono::nanoseconds{1});
            warn(flag, "as in etcd, revision mode keeps one revision for each nanosecond of this duration");
        } else if (*age > Duration{}) {
            const auto seconds = std::chrono::ceil<std::chrono::seconds>(*age);
            set(flags_.history_age, {seconds, std::to_string(seconds.count()) + "s"});
        }
        return {};
    }

    Result<void> add_logging() {
        std::string level = lower_case(settings_.text("log-level"));
        if (level == "panic" || level == "dpanic" || level == "fatal") level = "error";
        set(flags_.log_level, level);
        if (flags_.log_level.is_malformed())
            return settings_.error("log-level", "must be debug, info, warn, error, panic or fatal");
        const std::string format = settings_.text("log-format");
        if (format != "json" && format != "console")
            return settings_.error("log-format", "must be json or console");
        const bool is_zap =
            settings_.text("logger") == "zap" && (format == "json" || !settings_.has("log-format"));
        using enum LogFormat;
        set(flags_.log_format, format == "json" ? setting::Format{is_zap ? json_and_zap : json, "json"}
                                                : setting::Format{is_zap ? zap : text, "text"});
        return {};
    }

    const EtcdSettings& settings_;
    const DirectoryState& directory_;
    Plan plan_;
    kvd::Flags& flags_ = plan_.member.flags;
};

}  // namespace

void Plan::note_origin(const EtcdSettings& settings, const void* field) {
    const auto flag = std::ranges::find_if(kvd::setting_table(), [&](const kvd::SettingRow& each) {
        return each.visit([&](const auto& value) { return &value == field; }, member.flags);
    });
    KV_CHECK(flag != kvd::setting_table().end());
    const auto given = settings.by_flag.find(flag->name);
    const bool is_flag = given == settings.by_flag.end() || given->second.origin.starts_with("--");
    member.origins[flag->name] = is_flag ? flag_origin : given->second.origin;
}

std::string data_dir_of(const EtcdSettings& settings) {
    return settings.text("data-dir", settings.text("name") + ".etcd");
}

Result<Plan> make_plan(const EtcdSettings& settings, const DirectoryState& directory_state) {
    return Planner(settings, directory_state).make();
}

}  // namespace kvbus::launcher
