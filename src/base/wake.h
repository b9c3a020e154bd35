// Wakes a thread that waits in poll(): an eventfd behind two calls. One thread waits, any thread wakes.
#pragma once

#include "base/descriptor.h"

namespace kvbus {

class Wake {
  public:
    Wake();

    [[nodiscard]] int fd() const { return event_.fd(); }  // readable after wake() until clear()
    void wake();                                          // one syscall
    void clear();  // one syscall; call before looking at what the wake was for

  private:
    const Descriptor event_;
};

}  // namespace kvbus
