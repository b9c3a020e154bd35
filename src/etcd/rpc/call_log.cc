#include "etcd/rpc/call_log.h"

#include "base/latencies.h"
#include "base/log.h"
#include "machine/permissions.h"

namespace kvbus::etcd {
namespace {

std::string left_out(std::uint64_t lines) {
    return lines == 0 ? "" : " (" + std::to_string(lines) + " such lines were left out)";
}

}  // namespace

CallLog::CallLog(Gateway& gateway, const Method& method, ClientRecord& record, const client::Identity& caller)
    : gateway_(gateway), method_(method), caller_(caller), record_(record) {
    ++gateway_.shared.meter.of(method_).started;
    if (!method_.has_request_stream) record_.calls += 1;
}

void CallLog::note_request(std::size_t bytes) {
    ++gateway_.shared.meter.of(method_).messages_received;
    gateway_.shared.meter.received_bytes += bytes;
    record_.bytes_in += bytes;
    if (!method_.has_request_stream) record_.request_bytes += bytes;
}

void CallLog::note_keys(std::string_view key, std::string_view range_end) {
    keys_.key = key.substr(0, logged_key_bytes);
    keys_.range_end = range_end.substr(0, logged_key_bytes);
}

std::string CallLog::description() const {
    std::string text(method_.name());
    if (!keys_.key.empty()) text += " of " + machine::described(keys_.view());
    text += ", by " + record_.name();
    if (!caller_.certificate.empty()) text += ", certificate " + caller_.certificate;
    const std::string user = caller_.token.empty() ? "" : gateway_.shared.clients.user_of(record_.id);
    return user.empty() ? text : text + ", user " + user;
}

void CallLog::note_end(GrpcCode code, std::size_t request_bytes, std::uint64_t reply_bytes) {
    const Duration took = gateway_.now() - started_;
    gateway_.shared.meter.ended(method_, code, took);
    note_watches(0);
    if (!method_.has_request_stream) {
        record_.calls -= 1;
        record_.request_bytes -= request_bytes;
    }
    // Streams, locks, logins and maintenance take long by design.
    if (took <= slow_request_min || method_.open != nullptr || method_.need != wire::Need::keys) return;
    const auto held_back = gateway_.slow_call_gate.pass(started_ + took);
    if (!held_back) return;
    log_warn("etcd's API: a slow request took " + std::to_string(to_milliseconds(took)) +
             " ms: " + description() +
             (code == GrpcCode::ok ? ", reply of " + std::to_string(reply_bytes) + " bytes"
                                   : ", gRPC code " + std::to_string(static_cast<int>(code))) +
             left_out(*held_back));
}

void CallLog::note_refusal(Refusal reason) const {
    gateway_.shared.overload.note_refusal(reason, [this] { return description(); });
}

// Most clients report only that the message ended too early.
void CallLog::note_broken_reply(const Status& status) const {
    if (const auto held_back = gateway_.broken_reply_gate.pass(gateway_.now()))
        log_warn("etcd's API: a reply breaks off: " + description() + ": " + status.text +
                 left_out(*held_back));
}

}  // namespace kvbus::etcd
