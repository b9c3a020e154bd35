// What the threads of etcd's API share, so that they behave as one server. Any thread.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/queues/overload_log.h"
#include "etcd/admission/admission.h"
#include "etcd/certificates/expiry.h"
#include "etcd/limits/shared_limits.h"
#include "etcd/monitoring/call_meter.h"
#include "etcd/monitoring/client_table.h"
#include "etcd/options.h"
#include "etcd/rpc/workers.h"

namespace kvbus::etcd {

class SharedState {
  public:
    SharedState(const Options& given, std::uint64_t memory) : options(given) {
        workers.limit(workers_max);
        set_memory(memory);
    }

    // Sets the memory that the API may take for its buffers.
    void set_memory(std::uint64_t bytes) {
        memory_ = bytes;
        const BufferShares now = shares();
        sort_bytes.set_capacity(now.sorting);
        unsent_bytes.set_capacity(now.unsent);
        quotas.request_bytes.set_capacity(now.held);
        quotas.waiting_bytes.set_capacity(now.waiting);
        password_workers.limit(now.workers);
    }
    void set_txn_operations_max(std::size_t count) { txn_parts_max = wire::limits::txn_parts_with(count); }
    // The arguments are those of node::WriteCredit.
    void set_write_credit(std::uint64_t window, std::uint64_t memory) {
        write_credit.store(std::min(window, memory / options.threads), std::memory_order_relaxed);
    }
    [[nodiscard]] BufferShares shares() const {
        return divide_buffers(memory_, options.request_bytes_max, options.reply_memory_max);
    }

    // No later read may be older, on whichever connection it arrives.
    [[nodiscard]] Revision highest_revision_sent() const { return highest_revision_sent_; }
    void note_revision_sent(Revision revision) {
        Revision known = highest_revision_sent_;
        while (known < revision && !highest_revision_sent_.compare_exchange_weak(known, revision)) {
        }
    }

    const Options& options;
    Quota sort_bytes{0};
    Quota unsent_bytes{0};
    Quota json_calls{options.streams_max.value_or(UINT32_MAX)};
    admission::Quotas quotas;
    std::atomic<std::uint64_t> write_credit = UINT64_MAX;  // of each thread; a separate kvetcd gets none
    OverloadLog overload{"etcd's API"};
    CallMeter meter;
    ClientTable clients;
    // Gauges: quotas that only sum their charges, and have no capacity.
    Quota queued_calls{0};
    Quota watches{0};
    Quota paused_watches{0};
    Quota unsent_events{0};  // Events that remain of the large revisions being sent.
    Quota watch_key_bytes{0};
    std::atomic<std::size_t> native_streams = 0;
    std::atomic<int> snapshots = 0;               // Snapshots that are being created or sent.
    std::atomic<std::uint64_t> user_changes = 0;  // Number of changes to users made through this server.
    // Size of the last write that quota-backend-bytes refused, or 0 while there is no alarm.
    std::atomic<std::size_t> refused_bytes = 0;
    // A node in this process raises it with its max-txn-ops.
    std::atomic<std::size_t> txn_parts_max = wire::limits::usual_txn_parts;
    SharedExpiry certificate_expiry;
    Workers workers;
    Workers password_workers;

  private:
    std::atomic<std::uint64_t> memory_ = 0;
    std::atomic<Revision> highest_revision_sent_{};
};

}  // namespace kvbus::etcd
