#include "etcd/rpc/call_output.h"

#include <algorithm>

#include "base/check.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t unread_bytes_max = 128 << 20;  // The limit applies to each connection.
constexpr std::size_t small_reply_bytes_max = 1 << 20;
constexpr std::size_t scarce_piece_bytes = 32 << 10;

}  // namespace

bool CallOutput::has_too_much_unread() const {
    const Quota& all = gateway_.shared.unsent_bytes;
    // One connection leaves a quarter of the shared memory to the others.
    const std::size_t allowed =
        all.is_exhausted() ? small_reply_bytes_max : std::min(unread_bytes_max, all.capacity() * 3 / 4);
    return unsent_on_connection() > allowed;
}

std::size_t CallOutput::piece_bytes() const {
    return gateway_.shared.unsent_bytes.is_scarce() ? scarce_piece_bytes : small_reply_bytes_max;
}

void CallOutput::complete(pb::Header& header) const {
    const Header& known = gateway_.cluster.header();
    header.set_cluster_id(known.cluster.value);
    header.set_member_id(known.node.value);
    header.set_raft_term(known.term);
    const Revision newest = std::max(known.revision, gateway_.shared.highest_revision_sent());
    if (header.revision() == 0) header.set_revision(static_cast<std::int64_t>(newest.value));
    gateway_.shared.note_revision_sent(Revision{static_cast<std::uint64_t>(header.revision())});
}

void CallOutput::begin() {
    KV_CHECK(is_open());
    if (!std::exchange(is_streaming_, true)) responder_->begin(is_grpc_ ? Content::grpc : Content::json);
}

std::size_t CallOutput::send(const Message& message) {
    const std::string bytes = is_grpc_ ? grpc_frame_of(message) : json_of(message);
    ++gateway_.shared.meter.of(method_).messages_sent;
    gateway_.shared.meter.sent_bytes += bytes.size();
    sent_bytes_ += bytes.size();
    if (is_grpc_ || method_.has_reply_stream) begin();
    if (is_grpc_) {
        responder_->write(bytes);
    } else if (method_.has_reply_stream) {
        responder_->write(R"({"result":)" + bytes + "}\n");
    } else {
        responder_->respond(200, Content::json, bytes);
    }
    return bytes.size();
}

void CallOutput::send_events(pb::WatchReply&& reply, std::string_view events) {
    complete(*reply.mutable_header());
    if (is_grpc_) {
        ++gateway_.shared.meter.of(method_).messages_sent;
        send_encoded(grpc_frame_of(reply, events.size()));
        return send_encoded(events);
    }
    KV_CHECK(reply.MergeFromString(std::string(events)));
    if (is_open()) send(reply);
}

void CallOutput::send_encoded(std::string_view bytes) {
    if (!is_open()) return;
    begin();
    gateway_.shared.meter.sent_bytes += bytes.size();
    sent_bytes_ += bytes.size();
    responder_->write(bytes);
}

void CallOutput::begin_message(std::size_t bytes) {
    if (!is_open()) return;
    begin();
    ++gateway_.shared.meter.of(method_).messages_sent;
    responder_->join_writes(bytes);
    is_within_message_ = true;
}

void CallOutput::send_status(const Status& status) {
    if (is_grpc_) return responder_->end(status);
    if (is_within_message_) return responder_->abort();
    const bool has_failed = status.code != GrpcCode::ok;
    if (!is_streaming_ && has_failed)
        return responder_->respond(forms_of(status.code).http_status, Content::json,
                                   method_.has_reply_stream ? json_in_stream_of(status) : json_of(status));
    if (!is_streaming_ && !method_.has_reply_stream) return;  // respond() was called.
    begin();
    if (has_failed) responder_->write(json_in_stream_of(status));
    responder_->end(status);
}

}  // namespace kvbus::etcd
