#include <algorithm>
#include <thread>
#include <utility>

#include <kvbus/transaction.h>

#include "base/clock.h"
#include "base/random.h"

namespace kvbus {

std::optional<std::string> Transaction::get(std::string_view key) {
    if (const auto written = writes_.find(key); written != writes_.end()) {
        if (!written->second) return std::nullopt;
        if (!written->second->options.ignore_value) return written->second->value;
    }
    auto read = reads_.find(key);
    if (read == reads_.end()) {
        if (failure_) return std::nullopt;
        Result<GetResult> got = client_.get(key, {.revision = header_.revision});
        if (!got) {
            failure_ = got.error();
            return std::nullopt;
        }
        if (!header_.revision) header_ = got->header;
        read =
            reads_.emplace(key, got->kvs.empty() ? std::nullopt : std::optional(std::move(got->kvs.front())))
                .first;
    }
    return read->second ? std::optional(read->second->value) : std::nullopt;
}

// Only one write of a key is sent, so a put takes over what it keeps from the write that it replaces.
void Transaction::put(std::string_view key, std::string_view value, const PutOptions& options) {
    TxnPut put{std::string(key), std::string(value), options};
    put.options.prev_kv = false;
    const auto [written, is_first] = writes_.try_emplace(put.key);
    std::optional<TxnPut>& earlier = written->second;
    if (options.ignore_value && !is_first && !earlier && !failure_)
        failure_ =
            Error{Code::key_not_found, "ignore_value: the transaction has removed this key; give a value"};
    // Options that contradict each other stay as they are, so that the commit is refused.
    if (earlier && options.ignore_value && value.empty()) {
        put.value = std::move(earlier->value);
        put.options.ignore_value = earlier->options.ignore_value;
    }
    if (earlier && options.ignore_lease && !options.lease && options.ttl.count() == 0) {
        put.options.lease = earlier->options.lease;
        put.options.ttl = earlier->options.ttl;
        put.options.ignore_lease = earlier->options.ignore_lease;
    }
    earlier = std::move(put);
}

void Transaction::remove(std::string_view key) {
    writes_[std::string(key)] = std::nullopt;
}

Result<std::optional<Done>> Transaction::commit() {
    if (writes_.empty() && !reads_.empty()) return std::optional(Done{header_, header_.revision});
    Txn txn;
    for (const auto& [key, read] : reads_)
        txn.compares.push_back(mod_revision_of(key, Relation::equal, read ? read->mod_revision : Revision{}));
    for (auto& [key, put] : writes_)
        txn.success.push_back(put ? TxnOperation{std::move(*put)} : TxnOperation{TxnRemove{key}});
    const Result<TxnResult> result = client_.txn(txn);
    if (!result) return result.error();
    return result->succeeded ? std::optional(Done{result->header, result->revision}) : std::nullopt;
}

// Conflicts are retried with exponential backoff and jitter.
Result<Done> transact(Client& client, const std::function<Result<void>(Transaction&)>& attempt,
                      std::chrono::milliseconds timeout) {
    constexpr std::uint64_t pause_us_min = 500, pause_us_max = 100'000;
    const Instant begun = monotonic_now();
    std::optional<Random> random;
    for (std::uint64_t pause_us = pause_us_min;; pause_us = std::min(2 * pause_us, pause_us_max)) {
        Transaction transaction(client);
        const Result<void> wanted = attempt(transaction);
        if (transaction.failure_ && transaction.failure_->code != Code::compacted)
            return *transaction.failure_;
        if (!transaction.failure_) {
            if (!wanted) return wanted.error();
            const Result<std::optional<Done>> committed = transaction.commit();
            if (!committed) return committed.error();
            if (*committed) return **committed;
        }
        if (std::chrono::floor<std::chrono::milliseconds>(monotonic_now() - begun) >= timeout)
            return Error{Code::compare_failed,
                         "other clients kept changing the transaction's keys; nothing was written"};
        if (!random) random.emplace(random_seed());
        std::this_thread::sleep_for(std::chrono::microseconds{random->below(pause_us)});
    }
}

}  // namespace kvbus
