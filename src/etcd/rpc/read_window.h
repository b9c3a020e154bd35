// Limits one connection's reads in flight by the size of their replies. That size is unknown beforehand, and
// a node sends replies faster than the API can forward them. Owned by the loop thread.
//
// The window begins small, and widens by one with each reply while replies are small.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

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
};

}  // namespace kvbus::etcd
