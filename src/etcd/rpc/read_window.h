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

constexpr std::size_t reads_at_first = 16;
constexpr std::size_t reply_bytes_under_way = 16 << 20;

template <class Waiter>
class ReadWindow : public Admission<Waiter> {
  public:
    ReadWindow() : Admission<Waiter>(reads_at_first, SIZE_MAX) {}

    void replied(std::size_t bytes) {
        const std::size_t fitting = reply_bytes_under_way / std::max<std::size_t>(bytes, 1);
        this->limit_calls(std::max(reads_at_first, std::min(this->calls_max() + 1, fitting)));
    }
};

}  // namespace kvbus::etcd
