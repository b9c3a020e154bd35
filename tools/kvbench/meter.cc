#include "kvbench/meter.h"

namespace kvbus::bench {

void Tally::add(const Tally& other) {
    ops += other.ops;
    latency.add(other.latency);
    unsent += other.unsent;
    errors += other.errors;
    if (first_error.empty()) first_error = other.first_error;
}

void Tally::add_error(const Error& error, std::uint64_t count) {
    if (errors == 0) first_error = std::string{kvbus::name_of(error.code)} + ": " + error.message;
    errors += count;
}

void Window::keep_timeline(Duration expected_length) {
    timeline_.emplace(expected_length / 100);
}

void Window::begin(Instant now) {
    began_ = now;
    phase_ = Phase::open;
}

void Window::end(Instant now) {
    ended_ = now;
    phase_ = Phase::after;
}

std::vector<Sample> Window::samples() {
    const std::lock_guard lock{mutex_};
    return timeline_ ? timeline_->samples(length()) : std::vector<Sample>{};
}

void Window::add_to_timeline(Instant now, Duration latency) {
    if (!timeline_) return;
    const std::lock_guard lock{mutex_};
    timeline_->record(now - began_, latency);
}

void Meter::succeeded(Instant started, Instant now) {
    succeeded_.store(completed() + 1, std::memory_order_relaxed);
    const Window::Phase phase = window_.phase();
    if (phase == Window::Phase::before || (phase == Window::Phase::after && late_ == Late::ignored)) return;
    tally_.latency.record(static_cast<std::uint64_t>((now - started).count()));
    if (phase != Window::Phase::open) return;
    ++tally_.ops;
    window_.add_to_timeline(now, now - started);
}

void Meter::failed(const Error& error) {
    tally_.add_error(error);
}

void Meter::unsent(Instant due, Instant now) {
    ++tally_.unsent;
    tally_.latency.record(static_cast<std::uint64_t>((now - due).count()));
}

}  // namespace kvbus::bench
