#include "bus/interpose/self_test.h"

#include <chrono>
#include <string>
#include <vector>

#include "base/check.h"
#include "base/clock.h"
#include "base/poll_set.h"
#include "base/random.h"
#include "bus/interpose/accept_limiter.h"
#include "zmq/curve.h"
#include "zmq/socket.h"

namespace kvbus::bus {
namespace {

constexpr std::string_view claimed_identity = "claimed";
constexpr Duration self_test_timeout = std::chrono::seconds{30};

// Answers a pending ZAP request (rfc.zeromq.org/spec/27) with success.
void admit_connection(zmq::Socket& zap) {
    constexpr std::size_t echoed_parts = 4;  // routing id, delimiter, version, request id
    std::vector<std::string> parts;
    while (const auto part = zap.receive()) {
        parts.emplace_back(part->bytes);
        if (!part->more) break;
    }
    if (parts.empty()) return;
    parts.resize(echoed_parts);
    parts.insert(parts.end(), {"200", "", ""});
    for (const std::string& part : parts)
        if (!zap.send_copy(part, /*more=*/true)) return;
    (void)zap.send_copy("");
}

// The routing id that a guarded ROUTER gives to a connection that claims an identity.
Result<std::string> routing_id_of_claim(const zmq::KeyPair& keys) {
    const auto context = zmq::make_context();
    if (!context) return context.error();
    auto zap = zmq::Socket::listen(*context, "inproc://zeromq.zap.01", {.type = zmq::Type::router});
    if (!zap) return zap.error();

    const std::string url = "ipc://@kvbus-self-test-" + std::to_string(random_seed());
    zmq::Options options{.type = zmq::Type::router,
                         .frame_bytes_max = 4 << 10,
                         .curve = {keys.secret_key, keys.public_key, keys.public_key}};
    auto server = zmq::Socket::listen(*context, url, options);
    if (!server) return server.error();
    const auto listening = server->next_event();
    KV_CHECK(listening && listening->kind == zmq::Event::Kind::listening);
    const AcceptLimiter limiter(listening->descriptor, /*kept=*/0, /*is_for_clients=*/false);

    options.type = zmq::Type::dealer;
    options.routing_id = claimed_identity;
    auto client = zmq::Socket::connect(*context, url, options);
    if (!client) return client.error();

    for (const Instant deadline = monotonic_now() + self_test_timeout; monotonic_now() < deadline;) {
        admit_connection(*zap);
        (void)client->send_copy("probe");  // Fails until the handshake is complete.
        if (const auto routing_id = server->receive()) return std::string(routing_id->bytes);
        PollSet().wait(std::chrono::microseconds{200});
    }
    return Error{Code::io, "a connection within this process timed out; check the limit on open files"};
}

Result<void> check_claim_is_hidden(const zmq::KeyPair& keys, const std::string& functions,
                                   const std::string& requirement) {
    const auto routing_id = routing_id_of_claim(keys);
    if (!routing_id) return Error{Code::io, "cannot test libzmq: " + routing_id.error().message};
    if (*routing_id != claimed_identity) return {};
    return Error{Code::invalid_argument,
                 "libzmq does not call kvd's override of " + functions +
                     ", so a client could receive another client's replies. Use a shared libzmq " +
                     requirement + ", such as Debian's or the one in the kvbus tarball"};
}

}  // namespace

Result<void> check_overrides(bool uses_curve) {
    Result<void> plain = check_claim_is_hidden({}, "accept4() or recv()", "built with accept4");
    if (!plain || !uses_curve) return plain;
    return check_claim_is_hidden(zmq::make_key_pair(), "crypto_box_open()", "linked to a shared libsodium");
}

}  // namespace kvbus::bus
