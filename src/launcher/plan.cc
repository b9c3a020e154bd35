#include "launcher/plan.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <utility>

#include "config/etcd_urls.h"
#include "config/go_duration.h"
#include "config/setting_values.h"
#include "wire/limits.h"
#include "wire/members.h"

namespace kvbus::launcher {
namespace {

constexpr std::string_view usual_name = "default";
constexpr std::string_view usual_client_url = "http://localhost:2379",
                           usual_peer_url = "http://localhost:2380";
constexpr std::int64_t node_quota_min = 2 << 20;

using Urls = std::vector<EtcdUrl>;

// Connecting to the wildcard address reaches the own machine.
EtcdUrl reachable(EtcdUrl url) {
    if (!wire::is_reachable(url.address)) url.address.host = url.address.ipv6 ? "::1" : "127.0.0.1";
    return url;
}

std::string joined(const Urls& urls) {
    std::string text;
    for (const EtcdUrl& url : urls)
        text.append(text.empty() ? "" : ",").append(text_of(url));
    return text;
}

// A member has one peer address, and all members must choose the same.
EtcdUrl address_among(const Urls& urls) {
    return reachable(std::ranges::min(urls, {}, [](const EtcdUrl& url) { return text_of(url); }));
}

std::vector<std::string> items_in(const std::string& list) {
    if (list.empty()) return {};
    const std::vector<std::string_view> items = list_items(list);
    return {items.begin(), items.end()};
}

std::string milliseconds_text(Duration time) {
    return std::to_string(std::max<std::int64_t>(1, to_milliseconds(time))) + "ms";
}

class Planner {
  public:
    Planner(const EtcdSettings& settings, const Circumstances& circumstances)
        : settings_(settings), circumstances_(circumstances) {}

    Result<Plan> make() && {
        for (const auto step :
             {&Planner::add_clients, &Planner::add_client_tls, &Planner::add_peers, &Planner::add_peer_tls,
              &Planner::add_members, &Planner::add_timing, &Planner::add_limits, &Planner::add_quota,
              &Planner::add_compaction, &Planner::add_logging, &Planner::add_own_settings})
            if (const Result<void> added = (this->*step)(); !added) return added.error();
        return std::move(plan_);
    }

  private:
    void set(std::string_view flag, const std::string& value) {
        kvd::find_flag(flag)->in(plan_.member.flags) = value;
        const auto given = settings_.by_flag.find(flag);
        const bool is_flag = given == settings_.by_flag.end() || given->second.origin.starts_with("--");
        plan_.member.origins[std::string(flag)] = is_flag ? flag_origin : given->second.origin;
    }

    Result<void> add_own_settings() {
        for (const auto& [name, setting] : settings_.by_flag)
            if (find_flag(name)->group->is_of_kvbus) set(name, setting.value);
        set("serve-etcd", "true");
        return {};
    }

    [[nodiscard]] Result<Urls> urls_in(std::string_view flag, const std::string& text) const {
        if (text.empty()) return Urls{};
        if (text.find("unix") != text.npos && text.find("http") == text.npos)
            return settings_.error(flag, "Unix sockets are not supported; use http://127.0.0.1:PORT");
        Result<Urls> urls = parse_etcd_urls("", text);
        if (!urls) return settings_.error(flag, urls.error().message.substr(2));  // behind the empty name
        return urls;
    }
    [[nodiscard]] Result<Urls> urls_of(std::string_view flag, std::string_view otherwise = {}) const {
        return urls_in(flag, settings_.text(flag, otherwise));
    }

    [[nodiscard]] std::int64_t number(std::string_view flag, std::int64_t otherwise = 0) const {
        return settings_.has(flag) ? std::stoll(settings_.text(flag)) : otherwise;
    }
    [[nodiscard]] Result<void> check_range(std::string_view flag, std::int64_t low, std::int64_t high) const {
        if (number(flag, low) >= low && number(flag, low) <= high) return {};
        return settings_.error(flag, "must be from " + std::to_string(low) + " to " + std::to_string(high));
    }

