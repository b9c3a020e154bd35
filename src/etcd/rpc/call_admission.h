// Decides when the requests of a Call may run, and charges them to the shared limits. Owned by the loop
// thread.
#pragma once

#include "etcd/gateway.h"
#include "etcd/rpc/origin.h"

namespace kvbus::etcd {

class CallAdmission {
  public:
    CallAdmission(Call& call, const Method& method, const Origin& origin);

    // Returns whether the next request may run now. If it is queued instead, Call::take_requests() follows.
    [[nodiscard]] bool try_admit(std::size_t request_bytes);
    void admit();  // The gateway calls these two when the call has its turn.
    void grant_json_slot();

    // Counts a request of Method::run as an ordinary call, with the memory beyond its encoded size.
    void charge_request(std::size_t decoded_bytes);
    // Charges the memory that a stream keeps after a read, and ends the call if that exceeds its share.
    void note_kept_size(std::size_t bytes);
    void note_reply_size(std::size_t bytes) {
        if (reads_) reads_->replied(bytes);
    }
    void queue_large_read(std::function<void()> begin);  // A connection has few at a time (read_window.h).

    // A call that may wait for long is no ordinary call. These two return false if they have refused it.
    [[nodiscard]] bool begin_wait(std::size_t calls, std::size_t bytes);
    [[nodiscard]] bool begin_wait_for_worker();
    void release_request();  // Undoes charge_request() and begin_wait().
    void release_slots();

  private:
    // The state of the call's next request.
    enum class State : std::uint8_t {
        idle,      // It has not asked for admission yet.
        queued,    // It waits in exactly one Admission.
        admitted,  // It may run. A stream of requests returns to `idle` with each one.
    };

    void queue_in(Admission<Call>& admission);
    [[nodiscard]] Admission<Call>& next_admission() const;
    [[nodiscard]] bool admit_stream_request();
    void leave_ordinary_calls();
    void enter_read_window();
    void leave_read_window();
    void admit_readers();

    Call& call_;
    Gateway& gateway_;
    const Flow flow_;                          // the host and the connection, which take turns in the queues
    std::size_t request_bytes_ = 0;            // as of the last try_admit()
    std::shared_ptr<ReadWindow<Call>> reads_;  // only with Method::reads
    std::function<void()> begin_large_read_;   // while a large read waits for its turn
    Quota::Charge kept_;                       // as of the last note_kept_size()
    // A wait is charged beyond the call's end, since the client library may still hold the request.
    Quota::Charge waiting_call_, waiting_bytes_;
    State state_ = State::idle;

    // The slots that the call holds, in any combination. An abandoned call keeps them until it is destroyed.
    bool holds_json_slot_ = false;               // in Gateway::json_calls
    bool holds_read_slot_ = false;               // in `reads_`
    std::optional<std::size_t> admitted_bytes_;  // in Gateway::admission, as an ordinary call
};

}  // namespace kvbus::etcd
