#include "bus/zap_handler.h"

#include <chrono>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "zmq/curve.h"

namespace kvbus::bus {
namespace {

constexpr Duration hold_of_unknown = std::chrono::milliseconds{250};
// libzmq leaves a connection hanging after the status 300, until the 3 s of its handshake are over. So the
// question is held for that time, in which the node may come to know the key.
constexpr Duration hold_of_undecided = std::chrono::seconds{3};
constexpr Duration hold_interval = std::chrono::milliseconds{10};
constexpr std::size_t held_questions_max = 1024;
constexpr std::size_t questions_per_turn = 256;
constexpr std::size_t host_bytes_max = 100;

}  // namespace

Result<ZapHandler> ZapHandler::open(const zmq::Context& context) {
    auto socket = zmq::Socket::listen(context, "inproc://zeromq.zap.01", {.type = zmq::Type::router});
    if (!socket) return socket.error();
    return ZapHandler(std::move(*socket));
}

std::string_view ZapHandler::domain_of(node::Port port) {
    return port == node::Port::nodes ? "nodes" : "clients";
}

Instant ZapHandler::deadline() {
    if (socket_.may_have_input()) return at_once;
    return held_.empty() ? never : next_check_;
}

void ZapHandler::turn(Instant now, const PollSet& polled, Handler& handler) {
    if (!held_.empty() && now >= next_check_) {
        next_check_ = now + hold_interval;
        std::erase_if(held_, [&](const Question& question) { return decide(now, question, true, handler); });
    }
    if (!polled.is_ready(socket_.fd()) && !socket_.may_have_input()) return;
    for (std::size_t count = 0; count < questions_per_turn; ++count) {
        std::optional<Question> question = receive(now);
        if (!question) return;
        if (!decide(now, *question, held_.size() < held_questions_max, handler))
            held_.push_back(std::move(*question));
    }
}

// The parts: routing id, delimiter, version, id, domain, address, identity, mechanism, and CURVE's key.
std::optional<ZapHandler::Question> ZapHandler::receive(Instant now) {
    std::vector<std::string> parts;
    for (bool more = true; more;) {
        const auto part = socket_.receive();
        if (!part) return std::nullopt;
        parts.emplace_back(part->bytes);
        more = part->more;
    }
    parts.resize(9);
    return Question{parts[0], parts[3], parts[4], parts[5].substr(0, host_bytes_max), zmq::key_text(parts[8]),
                    now};
}

// Returns false if the decision is deferred.
bool ZapHandler::decide(Instant now, const Question& question, bool may_wait, Handler& handler) {
    const node::Port port =
        question.domain == domain_of(node::Port::nodes) ? node::Port::nodes : node::Port::clients;
    const bool is_plain = question.domain == zmq::plain_domain;
    const auto admission = is_plain ? node::Admission::admitted : handler.admission(port, question.key);
    if (admission == node::Admission::admitted) {
        answer(question, "200");
        return true;
    }
    const bool is_refused = admission == node::Admission::refused;
    if (may_wait && now - question.since < (is_refused ? hold_of_unknown : hold_of_undecided)) return false;
    if (is_refused) handler.refused_connection(monotonic_now(), port, question.key, question.host);
    answer(question, is_refused ? "400" : "300");
    return true;
}

void ZapHandler::answer(const Question& question, std::string_view status) {
    if (!socket_.send_copy(question.routing_id, /*more=*/true)) return;  // The connection is gone.
    const std::string user_id = question.key + question.host;
    for (const std::string_view part :
         std::initializer_list<std::string_view>{"", "1.0", question.id, status, "", user_id})
        (void)socket_.send_copy(part, /*more=*/true);
    (void)socket_.send_copy("");  // No metadata.
}

}  // namespace kvbus::bus
