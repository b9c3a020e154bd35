#include "system/endurance/load.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace kvbus::endurance {
namespace {

constexpr std::uint64_t keys = 1000;
constexpr std::size_t value_bytes = 256;

std::string key_of(std::uint64_t number) {
    return "load/" + std::to_string(number % keys);
}

std::string value_of(std::uint64_t number) {
    std::string value = std::to_string(number) + " ";
    value.resize(value_bytes, '.');
    return value;
}

}  // namespace

Load::Load(std::vector<std::string> endpoints, Duration interval)
    : writes_(
          std::move(endpoints), interval,
          [](std::uint64_t number) {
              return harness::SteadyWrites::Write{key_of(number), value_of(number)};
          },
          [this](std::uint64_t number, Instant asked, const Result<PutResult>& result) {
              answered(number, asked, result);
          }) {}

void Load::answered(std::uint64_t number, Instant asked, const Result<PutResult>& result) {
    const Duration took = monotonic_now() - asked;
    const std::lock_guard lock(mutex_);
    tally_.longest = std::max(tally_.longest, took);
    if (result.ok()) {
        ++tally_.acknowledged;
        auto& newest = newest_[key_of(number)];
        newest = std::max(newest, number);
    } else {
        ++tally_.others;
        if (tally_.first_failure.empty()) tally_.first_failure = result.error().message;
    }
}

void Load::go_on_for(Duration time) {
    std::unique_lock lock(mutex_);
    never_.wait_for(lock, time, [] { return false; });
}

void Load::reset_tally() {
    const std::lock_guard lock(mutex_);
    tally_ = {};
}

Tally Load::finish() {
    writes_.stop();
    const std::lock_guard lock(mutex_);
    return tally_;
}

std::uint64_t Load::lost(const std::vector<std::string>& endpoints) const {
    Client client({.endpoints = endpoints});
    std::uint64_t lost = 0;
    for (const auto& [key, number] : newest_) {
        const auto found = client.get(key);
        const bool is_there = found.ok() && !found->kvs.empty() && std::stoull(found->kvs[0].value) >= number;
        if (!is_there) ++lost;
    }
    return lost;
}

}  // namespace kvbus::endurance