    // The first of these flags that asks for something, or nothing.
    [[nodiscard]] std::string_view first_given(std::initializer_list<std::string_view> flags) const {
        const auto* found = std::ranges::find_if(
            flags, [&](std::string_view flag) { return settings_.text(flag, "false") != "false"; });
        return found == flags.end() ? std::string_view{} : *found;
    }

    Result<void> add_clients() {
        Result<Urls> listen = urls_of("listen-client-urls", usual_client_url);
        const Result<Urls> by_http = urls_of("listen-client-http-urls"),
                           metrics = urls_of("listen-metrics-urls");
        Result<Urls> advertised = urls_of("advertise-client-urls");
        for (const Result<Urls>* urls :
             {&std::as_const(listen), &by_http, &metrics, &std::as_const(advertised)})
            if (!*urls) return urls->error();
        if (advertised->empty()) *advertised = *listen;
        std::ranges::transform(*advertised, advertised->begin(), reachable);
        listen->insert(listen->end(), by_http->begin(), by_http->end());
        has_client_tls_ = std::ranges::any_of(*listen, &EtcdUrl::has_tls);
        has_metrics_tls_ = std::ranges::any_of(*metrics, &EtcdUrl::has_tls);
        set("listen-client-urls", joined(*listen));
        if (!metrics->empty()) set("listen-metrics-urls", joined(*metrics));
        set("advertise-etcd", joined(*advertised));
        return {};
    }

