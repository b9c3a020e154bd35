#include "launcher/peers/peer_plan.h"

#include <algorithm>

#include "net/sockets.h"
#include "wire/limits.h"
#include "wire/members.h"

namespace kvbus::launcher {
namespace {

constexpr std::string_view advertise_flag = "initial-advertise-peer-urls";

Result<MemberAddresses> initial_cluster_in(const EtcdSettings& settings) {
    std::map<std::string, std::vector<EtcdUrl>> listed;
    for (const std::string& item : settings.items("initial-cluster")) {
        const std::size_t equals = item.find('=');
        const auto url = equals == item.npos ? std::nullopt : etcd_url_of(item.substr(equals + 1));
        if (!url)
            return settings.error("initial-cluster",
                                  "'" + item + "' is not NAME=URL, as in m1=http://10.0.0.1:2380");
        listed[item.substr(0, equals)].push_back(*url);
    }
    MemberAddresses members;
    for (const auto& [name, urls] : listed)
        members.emplace(name, wire::PeerAddress::of(urls));
    return members;
}

bool is_on_loopback(const EtcdUrl& url) {
    return wire::is_loopback(url.address);
}

class PeerPlanner {
  public:
    PeerPlanner(const EtcdSettings& settings, const DirectoryState& directory_state, Plan& plan)
        : settings_(settings), directory_(directory_state), plan_(plan) {}

    Result<void> run() {
        for (const auto step : {&PeerPlanner::choose_name, &PeerPlanner::choose_addresses,
                                &PeerPlanner::choose_members, &PeerPlanner::add_tls})
            if (Result<void> done = (this->*step)(); !done) return done;
        add_members();
        return add_own_address();
    }

  private:
    [[nodiscard]] bool has_data() const { return directory_.has_started_before || directory_.is_restored; }
    [[nodiscard]] bool is_forced() const { return has_data() && settings_.is_on("force-new-cluster"); }

    // Without flags etcdutl records one member at localhost, which says nothing about the wanted cluster.
    [[nodiscard]] const RestoredCluster* recorded() const {
        const std::optional<RestoredCluster>& cluster = directory_.restored_cluster;
        if (!cluster || (cluster->members.size() == 1 &&
                         text_of(cluster->members.begin()->second.urls) == default_peer_url))
            return nullptr;
        return &*cluster;
    }

    // The ids of founders derive from their names, so only a cluster of one can begin under another name.
    Result<void> choose_name() {
        const std::string known = recorded() != nullptr ? recorded()->own_name : directory_.former_name;
        const std::string given = settings_.text("name", known.empty() ? default_name : known);
        const bool may_rename =
            known.empty() || is_forced() || (recorded() != nullptr && recorded()->members.size() == 1);
        plan_.name = may_rename ? given : known;
        if (plan_.name != given)
            plan_.warnings.push_back("the data directory is that of member " + known +
                                     ", which keeps its name instead of " + given);
        if (wire::is_etcd_member_name(plan_.name)) return {};
        return settings_.error("name", "'" + plan_.name +
                                           "' has over 255 bytes, or a comma, equals sign, double quote, "
                                           "backslash or control character");
    }

    // Operators often remove the settings for the first start, and etcd then keeps the member's address.
    Result<void> choose_addresses() {
        std::string known = directory_.former_peer_url;
        if (recorded() != nullptr) known = text_of(recorded()->members.at(recorded()->own_name).urls);
        if (known.empty() && listed_ && listed_->contains(plan_.name))
            known = text_of(listed_->at(plan_.name).urls);
        const auto listen = settings_.urls("listen-peer-urls");
        const auto advertised = settings_.urls(advertise_flag, known.empty() ? default_peer_url : known);
        if (!listen || !advertised) return (listen ? advertised : listen).error();
        plan_.peers.listen = *listen;
        own_ = wire::PeerAddress::of(*advertised);
        members_ = {{plan_.name, own_}};
        return {};
    }

    Result<void> choose_members() {
        if (state_ != "new" && state_ != "existing" && state_ != "migration")
            return settings_.error("initial-cluster-state", "must be new, existing or migration");
        if (is_forced()) return {};
        if (recorded() != nullptr) return take_recorded_members();
        Result<void> taken = take_listed_members();
        joins_ = state_ == "existing" && members_.size() > 1;
        if (directory_.has_started_before) return {};
        if (!taken) return taken;
        if (const auto flag = settings_.first_given({"discovery", "discovery-srv", "discovery-endpoints"});
            !flag.empty())
            return settings_.error(flag,
                                   "is not supported, and without it each member would begin its own "
                                   "cluster; list the members in initial-cluster instead");
        if (directory_.is_restored) return check_members_of_backup();
        if (state_ != "existing" || joins_) return {};
        return settings_.error(
            "initial-cluster-state",
            "existing needs the other members in initial-cluster, as 'etcdctl member add' prints it");
    }

