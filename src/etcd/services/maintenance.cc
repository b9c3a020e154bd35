// The services Maintenance and Health, which report on the local node.
#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "client/extensions.h"
#include "etcd/pages.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

pb::Alarm::Type type_of(const Alarm& alarm) {
    return etcd_name_of(alarm) == "CORRUPT" ? pb::Alarm::CORRUPT : pb::Alarm::NOSPACE;
}

pb::StatusReply status_reply(const wire::NodeStatus& status, std::uint64_t quota_bytes) {
    auto reply = reply_at<pb::StatusReply>(status.header.revision);
    reply.set_version(std::string(etcd_version));
    reply.set_storageversion(std::string(etcd_version));
    reply.set_dbsize(static_cast<std::int64_t>(status.memory_bytes + status.fragmented_bytes));
    reply.set_dbsizeinuse(static_cast<std::int64_t>(status.memory_bytes));
    reply.set_dbsizequota(
        static_cast<std::int64_t>(quota_bytes > 0 ? quota_bytes : status.memory_limit_bytes));
    reply.set_leader(status.header.leader.value);
    // Tools assume that the index grows with each write, but here many writes share an entry.
    const std::uint64_t offset =
        status.level >= machine::level_long_transactions.value ? status.header.revision.value : 0;
    reply.set_raftindex(status.commit + offset);
    reply.set_raftterm(status.header.term);
    reply.set_raftappliedindex(status.applied + offset);
    reply.set_islearner(status.is_learner);
    if (!status.header.leader) reply.add_errors(std::string(errors::no_leader.text));
    for (const Alarm& alarm : status.alarms)
        reply.add_errors("memberID:" + std::to_string(status.header.node.value) +
                         " alarm:" + std::string(etcd_name_of(alarm)) + " ");
    return reply;
}

template <class Use>
void ask_own_node(Call& call, const Use& use) {
    ClusterView& cluster = call.gateway().cluster;
    client::full_status_async(call.gateway().client, cluster.own_endpoint(),
                              call.on_result([&call, &cluster, use](Result<wire::NodeStatus>& status) {
                                  if (!status) return call.fail(status.error());
                                  cluster.note(*status);
                                  status->alarms = call.gateway().alarms_with(std::move(status->alarms));
                                  use(*status);
                              }));
}

// Asks all members at once, and leaves out those that do not answer in time.
struct AlarmList {
    static void ask(const std::shared_ptr<AlarmList>& list, const std::vector<Member>& members) {
        Gateway& gateway = list->call.gateway();
        const Duration timeout =
            std::max<Duration>(std::chrono::milliseconds{500}, gateway.options.election_timeout);
        list->unanswered = members.size();
        for (const Member& member : members) {
            const bool is_own =
                member.id == gateway.cluster.header().node && gateway.cluster.own_status() != nullptr;
            client::status_async(
                gateway.client, is_own ? gateway.cluster.own_endpoint() : member.client_url, timeout,
                list->call.on_result([list, is_own, node = member.id](const Result<EndpointStatus>& status) {
                    if (status && status->header.node == node)
                        list->by_node[node] =
                            is_own ? list->call.gateway().alarms_with(status->alarms) : status->alarms;
                    if (--list->unanswered == 0) list->answer();
                }));
        }
        if (members.empty()) list->answer();
    }

    // An in-process API reaches only the local node, which knows the alarms of its peers.
    void answer_from(const wire::NodeStatus& own) {
        by_node[own.header.node] = own.alarms;
        for (const wire::LinkStatus& link : own.links) {
            const auto peer = std::ranges::find(own.peers, link.peer, &PeerStatus::id);
            if (peer != own.peers.end() && !peer->is_silent()) by_node[link.peer] = link.alarms;
        }
        answer();
    }

    void answer() {
        pb::AlarmsReply reply;
        for (const auto& [node, alarms] : by_node) {
            for (const Alarm& raised : wire::without_warnings(alarms)) {
                if (etcd_name_of(raised) == "SPLIT") continue;  // Status lists it among its errors.
                if (wanted != pb::Alarm::NONE && wanted != type_of(raised)) continue;
                pb::Alarm& entry = *reply.add_alarms();
                entry.set_memberid(node.value);
                entry.set_alarm(type_of(raised));
            }
        }
        call.answer(reply);
    }

    Call& call;
    pb::Alarm::Type wanted;
    std::size_t unanswered = 0;
    std::map<NodeId, std::vector<Alarm>> by_node{};
};

pb::HealthReply serving() {
    pb::HealthReply reply;
    reply.set_status(pb::HealthReply::SERVING);
    return reply;
}

// As in etcd, the status is always SERVING.
class HealthWatch final : public Handler {
  public:
    explicit HealthWatch(Call& call) : call_(call) {}
    void request(Message& /*message*/) override { call_.send(serving()); }

  private:
    Call& call_;
};

}  // namespace

void node_status(Call& call, pb::Empty& /*request*/) {
    ask_own_node(call, [&call](const wire::NodeStatus& status) {
        pb::StatusReply reply = status_reply(status, call.gateway().options.quota_bytes);
        reply.mutable_header()->set_revision(
            signed_of(std::max(status.header.revision, call.gateway().shared.highest_revision_sent())));
        call.answer(reply);
    });
}

// A node's alarm clears with its cause, so DEACTIVATE clears only the alarm of the API's own quota.
void alarm(Call& call, pb::AlarmRequest& request) {
    if (request.action() != pb::AlarmRequest::GET)
        return call.caller().authorize("Maintenance/Alarm:change", [&call, action = request.action()] {
            if (action == pb::AlarmRequest::ACTIVATE)
                return call.finish({GrpcCode::unimplemented, "only a member raises an alarm"});
            pb::AlarmsReply ended;
            if (call.gateway().shared.refused_bytes.exchange(0) > 0) {
                ended.add_alarms()->set_memberid(call.gateway().cluster.header().node.value);
                ended.mutable_alarms(0)->set_alarm(pb::Alarm::NOSPACE);
            }
            call.answer(ended);
        });
    const auto list = std::make_shared<AlarmList>(AlarmList{call, request.alarm()});
    if (call.gateway().options.reaches_one_node())
        return ask_own_node(call, [list](const wire::NodeStatus& own) { list->answer_from(own); });
    call.gateway().client.members_async(call.on_result([list](const Result<MemberList>& members) {
        if (!members) return list->call.fail(members.error());
        AlarmList::ask(list, members->members);
    }));
}

OrStatus<pb::Done> defragment(const Caller& caller, const pb::Empty& /*request*/) {
    const auto done = client::defragment(caller.client, caller.endpoints.front());
    // A node of an older release has nothing to defragment.
    if (!done && done.error().code != Code::unsupported) return status_of(done.error());
    return pb::Done{};
}

void check_health(Call& call, pb::Empty& /*request*/) {
    call.answer(serving());
}

std::unique_ptr<Handler> open_health_watch(Call& call) {
    return std::make_unique<HealthWatch>(call);
}

}  // namespace kvbus::etcd
