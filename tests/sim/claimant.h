// A user of a lock through gateways such as kvetcd (client/locks/claim.h). It keeps one lease, gives up calls
// at any step, and repeats them through other gateways, whose requests may be sent late. One thread.
//
// Checked: a key with which a call has succeeded is removed by no withdrawal, and by no earlier unlock.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "client/locks/claim.h"
#include "sim/cluster.h"

namespace kvbus::sim {

class Claimant {
  public:
    Claimant(std::uint64_t number, Cluster& cluster);

    void start();

  private:
    using CallNumber = std::uint64_t;  // rises from 1

    void next_call();
    void lock(CallNumber call, const std::shared_ptr<client::Claim>& claim);
    void unlock(CallNumber call);
    void remove(CallNumber unlock, const Txn& removal);  // 0: a withdrawal
    void check(Revision token) const;

    void send(const Txn& txn, const std::function<void(const TxnResult&)>& on_success);
    void send_now(const machine::Change& change, const Candidate::Then& then);
    [[nodiscard]] Duration up_to(Duration longest);

    Cluster& cluster_;
    Random random_;
    LeaseId lease_;
    Duration patience_;  // Bounds the duration of a call.
    CallNumber open_call_ = 0;
    // Both are by the token of a key.
    std::map<Revision, CallNumber> last_success_;
    std::map<Revision, CallNumber> removed_by_;
};

}  // namespace kvbus::sim
