#include "system/crash/load.h"

#include <utility>

#include "base/clock.h"

namespace kvbus::crash {
using linearizability::Operation;
using linearizability::Outcome;

Load::Load(const LoadOptions& options, UniqueKeys& unique_keys, HotKeys& hot_keys,
           linearizability::HistoryWriter* history)
    : unique_keys_(unique_keys), hot_keys_(hot_keys), history_(history), threads_(options.endpoints) {
    Random random(options.seed);
    for (std::uint32_t i = 0; i < options.writers; ++i)
        threads_.repeat([this, worker = Worker{i, threads_.client_of(i), Random(random.next())}]() mutable {
            return call_once(worker);
        });
}

Totals Load::totals() const {
    const auto of = [&](Outcome outcome) { return writes_[static_cast<std::size_t>(outcome)].load(); };
    return {of(Outcome::ok), of(Outcome::unknown), of(Outcome::fail), reads_, reads_failed_};
}

void Load::measure(Instant since, std::uint64_t term) {
    const std::lock_guard lock(mutex_);
    measured_from_ = since;
    old_term_ = term;
    first_acknowledged_.reset();
}

std::optional<Duration> Load::first_acknowledged() const {
    const std::lock_guard lock(mutex_);
    if (!first_acknowledged_) return std::nullopt;
    return *first_acknowledged_ - measured_from_;
}

bool Load::call_once(Worker& worker) {
    const auto choice = worker.random.below(100);
    if (choice < 55) return put_unique(worker);
    if (choice < 75) return put_hot(worker);
    return choice < 90 ? get_unique(worker) : get_hot(worker);
}

bool Load::put_unique(Worker& worker) {
    const auto key = unique_keys_.next(worker.number);
    const auto answer = put(worker, key.key(), key.value());
    unique_keys_.settle(key, answer.outcome, answer.revision);
    return answer.outcome == Outcome::ok;
}

bool Load::put_hot(Worker& worker) {
    const auto key = static_cast<std::uint32_t>(worker.random.below(hot_keys_.count()));
    const auto floor = hot_keys_.floor(key);
    const auto value = std::to_string(worker.number) + "." + std::to_string(worker.random.next());
    const auto answer = put(worker, HotKeys::name(key), value);
    hot_keys_.wrote(key, floor, answer);
    return answer.outcome == Outcome::ok;
}

bool Load::get_unique(Worker& worker) {
    const auto key = unique_keys_.pick(worker.random);
    if (!key) return true;
    const auto read = get(worker, key->key());
    if (read.operation.outcome != Outcome::ok) return false;
    unique_keys_.check(*key, read.first(), "read through " + worker.through.name);
    return true;
}

bool Load::get_hot(Worker& worker) {
    const auto key = static_cast<std::uint32_t>(worker.random.below(hot_keys_.count()));
    const auto floor = hot_keys_.floor(key);
    const auto read = get(worker, HotKeys::name(key));
    if (read.operation.outcome != Outcome::ok) return false;
    hot_keys_.read(key, floor, read.operation);
    return true;
}

Operation Load::put(Worker& worker, const std::string& key, const std::string& value) {
    const auto call = monotonic_now();
    const auto result = worker.through.client.put(key, value);
    const auto returned = monotonic_now();
    count_write(result, call, returned);
    Operation operation{.id = ++last_id_,
                        .client = worker.through.name + "/" + std::to_string(worker.number),
                        .node = result.ok() ? result->header.node.value : 0,
                        .op = linearizability::Op::put,
                        .key = key,
                        .value = value,
                        .call = call,
                        .returned = returned,
                        .outcome = harness::outcome_of_write(result.ok() ? Code::ok : result.error().code),
                        .revision = result.ok() ? result->revision.value : 0};
    record(operation);
    return operation;
}

Load::Read Load::get(Worker& worker, const std::string& key) {
    const auto call = monotonic_now();
    auto result = worker.through.client.get(key);
    const auto returned = monotonic_now();
    ++(result.ok() ? reads_ : reads_failed_);
    Read read{
        .operation = {.id = ++last_id_,
                      .client = worker.through.name + "/" + std::to_string(worker.number),
                      .node = result.ok() ? result->header.node.value : 0,
                      .op = linearizability::Op::get,
                      .key = key,
                      .call = call,
                      .returned = returned,
                      .outcome = harness::outcome_of_read(result.ok() ? Code::ok : result.error().code)}};
    if (result.ok()) read.found = std::move(result->kvs);
    if (const auto* found = read.first()) {
        read.operation.value = found->value;
        read.operation.revision = found->mod_revision.value;
    }
    record(read.operation);
    return read;
}

void Load::record(const Operation& operation) {
    if (history_ != nullptr) history_->add(operation);
}

void Load::count_write(const Result<PutResult>& result, Instant call, Instant returned) {
    ++writes_[static_cast<std::size_t>(
        harness::outcome_of_write(result.ok() ? Code::ok : result.error().code))];
    if (!result.ok()) return;
    const std::lock_guard lock(mutex_);
    if (!first_acknowledged_ && call >= measured_from_ && result->header.term > old_term_)
        first_acknowledged_ = returned;
}

}  // namespace kvbus::crash
