#include "node/replication/catch_up_pace.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"

namespace kvbus::node {

void CatchUpPace::update(std::span<const Reader> readers) {
    const std::vector<Account> before = std::exchange(accounts_, {});
    for (const Reader& reader : readers) {
        Account& account = accounts_.emplace_back(Account{reader});
        const auto known =
            std::ranges::find(before, reader.id, [](const Account& each) { return each.reader.id; });
        if (known == before.end()) continue;
        KV_CHECK(reader.delivered_bytes >= known->reader.delivered_bytes);
        const std::uint64_t delivered = reader.delivered_bytes - known->reader.delivered_bytes;
        account.credit = known->credit + static_cast<std::int64_t>(delivered * 3 / 4);
        if (reader.lag_bytes)
            account.credit = std::min(account.credit, static_cast<std::int64_t>(*reader.lag_bytes));
    }
}

Instant CatchUpPace::next_write() const {
    return std::ranges::any_of(accounts_, &Account::is_spent) ? next_without_credit_ : at_once;
}

// Of several such members, one keeps being named, so that the log does not alternate between them.
void CatchUpPace::note_wait(Instant now) {
    const NodeId before = awaited(now);
    for (const Account& account : accounts_) {
        if (!account.is_spent() || (before && before != account.reader.id)) continue;
        awaited_ = account.reader.id;
        awaited_until_ = now + std::chrono::seconds{5};
        return;
    }
}

// Writes that pass without credit leave no debt, or they would cancel what the member earns later.
void CatchUpPace::note_write(Instant now, std::uint64_t bytes) {
    if (accounts_.empty()) return;
    for (Account& account : accounts_)
        account.credit = std::max<std::int64_t>(account.credit, 0) - static_cast<std::int64_t>(bytes);
    constexpr Duration time_per_byte = Duration{std::chrono::seconds{1}} / bytes_per_second_min;
    next_without_credit_ = now + static_cast<Duration::rep>(bytes) * time_per_byte;
}

}  // namespace kvbus::node
