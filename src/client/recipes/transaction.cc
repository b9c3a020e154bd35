#include <algorithm>
#include <thread>
#include <utility>

#include <kvbus/transaction.h>

#include "base/clock.h"
#include "base/random.h"

namespace kvbus {

std::optional<std::string> Transaction::get(std::string_view key) {
    if (const auto written = writes_.find(key); written != writes_.end())
        return written->second ? std::optional(written->second->value) : std::nullopt;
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

void Transaction::put(std::string_view key, std::string_view value, const PutOptions& options) {
    writes_[std::string(key)] =
        TxnPut{std::string(key),
               std::string(value),
               {.lease = options.lease, .ttl = options.ttl, .ignore_lease = options.ignore_lease}};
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

// Rivals pause for a random time, which doubles with each conflict.
Result<Done> transact(Client& client, const std::function<Result<void>(Transaction&)>& attempt,
                      std::chrono::milliseconds timeout) {
    constexpr std::uint64_t pause_us_max = 100'000;
    const Instant begun = monotonic_now();
    std::optional<Random> random;
    for (std::uint64_t pause_us = 500;; pause_us = std::min(2 * pause_us, pause_us_max)) {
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
