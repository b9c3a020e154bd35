// Counts a Call in the metrics and in its connection's record. Logs slow calls, timed from their first byte
// to their last, and replies that break off. Owned by the loop thread.
#pragma once

#include "client/extensions.h"
#include "etcd/gateway.h"
#include "machine/key_span.h"

namespace kvbus::etcd {

class CallLog {
  public:
    CallLog(Gateway& gateway, const Method& method, ClientRecord& record, const client::Identity& caller);

    [[nodiscard]] Instant started() const { return started_; }
    [[nodiscard]] const ClientRecord& connection() const { return record_; }
    void note_request(std::size_t bytes);
    void note_keys(std::string_view key, std::string_view range_end);
    void note_watches(std::size_t count) { record_.watches += count - std::exchange(watches_, count); }
    void note_refusal(Refusal reason) const;
    void note_broken_reply(const Status& status) const;
    void note_end(GrpcCode code, std::size_t request_bytes, std::uint64_t reply_bytes);  // Call it once.

  private:
    [[nodiscard]] std::string description() const;  // the method, the keys and the caller

    Gateway& gateway_;
    const Method& method_;
    const client::Identity& caller_;
    ClientRecord& record_;  // The connection's counters, which include this call until note_end().
    const Instant started_ = gateway_.now();
    machine::OwnedSpan keys_;  // of the request, shortened; empty until note_keys()
    std::size_t watches_ = 0;  // the call's share of those in `record_`
};

}  // namespace kvbus::etcd
