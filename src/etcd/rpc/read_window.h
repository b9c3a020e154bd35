// Limits one connection's reads in flight by the size of their replies. That size is unknown beforehand, and
// a node sends replies faster than the API can forward them. Owned by the loop thread.
//
// The window begins small, and widens by one with each reply while replies are small.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>

#include "etcd/rpc/admission.h"

namespace kvbus::etcd {

constexpr std::size_t initial_reads = 16;
constexpr std::size_t reply_bytes_in_flight = 16 << 20;

template <class Waiter>
class ReadWindow : public Admission<Waiter> {
  public:
    ReadWindow() : Admission<Waiter>(initial_reads, SIZE_MAX) {}

    void replied(std::size_t bytes) {
        const std::size_t fitting = reply_bytes_in_flight / std::max<std::size_t>(bytes, 1);
        this->limit_calls(std::max(initial_reads, std::min(this->calls_max() + 1, fitting)));
    }

    // A reply that is sent in pages moves to this window, so that small reads do not wait for its last byte.
    [[nodiscard]] const std::shared_ptr<ReadWindow>& of_large_replies() {
        if (!large_) large_ = std::make_shared<ReadWindow>();
        return large_;
    }

  private:
    std::shared_ptr<ReadWindow> large_;
};

}  // namespace kvbus::etcd
