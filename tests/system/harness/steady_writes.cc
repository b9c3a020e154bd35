#include "system/harness/steady_writes.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "system/harness/wait.h"

namespace kvbus::harness {

SteadyWrites::SteadyWrites(std::vector<std::string> endpoints, const WriteLoad& load)
    : load_(load), client_({.endpoints = std::move(endpoints)}), thread_([this] { run(); }) {}

void SteadyWrites::go_on_for(Duration time) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, time, [] { return false; });
}

void SteadyWrites::stop() {
    {
        std::unique_lock lock(mutex_);
        stopping_ = true;
        changed_.notify_all();
        changed_.wait(lock, [&] { return under_way_ == 0; });
    }
    if (thread_.joinable()) thread_.join();
}

// Who comes late makes up for it: the next ones were due meanwhile.
void SteadyWrites::run() {
    std::unique_lock lock(mutex_);
    Instant due = monotonic_now();
    for (std::uint64_t number = 0; !stopping_; ++number) {
        ++under_way_;
        lock.unlock();
        write(number);
        lock.lock();
        due += load_.interval;
        const Duration left = due - monotonic_now();
        if (left > Duration::zero()) changed_.wait_for(lock, left, [&] { return stopping_; });
    }
}

void SteadyWrites::write(std::uint64_t number) {
    std::string value = std::to_string(number);
    value.resize(load_.value_bytes, '.');
    const Instant asked = monotonic_now();
    client_.put_async(key_of(number), value, {}, [this, number, asked](const Result<PutResult>& result) {
        Answer answer{number, asked, monotonic_now()};
        if (result.ok()) {
            answer.term = result->header.term;
        } else {
            answer.failure = result.error().message;
        }
        const std::lock_guard lock(mutex_);
        answers_.push_back(std::move(answer));
        --under_way_;
        changed_.notify_all();
    });
}

std::string SteadyWrites::key_of(std::uint64_t number) const {
    return "load/" + std::to_string(number % load_.keys);
}

WriteTally SteadyWrites::take() {
    const std::lock_guard lock(mutex_);
    const Instant now = monotonic_now();
    WriteTally tally{.lasted = now - std::exchange(taken_, now)};
    std::vector<Duration> times;
    for (; answers_taken_ < answers_.size(); ++answers_taken_) {
        const Answer& answer = answers_[answers_taken_];
        times.push_back(answer.answered - answer.asked);
        if (answer.failure) {
            if (tally.others++ == 0) tally.first_failure = *answer.failure;
            continue;
        }
        ++tally.acknowledged;
        tally.pause_max = std::max(tally.pause_max, answer.answered - last_acknowledged_);
        last_acknowledged_ = answer.answered;
    }
    tally.pause_max = std::max(tally.pause_max, now - last_acknowledged_);
    if (times.empty()) return tally;
    std::ranges::sort(times);
    tally.median = times[times.size() / 2];
    tally.p99 = times[times.size() * 99 / 100];
    tally.longest = times.back();
    return tally;
}

std::uint64_t SteadyWrites::acknowledged() const {
    const std::lock_guard lock(mutex_);
    return std::ranges::count_if(answers_, [](const Answer& answer) { return !answer.failure; });
}

std::optional<Duration> SteadyWrites::first_acknowledged(Instant since, std::uint64_t term) const {
    const std::lock_guard lock(mutex_);
    const auto later = std::ranges::lower_bound(answers_, since, {}, &Answer::answered);
    const auto first = std::find_if(later, answers_.end(), [&](const Answer& answer) {
        return !answer.failure && answer.asked >= since && answer.term > term;
    });
    if (first == answers_.end()) return std::nullopt;
    return first->answered - since;
}

std::uint64_t SteadyWrites::lost(const ClientOptions& reader) const {
    std::unordered_map<std::string, std::uint64_t> missing;  // the last acknowledged number of each key
    const std::lock_guard lock(mutex_);
    for (const Answer& answer : answers_) {
        if (answer.failure) continue;
        std::uint64_t& newest = missing[key_of(answer.number)];
        newest = std::max(newest, answer.number);
    }
    const auto cross_off = [&](std::vector<KeyValue>& part) {
        for (const KeyValue& kv : part) {
            const auto expected = missing.find(kv.key);
            if (expected != missing.end() && std::stoull(kv.value) >= expected->second)
                missing.erase(expected);
        }
        return true;
    };
    const auto scanned = Client(reader).scan("load/", {.range_end = prefix_end("load/")}, cross_off);
    if (!scanned.ok()) throw Failure(reader.endpoints.front() + ": " + scanned.error().message);
    return missing.size();
}

}  // namespace kvbus::harness
