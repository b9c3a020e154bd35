// Notices that a lock's key is gone: reads the key, then watches it from that revision on. When the watch
// fails, as after a compaction, it reads again. An outage alone loses no lock: the lease decides that.
//
// Runs on the loop thread; all but start() is for any thread. Always true: the callback runs at most once,
// only after a successful hand_over(), and never after cancel().
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <kvbus/lock.h>

#include "client/guarded_callback.h"
#include "client/loop_gate.h"

namespace kvbus::client {

// Most locks are released sooner, and then cost no request here.
constexpr Duration first_read_delay = std::chrono::milliseconds{100};

[[nodiscard]] Error place_lost(const std::string& key);

class LockMonitor : public std::enable_shared_from_this<LockMonitor> {
  public:
    LockMonitor(std::shared_ptr<LoopGate> gate, KeepAlive::OnLost on_lost)
        : gate_(std::move(gate)), on_lost_(std::move(on_lost)) {}

    // `granted` is the lease that was granted for the lock, or none if the caller supplied a lease.
    void start(const Candidacy& place, LeaseId granted);
    // Call it just before the lock is returned to the user. Returns false if the lock is already lost.
    [[nodiscard]] bool hand_over();
    void lose(Error reason);
    [[nodiscard]] bool lost() const { return lost_ || gate_->is_inherited(); }
    void cancel() { on_lost_.cancel(); }

  private:
    enum class Stage : std::uint8_t { waiting, held, ended };

    void read_after(Duration pause);
    void read();
    void watch(Revision from, std::uint64_t offset);
    void key_is_gone();
    void send(const Operation& request, Callback done);
    void failed(const Error& error);

    std::shared_ptr<LoopGate> gate_;
    GuardedCallback<void(Error)> on_lost_;
    std::atomic<bool> lost_ = false;
    std::atomic<Stage> stage_ = Stage::waiting;
    Candidacy place_;
    LeaseId granted_;
};

}  // namespace kvbus::client
