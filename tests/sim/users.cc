#include "sim/users.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <variant>

#include "oracle/describe.h"
#include "scenario/violation.h"
#include "sim/members.h"

namespace kvbus::sim {
namespace {

oracle::Vocabulary vocabulary_of_users() {
    return {.prefix = "u/", .key_ttl_max = std::chrono::milliseconds{50}, .past_in_transactions = false};
}

}  // namespace

Users::Users(Cluster& cluster)
    : cluster_(cluster),
      random_(stream(cluster.plan().seed, Use::users)),
      changes_(random_.next(), vocabulary_of_users()),
      commands_(random_.next(), vocabulary_of_users()) {}

void Users::start() {
    if (cluster_.plan().users == 0) return;
    cluster_.listen_for_users([this](std::string frame) {
        // Later than the iteration, at whose end the checker sees what the node has applied.
        cluster_.agenda().after(std::chrono::microseconds{1}, [this, frame = std::move(frame)] {
            for (wire::ReplyReader reader(frame); !reader.done();)
                judge(*reader.next());
        });
    });
    for (std::uint64_t user = 0; user < cluster_.plan().users; ++user)
        act();
}

void Users::act() {
    if (cluster_.is_mended()) return;
    cluster_.agenda().after(std::chrono::microseconds{random_.below(100'000)}, [this] { act(); });
    const Committed& committed = cluster_.checker().committed();
    if (committed.auth_states().size() < 2) return;  // the keys are not taken up yet
    // Without leases: the other clients count on theirs.
    const oracle::Situation now{committed.revision(), committed.reference().compacted(), {}};
    if (!changes_.has_begun() || random_.chance(0.2)) return change_users();
    if (random_.chance(0.5)) return read(changes_.user_key(), commands_.query(now), random_.chance(0.5));
    send(any_node(), changes_.user_key(),
         machine::without_session(random_.chance(0.7) ? commands_.edit(now) : commands_.transaction(now)));
}

// Some changes come as those of etcd's clients do, of which some have no user, and some aim at root.
void Users::change_users() {
    const bool is_opening = !changes_.has_begun();
    AuthChange change = changes_.change();
    std::optional<wire::Bearer> bearer;
    if (!is_opening && random_.chance(0.3)) {
        bearer = wire::Bearer{.host = "client", .is_anonymous = random_.chance(0.5)};
        const bool is_enabled = cluster_.checker().committed().reference().auth().is_enabled();
        if (is_enabled && !bearer->is_anonymous && random_.chance(0.3))
            change = {.kind = AuthChangeKind::delete_user, .name = "root"};
    }
    const bool is_root = is_opening || random_.chance(0.9);
    send(any_node(), is_root ? oracle::made_up_key(oracle::RandomAuth::root_key) : changes_.user_key(),
         machine::without_session(machine::ChangeAuth{std::make_shared<const AuthChange>(change)}), bearer);
}

NodeId Users::any_node() {
    return NodeId{1 + random_.below(nodes_of(cluster_.plan()))};
}

void Users::send(NodeId node, const std::string& public_key, const wire::RequestBody& body,
                 const std::optional<wire::Bearer>& bearer) {
    std::string frame;
    if (bearer) wire::append_request(frame, {.body = *bearer});
    wire::append_request(frame, {.id = ++requests_, .body = body});
    cluster_.replica(node).client_frame(std::string(Cluster::users_address), false, std::move(frame),
                                        public_key);
}

std::size_t Users::last_state_in_log_of(NodeId node) const {
    const auto& states = cluster_.checker().committed().auth_states();
    const scenario::MemoryDisk::Stored& log = cluster_.replica(node).disk().image().written();
    std::size_t state = states.size() - 1;
    while (state > 0 && log.id_at(states[state].entry.index) != states[state].entry)
        --state;
    return state;
}

// A node without a leader answers only serializable reads. It must heed the changes in its log.
void Users::read(const std::string& public_key, const machine::RangeQuery& query, bool watches) {
    const Committed& committed = cluster_.checker().committed();
    const NodeId node = any_node();
    const Replica& replica = cluster_.replica(node);
    const bool is_serializable = !watches && replica.is_up() && !replica.is_paused() &&
                                 !replica.node()->status(replica.clock()).header.leader &&
                                 !replica.node()->core().role().leader;
    reads_[requests_ + 1] = {
        public_key, std::string(query.key), std::string(query.range_end),
        is_serializable ? last_state_in_log_of(node) : committed.auth_states().size() - 1, is_serializable};
    if (!watches) return send(node, public_key, wire::RangeRequest{query, is_serializable});
    send(node, public_key,
         wire::WatchRequest{query.key, query.range_end, Revision{committed.revision().value + 1}});
}

bool Users::is_so_since(std::size_t state, const Read& read, bool is_allowed) const {
    const auto& states = cluster_.checker().committed().auth_states();
    return std::any_of(states.begin() + static_cast<std::ptrdiff_t>(state), states.end(),
                       [&](const Committed::AuthSince& each) {
                           return each.auth.may(each.auth.credential_of(read.public_key), Access::read,
                                                read.key, read.range_end) == is_allowed;
                       });
}

void Users::judge(const wire::Reply& reply) {
    const auto* error = std::get_if<Error>(&reply.body);
    if (error != nullptr && error->code != Code::permission_denied) return;
    ++(error == nullptr ? allowed_ : denied_);
    const auto read = reads_.extract(reply.head.id);
    if (!read) return;
    std::size_t first_state = read.mapped().first_state;
    if (error != nullptr && read.mapped().is_serializable) return;  // The change may never commit.
    // A node that is behind goes by the key that it knows, which may be another user's by now.
    if (error != nullptr && error->message.find("was removed") != std::string::npos) return;
    // A watch may lag with its node, but no event is newer than the permission under which it was sent.
    if (reply.head.type == wire::RequestType::watch) {
        const auto* watch = std::get_if<wire::WatchReply>(&reply.body);
        const Revision last =
            watch == nullptr || watch->events.empty() ? Revision{} : watch->events.back().kv.mod_revision;
        const auto& states = cluster_.checker().committed().auth_states();
        for (first_state = 0; first_state + 1 < states.size() && states[first_state + 1].revision < last;)
            ++first_state;
    }
    if (is_so_since(first_state, read.mapped(), error == nullptr)) return;
    throw scenario::Violation("a user's " + std::string(wire::name_of(reply.head.type)) + " of " +
                              oracle::describe_bytes(read.mapped().key) + " was " +
                              (error == nullptr ? "answered, though forbidden" : "refused, though allowed") +
                              " all the while");
}

}  // namespace kvbus::sim