    Result<void> take_recorded_members() {
        members_ = recorded()->members;
        own_ = members_.extract(recorded()->own_name).mapped();
        members_.emplace(plan_.name, own_);
        token_ = std::to_string(recorded()->id);
        if (listed_ && listed_->size() > members_.size())
            plan_.warnings.emplace_back(
                "the restore has recorded fewer members than initial-cluster lists. Add the others with "
                "'etcdctl member add' and empty directories; restored ones would be another cluster");
        return {};
    }

    Result<void> take_listed_members() {
        if (!listed_) return listed_.error();
        if (!settings_.has("initial-cluster")) return {};
        const auto own = listed_->find(plan_.name);
        if (own == listed_->end() || !resolve_alike(own->second, own_))
            return settings_.error("initial-cluster", "must list this member as " + plan_.name + "=" +
                                                          text_of(own_.urls.front()) +
                                                          ", by its name and initial-advertise-peer-urls");
        own_ = own->second;
        members_ = *listed_;
        return {};
    }

    // The backup names no members, and other members may be starting from the same one.
    Result<void> check_members_of_backup() {
        const std::string remedy =
            "if a restored member already runs, empty this data directory, and join by 'etcdctl member add'. "
            "Otherwise give all members the same initial-cluster and the state new, or start only one, with "
            "force-new-cluster";
        if (joins_)
            return settings_.error("initial-cluster-state",
                                   "a restored backup begins a new cluster; " + remedy);
        const bool may_have_peers = state_ == "existing" ||
                                    !std::ranges::all_of(plan_.peers.listen, is_on_loopback) ||
                                    (!settings_.has(advertise_flag) &&
                                     !resolve_alike(wire::PeerAddress::of(plan_.peers.listen), own_));
        if (!settings_.has("initial-cluster") && may_have_peers && !directory_.is_backup_of_one_member)
            return settings_.error(
                "initial-cluster",
                "is missing, so each restored member would begin a separate cluster; " + remedy);
        if (directory_.restored_cluster && members_.size() > 1)
            plan_.warnings.emplace_back(
                "the restore has named no members, so those of initial-cluster begin the cluster. Restore "
                "the same snapshot on each, or start only this one with force-new-cluster");
        return {};
    }

    // A member at http URLs needs the files while its cluster moves to https.
    Result<void> add_tls() {
        const std::string_view check =
            settings_.first_given({"peer-client-cert-auth", "peer-crl-file", "peer-cert-allowed-cn",
                                   "peer-cert-allowed-hostname", "peer-trusted-ca-file"});
        const bool has_files = !settings_
                                    .first_given({"peer-cert-file", "peer-key-file", "peer-client-cert-file",
                                                  "peer-client-key-file", "peer-auto-tls"})
                                    .empty();
        const auto uses_tls = [](const auto& member) {
            return std::ranges::any_of(member.second.urls, &EtcdUrl::has_tls);
        };
        const bool needs_tls = std::ranges::any_of(plan_.peers.listen, &EtcdUrl::has_tls) ||
                               (!directory_.has_started_before && std::ranges::any_of(members_, uses_tls));
        if (!needs_tls && !has_files && check.empty()) return {};
        if (!needs_tls && !check.empty() && !directory_.has_started_before && !joins_)
            return settings_.error(check,
                                   "would have no effect, since the peer URLs begin with http://; change "
                                   "them to https, or remove it");
        if (!listens_only_with_tls())
            plan_.warnings.emplace_back(
                "the peer certificates protect nothing until all peer URLs begin with https://");
        if (!check.empty() && !settings_.has("peer-trusted-ca-file"))
            return settings_.error(check, "needs peer-trusted-ca-file");
        for (const auto& [one, other] : {std::pair("peer-cert-file", "peer-key-file"),
                                         {"peer-client-cert-file", "peer-client-key-file"}})
            if (settings_.has(one) != settings_.has(other))
                return settings_.error(settings_.has(one) ? one : other,
                                       std::string(one) + " and " + other + " go together; name both");
        if (!settings_.has("peer-cert-file") &&
            (!settings_.is_on("peer-auto-tls") ||
             !settings_.first_given({"peer-trusted-ca-file", "peer-client-cert-file"}).empty()))
            return settings_.error("listen-peer-urls",
                                   "https needs peer-cert-file and peer-key-file, or peer-auto-tls alone");
        if (settings_.has("peer-cert-allowed-cn") && settings_.has("peer-cert-allowed-hostname"))
            return settings_.error("peer-cert-allowed-cn", "excludes peer-cert-allowed-hostname; remove one");
        plan_.peers.tls = peer_tls();
        return {};
    }

