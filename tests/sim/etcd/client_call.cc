#include "sim/etcd/client_call.h"

#include <algorithm>
#include <utility>

#include "etcd/rpc/call.h"

namespace kvbus::sim {

bool is_same_record(const pb::KeyValue& received, const KeyValue& committed) {
    return received.key() == committed.key && received.value() == committed.value &&
           std::cmp_equal(received.mod_revision(), committed.mod_revision.value) &&
           std::cmp_equal(received.create_revision(), committed.create_revision.value) &&
           std::cmp_equal(received.version(), committed.version);
}

ClientCall::ClientCall(EtcdClients& clients, EtcdConnection& connection, std::string_view method)
    : clients_(clients), connection_(connection) {
    Random& random = clients.random;
    const etcd::Method& found = *std::ranges::find(etcd::all_methods(), method, &etcd::Method::name);
    head_.is_post = true;
    head_.is_grpc = found.has_reply_stream || random.chance(0.9);
    head_.target = head_.is_grpc ? std::string(found.grpc_path) : "/v3" + std::string(found.json_path);
    head_.needs_leader = random.chance(0.2);
    if (random.chance(0.2)) head_.timeout = std::chrono::milliseconds{random.between(1, 2000)};
    constexpr std::size_t reply_bytes_max = 64 << 20;
    output_ = etcd::MessageReader(head_.is_grpc, reply_bytes_max);
    if (random.chance(0.5)) return;
    window_bytes_ = random.between(1, 500);
    read_pause_ms_max_ = random.between(1, 1500);
}

ClientCall::~ClientCall() {
    if (receiver_) receiver_->detach();
}

void ClientCall::send(const etcd::Message& request) {
    input_ += head_.is_grpc ? etcd::grpc_frame_of(request) : etcd::json_of(request);
}

void ClientCall::close_requests() {
    if (body_ == Body::open) body_ = Body::closing;
}

void ClientCall::transfer() {
    const Instant now = connection_.gateway.now();
    if (!receiver_) {
        if (head_.timeout) deadline_ = now + *head_.timeout;
        receiver_ = etcd::route(connection_.gateway, head_, connection_.origin, *this);
    }
    if (has_input()) {
        const std::size_t bytes = clients_.random.between(1, 4 * input_.size());
        receiver_->receive(std::string_view(input_).substr(0, bytes));
        input_.erase(0, bytes);
        is_blocked_ = !receiver_->wants_more();
    }
    if (input_.empty() && body_ == Body::closing) {
        body_ = Body::closed;
        receiver_->end_of_body();
    }
    if (unread_bytes_ == 0 || (now < next_read_ && !clients_.cluster.is_mended())) return;
    next_read_ = now + std::chrono::milliseconds{clients_.random.between(0, read_pause_ms_max_)};
    unread_bytes_ = 0;
    if (!std::exchange(is_drain_awaited_, false)) return;
    ++clients_.coverage["drained"];
    receiver_->drained();
}

void ClientCall::check_replies() {
    for (; const auto reply = output_.front(); output_.pop()) {
        clients_.cluster.note(Cluster::Noted::replied, 0, *reply);
        check_reply(*reply);
    }
    if (!status_) return;
    require(status_->code != etcd::GrpcCode::ok || may_succeed(),
            "a call succeeded without all of its replies");
    require(status_->code != etcd::GrpcCode::deadline_exceeded || connection_.gateway.now() >= deadline_,
            "a call ended before its deadline");
    ++clients_.coverage["status " + std::to_string(static_cast<int>(status_->code))];
}

void ClientCall::check_deadline() const {
    require(has_ended() || connection_.gateway.now() < deadline_, "a call outlived its deadline");
}

void ClientCall::note_revision(std::int64_t revision) {
    require(revision <= clients_.committed(), "a reply has a revision that is not committed");
    clients_.highest_revision = std::max(clients_.highest_revision, revision);
    connection_.highest_revision = std::max(connection_.highest_revision, revision);
}

void ClientCall::respond(int status, etcd::Content content, std::string_view body) {
    begin(content);
    if (status != 200) return end({etcd::GrpcCode::unknown, std::string(body)});
    ++clients_.coverage["json"];
    write(body);
    end({});
}

void ClientCall::begin(etcd::Content /*content*/) {
    require(!std::exchange(has_begun_, true) && !has_ended(), "a response began twice");
}

void ClientCall::write(std::string_view piece) {
    require(has_begun_ && !has_ended(), "a call wrote outside of its response");
    output_.append(piece);
    unread_bytes_ += piece.size();
}

void ClientCall::end(const etcd::Status& status) {
    require(!has_ended(), "a call ended twice");
    status_ = status;
}

bool ClientCall::is_congested() {
    is_drain_awaited_ = unread_bytes_ >= window_bytes_;
    return is_drain_awaited_;
}

}  // namespace kvbus::sim
