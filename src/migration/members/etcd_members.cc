#include "migration/members/etcd_members.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/clock.h"
#include "base/log.h"
#include "migration/fence.h"
#include "migration/members/parallel.h"
#include "migration/target.h"
#include "net/dial.h"
#include "net/sockets.h"

namespace kvbus::migration {
namespace {

constexpr Duration poll_timeout_min = std::chrono::seconds{2};

std::string id_of(const pb::Member& member) {
    return fmt::format("{:x}", member.id());
}

// A member that has never started has no name.
std::string label_of(const pb::Member& member) {
    return member.name().empty() ? id_of(member) : member.name();
}

// Leaves out Unix sockets.
std::vector<EtcdUrl> tcp_urls_in(const google::protobuf::RepeatedPtrField<std::string>& texts) {
    std::vector<EtcdUrl> urls;
    for (const std::string& text : texts)
        if (const auto url = parse_etcd_urls("", text)) urls.insert(urls.end(), url->begin(), url->end());
    return urls;
}

}  // namespace

Result<EtcdMembers> EtcdMembers::find(const Options& options, Source& source) {
    const auto list = source.call<pb::MembersReply>("Cluster/MemberList", pb::MemberList());
    if (!list) return list.error();
    EtcdMembers etcd(source);
    std::vector<EtcdUrl> urls = options.from;
    std::set<std::string> unknown = options.assumed_stopped;
    for (const pb::Member& member : list->members()) {
        etcd.members_.push_back({member, unknown.erase(label_of(member)) + unknown.erase(id_of(member)) > 0});
        std::ranges::copy(tcp_urls_in(member.clienturls()), std::back_inserter(urls));
    }
    if (!unknown.empty())
        return Error{Code::invalid_argument, "--assume-stopped: etcd has no member " + *unknown.begin() +
                                                 "; see 'etcdctl member list'"};
    if (Result<void> found = etcd.find_endpoints(std::move(urls)); !found) return found.error();
    for (const Result<void>& found : in_parallel(etcd.members_, find_peer_ports))
        if (!found) return found.error();
    if (Result<void> observable = etcd.check_observable(); !observable) return observable.error();
    return etcd;
}

Result<EtcdMembers::Endpoint> EtcdMembers::connect(const EtcdUrl& url) const {
    const Instant begun = monotonic_now();
    Result<Source> connection = source_->connect_to(url, grpc::answer_timeout);
    const Result<pb::StatusReply> status = connection ? connection->status() : connection.error();
    if (!status) return status.error();
    if (status->header().cluster_id() != source_->cluster())
        return Error{Code::wrong_cluster, "another cluster answers at " + text_of(url)};
    (void)connection->connection().poll_idle();  // Send the last acknowledgements long before the stop.
    return Endpoint{url, status->header().member_id(), poll_timeout_min + 2 * (monotonic_now() - begun),
                    std::move(*connection)};
}

// The answer says whose URL it is, since several members may advertise the same one.
Result<void> EtcdMembers::find_endpoints(std::vector<EtcdUrl> urls) {
    std::set<std::string> seen;
    std::erase_if(urls, [&](const EtcdUrl& url) { return !seen.insert(text_of(url)).second; });
    for (Result<Endpoint>& endpoint : in_parallel(urls, [&](const EtcdUrl& url) { return connect(url); })) {
        if (!endpoint && endpoint.error().code == Code::closed) return endpoint.error();
        if (!endpoint) {
            log_warn(endpoint.error().message);
            continue;
        }
        const auto member = std::ranges::find(members_, endpoint->member,
                                              [](const Member& each) { return each.listed.id(); });
        if (member == members_.end())
            return Error{Code::unavailable,
                         "etcd at " + text_of(endpoint->url) + " is not in the member list; stop it"};
        member->endpoints.push_back(std::move(*endpoint));
    }
    return {};
}

Result<void> EtcdMembers::find_peer_ports(Member& member) {
    for (const EtcdUrl& url : tcp_urls_in(member.listed.peerurls())) {
        for (const std::string& host : addresses_of(url.address.host)) {
            const wire::TcpUrl port{host, url.address.port, host.find(':') != host.npos};
            const Result<Dialed> dialed = dial(port, monotonic_now() + grpc::answer_timeout);
            if (!dialed) return dialed.error();
            if (dialed->socket) member.peer_ports.push_back(port);
        }
    }
    return {};
}

Result<void> EtcdMembers::check_observable() const {
    std::vector<std::string> hidden;
    for (const Member& member : members_) {
        log_info(fmt::format("etcd's member {}: {}, {}, {} at {}{}", label_of(member.listed),
                             member.listed.islearner() ? "learner" : "voter",
                             member.endpoints.empty() ? "does not answer"
                                                      : "answers at " + text_of(member.endpoints.front().url),
                             member.peer_ports.empty() ? "cannot be reached" : "listens",
                             fmt::join(member.listed.peerurls(), ","),
                             member.is_assumed_stopped ? "; its silence will count as a stop" : ""));
        if (!member.is_assumed_stopped && (member.endpoints.empty() || member.peer_ports.empty()))
            hidden.push_back(label_of(member.listed));
    }
    if (hidden.empty()) return {};
    return Error{
        Code::unavailable,
        fmt::format("a cutover could not prove that these members of etcd have stopped: {0}. This host "
                    "must reach a client URL and a peer URL of each; add missing client URLs to "
                    "--from. If you have made sure that they are down, pass --assume-stopped {0}",
                    fmt::join(hidden, ","))};
}

std::size_t EtcdMembers::voters() const {
    return std::ranges::count_if(members_, [](const Member& member) { return !member.listed.islearner(); });
}

std::vector<EtcdUrl> EtcdMembers::urls() const {
    std::vector<EtcdUrl> urls;
    for (const Member& member : members_)
        std::ranges::transform(member.endpoints, std::back_inserter(urls), &Endpoint::url);
    return urls;
}

Result<void> EtcdMembers::check_unchanged(Source& connection) const {
    const auto list = connection.call<pb::MembersReply>("Cluster/MemberList", pb::MemberList());
    if (!list) return list.error();
    for (const pb::Member& now : list->members()) {
        const auto is_same = [&](const Member& known) {
            return known.listed.id() == now.id() &&
                   std::ranges::is_permutation(known.listed.peerurls(), now.peerurls());
        };
        if (std::ranges::none_of(members_, is_same))
            return Error{Code::compare_failed,
                         "etcd's member " + label_of(now) + " was added or moved during the cutover"};
    }
    return {};
}

void EtcdMembers::Endpoint::poll_idle() {
    if (!idle) return;
    const grpc::IdleState state = idle->connection().poll_idle();
    has_closed_idle = state == grpc::IdleState::closed_by_server;
    if (state != grpc::IdleState::open) idle.reset();
}

// A member that has outlived its idle connection, or was restarted, has to close a new one.
Result<void> EtcdMembers::renew_idle(Endpoint& endpoint) const {
    if (endpoint.idle) return {};
    Result<Endpoint> renewed = connect(endpoint.url);
    if (!renewed && renewed.error().code == Code::closed) return renewed.error();
    if (renewed && renewed->member == endpoint.member) endpoint.idle = std::move(renewed->idle);
    return {};
}

Result<void> EtcdMembers::renew_idle_connections() {
    const auto renew = [&](Member& member) -> Result<void> {
        for (Endpoint& endpoint : member.endpoints) {
            endpoint.poll_idle();
            if (Result<void> renewed = renew_idle(endpoint); !renewed) return renewed;
        }
        return {};
    };
    for (const Result<void>& renewed : in_parallel(members_, renew))
        if (!renewed) return renewed;
    return {};
}

std::string EtcdMembers::without_proof() const {
    const auto can_prove = [](const Endpoint& endpoint) { return endpoint.idle || endpoint.has_closed_idle; };
    for (const Member& member : members_)
        if (!member.is_assumed_stopped && std::ranges::none_of(member.endpoints, can_prove))
            return label_of(member.listed);
    return {};
}

Result<pb::StatusReply> EtcdMembers::poll_status(Endpoint& endpoint) const {
    if (!endpoint.polled) {
        Result<Source> connection = source_->connect_to(endpoint.url, endpoint.timeout);
        if (!connection) return connection.error();
        endpoint.polled = std::move(*connection);
    }
    Result<pb::StatusReply> status = endpoint.polled->status();
    if (status && status->header().cluster_id() == source_->cluster() && !status->islearner())
        if (Result<void> same = check_unchanged(*endpoint.polled); !same && !is_transient(same.error()))
            status = same.error();
    if (!status) endpoint.polled.reset();
    return status;
}

Result<bool> EtcdMembers::answers(Endpoint& endpoint, Revision revision) const {
    endpoint.poll_idle();
    const Result<pb::StatusReply> status = poll_status(endpoint);
    if (!status) {
        if (status.error().code == Code::closed || status.error().code == Code::compare_failed)
            return status.error();
        return !is_transient(status.error());  // A denied call is an answer too.
    }
    if (status->header().cluster_id() != source_->cluster()) return false;
    if (status->header().member_id() != endpoint.member) return true;  // The URL is a load balancer's.
    const bool is_fenced = reports_fence(*status);
    if (Revision(status->header().revision()) > revision || (endpoint.has_reported_fence && !is_fenced))
        return Error{Code::compare_failed,
                     "etcd takes writes again, since its alarm was disarmed during the cutover"};
    endpoint.has_reported_fence = is_fenced;
    if (Result<void> renewed = renew_idle(endpoint); !renewed) return renewed.error();
    return true;
}

Result<std::string> EtcdMembers::why_running(Member& member, Revision revision) const {
    std::string answer;
    for (Endpoint& endpoint : member.endpoints) {
        const Result<bool> has_answered = answers(endpoint, revision);
        if (!has_answered) return has_answered.error();
        if (*has_answered) answer = "answers at " + text_of(endpoint.url);
    }
    if (!answer.empty()) return answer;
    const Duration timeout =
        member.endpoints.empty() ? grpc::answer_timeout : member.endpoints.front().timeout;
    for (const wire::TcpUrl& port : member.peer_ports) {
        const Result<Dialed> dialed = dial(port, monotonic_now() + timeout);
        if (!dialed) return dialed.error();
        if (dialed->socket) return "listens at " + text_of(port);
        if (!dialed->is_refused && !member.is_assumed_stopped)
            return "may still run at " + text_of(port) + " (" + dialed->failure + ")";
    }
    if (member.is_assumed_stopped || std::ranges::any_of(member.endpoints, &Endpoint::has_closed_idle))
        return std::string();
    return std::string("has not closed its connections, and may still run behind a firewall");
}

Result<std::string> EtcdMembers::running(Revision revision) {
    const auto reasons = in_parallel(members_, [&](Member& member) { return why_running(member, revision); });
    std::string text;
    for (std::size_t index = 0; index < reasons.size(); ++index) {
        if (!reasons[index]) return reasons[index].error();
        if (!reasons[index]->empty())
            text += fmt::format("{}{} {}", text.empty() ? "" : "; ", label_of(members_[index].listed),
                                *reasons[index]);
    }
    return text;
}

Result<void> EtcdMembers::check_not_restarted() const {
    for (const Member& member : members_) {
        for (const wire::TcpUrl& port : member.peer_ports) {
            const Result<Dialed> dialed = dial(port, monotonic_now() + grpc::answer_timeout);
            if (!dialed) return dialed.error();
            if (dialed->socket)
                return Error{Code::in_use,
                             "etcd's member " + label_of(member.listed) +
                                 " runs again, and can serve stale data; stop and disable it now"};
        }
    }
    return {};
}

}  // namespace kvbus::migration
