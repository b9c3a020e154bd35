// Logs slow calls, from their first byte to their last.
#include <string>

#include "base/latencies.h"
#include "base/log.h"
#include "etcd/rpc/call.h"
#include "machine/permissions.h"

namespace kvbus::etcd {

void Call::note_keys(std::string_view key, std::string_view range_end) {
    keys_.key = key.substr(0, logged_key_bytes);
    keys_.range_end = range_end.substr(0, logged_key_bytes);
}

// Streams, locks, logins and maintenance take long by design.
void Call::log_slow(GrpcCode code, Duration took) const {
    if (took <= slow_request_min || method_.open != nullptr || method_.need != wire::Need::keys) return;
    const auto held_back = gateway_.slow_call_gate.pass(started_ + took);
    if (!held_back) return;
    std::string line = "etcd's API: a slow request took " + std::to_string(to_milliseconds(took)) +
                       " ms: " + std::string(method_.name());
    if (!keys_.key.empty()) line += " of " + machine::described(keys_.view());
    line += ", by client " + std::to_string(record_->id) + " at " + address();
    if (!identity_.certificate.empty()) line += ", certificate " + identity_.certificate;
    const std::string user = token().empty() ? "" : gateway_.shared.clients.user_of(record_->id);
    if (!user.empty()) line += ", user " + user;
    line += code == GrpcCode::ok ? ", reply of " + std::to_string(reply_bytes_) + " bytes"
                                 : ", gRPC code " + std::to_string(static_cast<int>(code));
    if (*held_back > 0) line += " (" + std::to_string(*held_back) + " such lines were left out)";
    log_warn(line);
}

}  // namespace kvbus::etcd
