// Read-modify-write of several keys, repeated until no other client has interfered.
//
//     auto moved = kvbus::transact(client, [](kvbus::Transaction& accounts) -> kvbus::Result<void> {
//         const int from = std::stoi(accounts.get("alice").value_or("0"));
//         const int to = std::stoi(accounts.get("bob").value_or("0"));
//         if (from < 30) return kvbus::Error{kvbus::Code::compare_failed, "alice has too little"};
//         accounts.put("alice", std::to_string(from - 30));
//         accounts.put("bob", std::to_string(to + 30));
//         return {};
//     });
//     if (!moved.ok()) return fail(moved.error());
//
// Transactions are serializable: all reads of one attempt see one revision, and its writes are committed only
// if none of the keys that it has read has changed since.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <kvbus/client.h>

namespace kvbus {

class Transaction;

// `attempt` may run several times, so it should have no other effects. If it returns an error, nothing is
// written, and that error is the result. By default a transaction reads at most 128 keys, and writes as many
// (max-txn-ops). Errors: also compare_failed (others kept interfering until the timeout), and those of
// Client::get() and txn(). After outcome_unknown the last attempt may or may not have been committed, so it
// is not repeated.
//
// `timeout` only limits the repetitions after conflicts. Each read and commit has ClientOptions::timeout, and
// the first that fails ends the transaction, so an outage may end it sooner or later than `timeout`.
Result<Done> transact(Client& client, const std::function<Result<void>(Transaction&)>& attempt,
                      std::chrono::milliseconds timeout = std::chrono::seconds{30});

// One attempt. Its writes wait for the commit, and its own reads see them.
class Transaction {
  public:
    // Returns nothing if the key is missing or the read has failed. After a failed read nothing is committed,
    // whatever the attempt returns, so the attempt only has to tolerate the missing value.
    [[nodiscard]] std::optional<std::string> get(std::string_view key);
    // The key loses its lease or TTL, unless the options keep or replace it. ignore_value and ignore_lease
    // also keep what this attempt has put before. prev_kv has no effect; use get().
    void put(std::string_view key, std::string_view value, const PutOptions& options = {});
    void remove(std::string_view key);

  private:
    friend Result<Done> transact(Client&, const std::function<Result<void>(Transaction&)>&,
                                 std::chrono::milliseconds);
    explicit Transaction(Client& client) : client_(client) {}
    [[nodiscard]] Result<std::optional<Done>> commit();  // none: a key has changed

    Client& client_;
    Header header_;  // of the first read
    std::optional<Error> failure_;
    std::map<std::string, std::optional<KeyValue>, std::less<>> reads_;
    std::map<std::string, std::optional<TxnPut>, std::less<>> writes_;  // none: a removal
};

}  // namespace kvbus