    Result<void> add_client_tls() {
        const std::string_view asked =
            first_given({"client-cert-auth", "trusted-ca-file", "client-crl-file",
                         "client-cert-allowed-hostname", "cert-file", "key-file", "auto-tls"});
        if (!asked.empty() && !has_client_tls_ && !has_metrics_tls_)
            return settings_.error(asked,
                                   "would have no effect, since no client URL begins with https://; change "
                                   "the URLs, or remove it");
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

    // Operators often remove the settings for the first start, and etcd then keeps the member's address.
    Result<void> add_peers() {
        const Result<Urls> listen = urls_of("listen-peer-urls", usual_peer_url);
        if (!listen) return listen.error();
        const std::string_view known =
            circumstances_.former_peer_url.empty() ? usual_peer_url : circumstances_.former_peer_url;
        const Result<Urls> advertised = urls_of("initial-advertise-peer-urls", known);
        if (!advertised) return advertised.error();
        own_url_ = address_among(*advertised);
        if (advertised->size() > 1)
            plan_.warnings.push_back("a member has one peer address; this one's is " + text_of(own_url_));
        for (const EtcdUrl& url : *listen) {
            if (url.has_tls != own_url_.has_tls)
                return settings_.error("listen-peer-urls",
                                       text_of(url) + " and the advertised " + text_of(own_url_) +
                                           " differ in their scheme; use https in all peer URLs, or in none");
            plan_.peers.listen.push_back(url.address);
        }
        plan_.peer_url = text_of(own_url_);
        set("advertise-peer", text_of(own_url_.address));
        if (own_url_.has_tls) plan_.member.flags.api["peer-tls"] = "true";
        const bool is_open = !own_url_.has_tls || !settings_.has("peer-trusted-ca-file");
        if (is_open && !std::ranges::all_of(plan_.peers.listen, wire::is_loopback))
            plan_.warnings.emplace_back(
                "peers need no certificate, so whoever reaches the peer port can pose as a member, "
                "and read or change all data; use https with peer-trusted-ca-file");
        return {};
    }

    Result<void> add_peer_tls() {
        const std::string_view check = first_given(
            {"peer-client-cert-auth", "peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname"});
        const std::string_view asked =
            check.empty() ? first_given({"peer-trusted-ca-file", "peer-cert-file", "peer-key-file",
                                         "peer-client-cert-file", "peer-client-key-file", "peer-auto-tls"})
                          : check;
        if (!own_url_.has_tls && asked.empty()) return {};
        if (!own_url_.has_tls)
            return settings_.error(asked,
                                   "would have no effect, since the peer URLs begin with http://; change "
                                   "them to https, or remove it");
        if (!check.empty() && !settings_.has("peer-trusted-ca-file"))
            return settings_.error(check, "needs peer-trusted-ca-file");
        for (const auto& [one, other] : {std::pair("peer-cert-file", "peer-key-file"),
                                         {"peer-client-cert-file", "peer-client-key-file"}})
            if (settings_.has(one) != settings_.has(other))
                return settings_.error(settings_.has(one) ? one : other,
                                       std::string(one) + " and " + other + " go together; name both");
        if (!settings_.has("peer-cert-file") &&
            (!settings_.is_on("peer-auto-tls") ||
             !first_given({"peer-trusted-ca-file", "peer-client-cert-file"}).empty()))
            return settings_.error("listen-peer-urls",
                                   "https needs peer-cert-file and peer-key-file, or peer-auto-tls alone");
        if (settings_.has("peer-cert-allowed-cn") && settings_.has("peer-cert-allowed-hostname"))
            return settings_.error("peer-cert-allowed-cn", "excludes peer-cert-allowed-hostname; remove one");
        plan_.peers.tls = peer_tls();
        return {};
    }

    [[nodiscard]] PeerTlsOptions peer_tls() const {
        const etcd::TlsOptions incoming{
            .cert_file = settings_.text("peer-cert-file"),
            .key_file = settings_.text("peer-key-file"),
            .trusted_ca_file = settings_.text("peer-trusted-ca-file"),
            .client_crl_file = settings_.text("peer-crl-file"),
            .cipher_suites = items_in(settings_.text("cipher-suites")),
            .allows_tls_1_2 = settings_.text("tls-min-version") != "TLS1.3",
            .allows_tls_1_3 = settings_.text("tls-max-version") != "TLS1.2",
            .allowed_names = items_in(settings_.text("peer-cert-allowed-cn")),
            .allowed_hosts = items_in(settings_.text("peer-cert-allowed-hostname"))};
        etcd::TlsOptions outgoing = incoming;
        outgoing.is_outgoing = true;
        outgoing.cert_file = settings_.text("peer-client-cert-file", incoming.cert_file);
        outgoing.key_file = settings_.text("peer-client-key-file", incoming.key_file);
        return {incoming, outgoing, !settings_.is_on("peer-skip-client-san-verification")};
    }

    // By name.
    [[nodiscard]] Result<std::map<std::string, EtcdUrl>> initial_cluster(const std::string& own_name) const {
        std::map<std::string, Urls> listed;
        for (const std::string& item :
             items_in(settings_.text("initial-cluster", own_name + "=" + plan_.peer_url))) {
            const std::size_t equals = item.find('=');
            if (equals == item.npos || equals + 1 == item.size())
                return settings_.error("initial-cluster", "'" + item + "' is not NAME=URL");
            const Result<Urls> url = urls_in("initial-cluster", item.substr(equals + 1));
            if (!url) return url.error();
            if (url->front().has_tls != own_url_.has_tls)
                return settings_.error("initial-cluster",
                                       "'" + item + "' and this member's " + plan_.peer_url +
                                           " differ in their scheme; use https in all peer URLs, or in none");
            listed[item.substr(0, equals)].push_back(url->front());
        }
        std::map<std::string, EtcdUrl> members;
        for (const auto& [name, urls] : listed)
            members.emplace(name, address_among(urls));
        const auto own = members.find(own_name);
        if (own == members.end() || own->second.address != own_url_.address)
            return settings_.error("initial-cluster", "must list this member as " + own_name + "=" +
                                                          plan_.peer_url +
                                                          ", by its name and initial-advertise-peer-urls");
        return members;
    }

    Result<void> add_members() {
        const std::string given = settings_.text("name", usual_name),
                          asked = settings_.text("initial-cluster-state", "new");
        const std::string state = asked == "migration" ? "new" : asked;
        if (asked == "migration") set("await-migration", "true");
        const std::string name = plan_.name =
            circumstances_.former_name.empty() ? given : circumstances_.former_name;
        if (name != given)
            plan_.warnings.push_back("the data directory is that of member " + name +
                                     ", which keeps its name instead of " + given);
        if (circumstances_.is_restored && state == "existing")
            return settings_.error("initial-cluster-state",
                                   "a restored backup begins a new cluster; set this to new, and list all "
                                   "members in initial-cluster");
        if (!wire::is_member_name(name))
            return settings_.error(
                "name", "'" + name + "' is not 1 to 64 letters, digits, dots, dashes and underscores");
        if (state != "new" && state != "existing")
            return settings_.error("initial-cluster-state", "must be new, existing or migration");
        set("name", name);
        set("initial-cluster-token", settings_.text("initial-cluster-token", "etcd-cluster"));
        if (settings_.is_on("force-new-cluster") && circumstances_.has_started_before) return {};
        const auto members = initial_cluster(name);
        if (!members) return circumstances_.has_started_before ? Result<void>{} : members.error();
        std::string founders, others;
        for (const auto& [member, url] : *members) {
            founders.append(founders.empty() ? "" : ",").append(member + "=" + text_of(url.address));
            if (member != name) others.append(others.empty() ? "" : ",").append(text_of(url.address));
        }
        if (state == "new") set("initial-cluster", founders);
        if (state == "existing" && !others.empty()) set("join", others);
        if (state == "new" || !others.empty() || circumstances_.has_started_before) return {};
        return settings_.error(
            "initial-cluster-state",
            "existing needs the other members in initial-cluster, as 'etcdctl member add' prints it");
    }

    // Unless the operator sets a timing, a steady leader that falls silent is replaced as under kvd. Where
    // the network is too slow or uneven for that, etcd's election timeout applies (raft/silence.h).
    Result<void> add_timing() {
        const bool is_tuned = settings_.has("heartbeat-interval") || settings_.has("election-timeout");
        if (!is_tuned) plan_.member.flags.leader_timeout = kvd::duration_text(kvd::leader_timeout_default);
        const std::int64_t heartbeat =
                               number("heartbeat-interval",
                                      is_tuned ? 100 : to_milliseconds(raft::Config{}.heartbeat_interval)),
                           election = number("election-timeout", 1000);
        if (Result<void> valid = check_range("heartbeat-interval", 5, 10'000); !valid) return valid;
        if (Result<void> valid = check_range("election-timeout", 50, 100'000); !valid) return valid;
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
                                   {"max-txn-ops", wire::limits::txn_parts_max},
                                   {"max-concurrent-streams", UINT32_MAX},
                                   {"max-learners", wire::limits::members_max}}) {
            if (Result<void> valid = check_range(limit.flag, 0, limit.highest); !valid) return valid;
            if (number(limit.flag) != 0) set(limit.flag, settings_.text(limit.flag));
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
        if (mode == "revision") {
            if (!is_number || retention.size() > 12)
                return settings_.error(flag, "in revision mode, must be a number of revisions");
            set("history-revisions", retention);
            return {};
        }
        const auto age = parse_go_duration(is_number ? retention + "h" : retention);
        if (!age || *age > std::chrono::hours{87'600})
            return settings_.error(
                flag, "must be a number of hours, or a duration such as 30m, of at most ten years");
        if (*age > Duration{})
            set("history-age", std::to_string(std::chrono::ceil<std::chrono::seconds>(*age).count()) + "s");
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
        plan_.log_level = *parse_log_level(level);
        return {};
    }

    const EtcdSettings& settings_;
    const Circumstances& circumstances_;
    Plan plan_;
    bool has_client_tls_ = false;
    bool has_metrics_tls_ = false;
    EtcdUrl own_url_;
};

}  // namespace

std::string data_dir_of(const EtcdSettings& settings) {
    return settings.text("data-dir", settings.text("name", usual_name) + ".etcd");
}

Result<Plan> make_plan(const EtcdSettings& settings, const Circumstances& circumstances) {
    return Planner(settings, circumstances).make();
}

}  // namespace kvbus::launcher
