// The calls of Native/Connect, which carry the native protocol over etcd's port. Each has its own pipe to the
// node, so a client's session keeps its guarantees across members. Owned by the loop thread.
//
// Invariant: every turn empties the pipes, so a client that does not read holds none of the node's memory.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>

#include "base/poll_set.h"
#include "base/wake.h"

namespace kvbus::etcd {

// The node visits every pipe in each turn.
constexpr std::size_t native_streams_max = 512;

class NativeStream;

class NativeStreams {
  public:
    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline(const std::function<Instant()>& now) const;
    void turn(const PollSet& polled);

  private:
    friend class NativeStream;

    [[nodiscard]] bool has_capacity() const;

    std::list<NativeStream*> streams_;
    std::shared_ptr<Wake> wake_ = std::make_shared<Wake>();
    std::size_t unread_bytes_ = 0;  // Upper bound on the bytes that the node has not read.
};

}  // namespace kvbus::etcd