    [[nodiscard]] PeerTlsOptions peer_tls() const {
        const etcd::TlsOptions incoming{.cert_file = settings_.text("peer-cert-file"),
                                        .key_file = settings_.text("peer-key-file"),
                                        .trusted_ca_file = settings_.text("peer-trusted-ca-file"),
                                        .client_crl_file = settings_.text("peer-crl-file"),
                                        .cipher_suites = settings_.items("cipher-suites"),
                                        .allows_tls_1_2 = settings_.text("tls-min-version") != "TLS1.3",
                                        .allows_tls_1_3 = settings_.text("tls-max-version") != "TLS1.2",
                                        .allowed_names = settings_.items("peer-cert-allowed-cn"),
                                        .allowed_hosts = settings_.items("peer-cert-allowed-hostname")};
        etcd::TlsOptions outgoing = incoming;
        outgoing.is_outgoing = true;
        outgoing.cert_file = settings_.text("peer-client-cert-file", incoming.cert_file);
        outgoing.key_file = settings_.text("peer-client-key-file", incoming.key_file);
        return {incoming, outgoing, !settings_.is_on("peer-skip-client-san-verification")};
    }

    void add_members() {
        std::vector<Member> founders;
        std::vector<std::string> others;
        std::string shown;
        for (const auto& [name, address] : members_) {
            const std::string url = text_of(address.primary);
            founders.push_back({{}, name, url});
            if (name != plan_.name) others.push_back(url);
            if (!joins_ || name != plan_.name)
                shown.append(shown.empty() ? "" : ",").append(joins_ ? "" : name + "=").append(url);
            // Stale settings of a cluster that has moved to https must not permit http.
            if (!directory_.has_started_before || !listens_only_with_tls())
                plan_.peers.initial_members.push_back(address);
        }
        plan_.set(settings_, flags_.name, plan_.name);
        plan_.set(settings_, flags_.initial_cluster_token, token_);
        if (joins_) plan_.set(settings_, flags_.join, {others, shown});
        if (!joins_) plan_.set(settings_, flags_.initial_cluster, {founders, shown});
        if (state_ == "migration") plan_.set(settings_, flags_.api.await_migration, {true, "true"});
    }

    [[nodiscard]] bool listens_only_with_tls() const {
        return std::ranges::all_of(plan_.peers.listen, &EtcdUrl::has_tls);
    }

    // The advertised URLs may be left from the first start, whereas the port shows today's scheme.
    Result<void> add_own_address() {
        std::vector<EtcdUrl> urls = own_.urls;
        for (EtcdUrl& url : urls)
            url.has_tls = listens_only_with_tls() || (url.has_tls && plan_.peers.tls);
        plan_.peer_url = text_of(urls);
        flags_.advertised_peer = wire::PeerAddress::of(urls).text();
        if (flags_.advertised_peer.size() > wire::limits::etcd_urls_bytes_max)
            return settings_.error(advertise_flag, "take more than 1 KiB; name fewer");
        plan_.set(settings_, flags_.advertise_peer, text_of(own_.primary));
        if (listens_only_with_tls()) flags_.api.peer_tls = {true, "true"};
        const auto is_open = [&](const EtcdUrl& url) {
            return !is_on_loopback(url) && (!url.has_tls || !settings_.has("peer-trusted-ca-file"));
        };
        if (std::ranges::any_of(plan_.peers.listen, is_open))
            plan_.warnings.emplace_back(
                "peers need no certificate, so whoever reaches the peer port can pose as a member, "
                "and read or change all data; use https with peer-trusted-ca-file");
        plan_.peers.forwards_clients = !settings_.has("trusted-ca-file");
        return {};
    }

    const EtcdSettings& settings_;
    const DirectoryState& directory_;
    Plan& plan_;
    kvd::Flags& flags_ = plan_.member.flags;
    const Result<MemberAddresses> listed_ = initial_cluster_in(settings_);
    const std::string state_ = settings_.text("initial-cluster-state");
    std::string token_ = settings_.text("initial-cluster-token");
    wire::PeerAddress own_;
    MemberAddresses members_;  // Includes this member.
    bool joins_ = false;
};

}  // namespace

Result<void> plan_peers(const EtcdSettings& settings, const DirectoryState& directory_state, Plan& plan) {
    return PeerPlanner(settings, directory_state, plan).run();
}

}  // namespace kvbus::launcher
