// The unsent bytes of a connection that carries one response at a time.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "etcd/http/byte_queue.h"
#include "etcd/http/http.h"

namespace kvbus::etcd {

class ResponseQueue : public ByteQueue {
  public:
    void move_to(std::string& out, std::size_t bytes_max) {
        const std::string_view piece = view().substr(0, bytes_max);
        out.append(piece);
        drop(piece.size());
    }

    // A writer that gets true waits until take_drained() is true.
    [[nodiscard]] bool is_congested(bool is_output_scarce) {
        if (size() < (is_output_scarce ? 1 : stream_unsent_max)) return false;
        return is_drain_awaited_ = true;
    }
    [[nodiscard]] bool take_drained() { return empty() && std::exchange(is_drain_awaited_, false); }

  private:
    bool is_drain_awaited_ = false;
};

}  // namespace kvbus::etcd
