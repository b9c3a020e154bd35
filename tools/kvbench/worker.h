// Decides when the operations of one connection start: in a closed loop or in an open one.
#pragma once

#include <future>
#include <memory>

#include "kvbench/connection.h"
#include "kvbench/meter.h"

namespace kvbus::bench {

class Worker {
  public:
    virtual ~Worker() = default;

    // The future is ready when the last operation has ended. Only then may a started worker be destroyed.
    [[nodiscard]] virtual std::future<void> start(Instant now) = 0;
    virtual void stop() = 0;
    [[nodiscard]] virtual const Meter& meter() const = 0;
};

[[nodiscard]] std::unique_ptr<Worker> make_closed_loop(Source& source, Share share, Window& window);
[[nodiscard]] std::unique_ptr<Worker> make_open_loop(Source& source, Share share, Window& window);

}  // namespace kvbus::bench
