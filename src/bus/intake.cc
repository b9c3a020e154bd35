#include "bus/intake.h"

#include <utility>

namespace kvbus::bus {
namespace {

// More would delay the timers and the other sockets.
constexpr std::size_t frames_per_turn = 256;
constexpr std::size_t bytes_per_turn = 1 << 20;

constexpr std::size_t overhead = 128;

}  // namespace

bool Intake::has_time() const {
    return frames_in_turn_ < frames_per_turn && bytes_in_turn_ < bytes_per_turn;
}

void Intake::take_time(std::size_t bytes) {
    ++frames_in_turn_;
    bytes_in_turn_ += bytes;
}

std::optional<Intake::Waiting> Intake::next() {
    if (senders_.empty() || !has_time()) return std::nullopt;
    Sender& sender = *senders_.front();
    senders_.pop_front();
    Waiting frame = std::move(sender.frames.front());
    sender.frames.pop_front();
    const std::size_t bytes = frame.body.size() + overhead;
    sender.bytes -= bytes;
    bytes_ -= bytes;
    if (sender.frames.empty()) {
        by_address_.erase(std::string(frame.route.address.view()));
    } else {
        senders_.push_back(&sender);
    }
    take_time(frame.body.size());
    return frame;
}

Intake::Verdict Intake::offer(const node::Route& route, std::string_view body) {
    if (senders_.empty() && has_time()) {
        take_time(body.size());
        return Verdict::now;
    }
    const std::size_t bytes = body.size() + overhead;
    std::string address(route.address.view());
    const auto known = by_address_.find(address);
    const std::size_t waiting = known == by_address_.end() ? 0 : known->second.bytes;
    if (bytes_ + bytes > limits_.bytes || waiting + bytes > limits_.sender_bytes) return Verdict::refused;
    Sender& sender = by_address_[std::move(address)];
    if (sender.frames.empty()) senders_.push_back(&sender);
    sender.frames.push_back({route, std::string(body)});
    sender.bytes += bytes;
    bytes_ += bytes;
    return Verdict::later;
}

}  // namespace kvbus::bus
