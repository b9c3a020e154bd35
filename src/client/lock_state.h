// The first place in a line, held with a lease: what a Lock and a Leadership are made of. One thread at a
// time.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include <kvbus/lock.h>

#include "client/lock_monitor.h"

namespace kvbus {

struct Lock::State {
    Client& client;
    LeaseId lease;
    bool granted = false;                 // for this: it ends with it
    std::optional<KeepAlive> keep_alive;  // of a lease that was granted
    std::shared_ptr<client::LockMonitor> monitor;
    std::string key;
    Revision token;
    bool held = false;  // for all that is known here

    // With the caller's lease, other calls may use the same key.
    client::KeyUsers::Id user = 0;     // 0: the lease was granted for this
    Revision written;                  // no claim or proclamation of this client has a later revision
    std::optional<std::string> value;  // that was written then; none: not known

    // Waits for the place.
    [[nodiscard]] static Result<std::unique_ptr<State>> take(Client& client, std::string_view name,
                                                             std::string_view value, LockOptions options,
                                                             const std::stop_token& stop);

    Result<void> proclaim(std::string_view new_value);
    Result<void> give_up();
    void give_up_without_waiting();  // nothing happens when it is not held

  private:
    // Something to be done only while the place is held.
    [[nodiscard]] Txn if_held(TxnOperation operation) const;
    void note_write(Revision revision);
    // None if a user from `first_spared` on depends on the key.
    [[nodiscard]] std::optional<Txn> removal(client::KeyUsers::Id first_spared);
    [[nodiscard]] Result<void> remove_key();
    void end_lease();  // if it was granted for this
};

}  // namespace kvbus
