// The claim of one call to a key in the queue of a lock or an election. Pure: the caller sends the requests.
//
// All calls with the same lease share one key, and the requests of a call that was given up may be applied
// after those of its repeat. So each call writes the key by compare-and-swap, and each removal compares the
// key's mod_revision. The state machine thus decides, at the time when a request is applied.
//
// Invariant: no request changes a key that another call has claimed since the request was made, and a
// withdrawal removes no key for which any call has reported success.
#pragma once

#include <optional>
#include <string>

#include <kvbus/operations.h>

#include "machine/command.h"

namespace kvbus::client {

class Claim {
  public:
    // Without a value, a key that exists keeps its own.
    Claim(std::string name, LeaseId lease, std::optional<std::string> value);

    // Errors: invalid_argument, too_large.
    [[nodiscard]] Result<void> validate() const;

    // Send this until is_made(), but only while the call is still wanted. An existing key takes two attempts.
    [[nodiscard]] Txn attempt() const;
    void note(const TxnResult& attempt);
    [[nodiscard]] bool is_made() const { return is_made_; }
    [[nodiscard]] const std::string& key() const { return key_; }

    // The following need is_made().
    [[nodiscard]] Revision token() const { return token_; }
    [[nodiscard]] Revision revision() const { return mod_revision_; }
    // The request is answered when the key is first in the queue. It points into this claim.
    [[nodiscard]] machine::Campaign wait() const { return {.name = name_, .lease = lease_, .token = token_}; }
    // A read that succeeds if the key is first now. The node that answered wait() may have been behind.
    [[nodiscard]] Txn confirmation() const;
    // Send this when the call ends without success.
    [[nodiscard]] Txn withdrawal() const;

  private:
    [[nodiscard]] Compare has_no_predecessor() const;

    std::string name_;
    LeaseId lease_;
    std::optional<std::string> value_;
    std::string key_;
    // Both are as last seen, and zero if the key was absent.
    Revision token_;
    Revision mod_revision_;
    bool is_made_ = false;
};

// Removes the key of a holder, unless a call has claimed it after `mod_revision`.
[[nodiscard]] Txn release_of(const std::string& key, Revision mod_revision);

}  // namespace kvbus::client
