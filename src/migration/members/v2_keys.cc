#include "migration/members/v2_keys.h"

#include <array>

#include "base/clock.h"
#include "base/log.h"

namespace kvbus::migration {
namespace {

// Returns the first bytes of the reply, with its status line and headers.
Result<std::string> list_v2_root(const EtcdUrl& url, const grpc::TlsContext& tls) {
    const Instant deadline = monotonic_now() + grpc::answer_timeout;
    Result<grpc::Transport> transport = grpc::Transport::open(url, tls, deadline, grpc::Protocol::http1);
    const auto sent = transport ? transport->write("GET /v2/keys/ HTTP/1.0\r\n\r\n") : transport.error();
    if (!sent) return sent.error();
    std::array<char, 2048> reply{};
    for (std::size_t size = 0; monotonic_now() < deadline;) {
        const Result<std::size_t> count = transport->read(std::span(reply).subspan(size));
        if (count) size += *count;
        if (!count || size == reply.size()) return std::string(reply.data(), size);
        if (const Result<void> waited = transport->wait(false, deadline); !waited) return waited.error();
    }
    return Error{Code::timeout, "no answer"};
}

}  // namespace

Result<void> check_no_v2_keys(const EtcdUrl& url, const grpc::TlsContext& tls) {
    const Result<std::string> reply = list_v2_root(url, tls);
    if (!reply && reply.error().code == Code::closed) return reply.error();
    if (!reply || !reply->starts_with("HTTP/1.")) {
        log_warn("etcd at " + text_of(url) + " does not say whether it has keys of API v2; kvbus takes none");
    } else if (reply->find(R"("nodes":[{)") != reply->npos ||
               reply->find(R"("errorCode":110)") != reply->npos) {  // API v2 has users of its own.
        return Error{Code::unsupported,
                     "etcd at " + text_of(url) +
                         " serves keys of API v2, which kvbus does not; move their clients "
                         "to API v3, and restart etcd without --enable-v2"};
    }
    return {};
}

}  // namespace kvbus::migration
