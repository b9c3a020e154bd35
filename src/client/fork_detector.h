// Detects whether an object was inherited through fork(). The child has none of the client's threads, and
// their mutexes may be locked for ever. So an inherited object must neither wait nor lock. Any thread.
#pragma once

#include <cstdint>

#include <kvbus/error.h>

namespace kvbus::client {

class ForkDetector {
  public:
    ForkDetector();
    [[nodiscard]] bool is_inherited() const;  // makes no system call

  private:
    std::uint32_t generation_;
};

[[nodiscard]] Error inherited_error();

}  // namespace kvbus::client
