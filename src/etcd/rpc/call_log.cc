// Logs slow calls, timed from their first byte to their last, and replies that break off.
#include <string>

#include "base/latencies.h"
#include "base/log.h"
#include "etcd/rpc/call.h"
#include "machine/permissions.h"

namespace kvbus::etcd {
namespace {

std::string left_out(std::uint64_t lines) {
    return lines == 0 ? "" : " (" + std::to_string(lines) + " such lines were left out)";
}

}  // namespace

void Call::note_keys(std::string_view key, std::string_view range_end) {
    keys_.key = key.substr(0, logged_key_bytes);
    keys_.range_end = range_end.substr(0, logged_key_bytes);
}

std::string Call::description() const {
    std::string text(method_.name());
    if (!keys_.key.empty()) text += " of " + machine::described(keys_.view());
    text += ", by client " + std::to_string(record_->id) + " at " + address();
    if (!identity_.certificate.empty()) text += ", certificate " + identity_.certificate;
    const std::string user = token().empty() ? "" : gateway_.shared.clients.user_of(record_->id);
    return user.empty() ? text : text + ", user " + user;
}

// Streams, locks, logins and maintenance take long by design.
void Call::log_slow(GrpcCode code, Duration took) const {
    if (took <= slow_request_min || method_.open != nullptr || method_.need != wire::Need::keys) return;
    const auto held_back = gateway_.slow_call_gate.pass(started_ + took);
    if (!held_back) return;
    log_warn("etcd's API: a slow request took " + std::to_string(to_milliseconds(took)) +
             " ms: " + description() +
             (code == GrpcCode::ok ? ", reply of " + std::to_string(reply_bytes_) + " bytes"
                                   : ", gRPC code " + std::to_string(static_cast<int>(code))) +
             left_out(*held_back));
}

// Most clients report only that the message ended too early.
void Call::log_broken_reply(const Status& status) const {
    if (const auto held_back = gateway_.broken_reply_gate.pass(gateway_.now()))
        log_warn("etcd's API: a reply breaks off: " + description() + ": " + status.text +
                 left_out(*held_back));
}

}  // namespace kvbus::etcd
