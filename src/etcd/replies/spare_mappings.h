// The memory of large replies that were sent a moment ago. A client that lists in pages asks again soon, and
// fresh pages would take a quarter of that request's CPU time. Any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <mutex>
#include <span>
#include <vector>

#include "base/time.h"

namespace kvbus::etcd {

class SpareMappings {
  public:
    using Mapping = std::span<char>;
    static constexpr std::size_t spare_bytes_max = 256 << 20;
    static constexpr Duration kept_for = std::chrono::seconds{3};

    SpareMappings() = default;
    ~SpareMappings() { shrink_to(0); }
    SpareMappings(const SpareMappings&) = delete;
    SpareMappings& operator=(const SpareMappings&) = delete;

    // The mapping may hold the bytes of an earlier reply. It is empty if the system has no memory.
    [[nodiscard]] Mapping take(std::size_t size);
    void give_back(Mapping mapping);

    void shrink_to(std::size_t bytes);
    void tick(Instant now);  // Releases all mappings once none has been given back for `kept_for`.

  private:
    std::mutex mutex_;
    std::vector<Mapping> spares_;
    std::size_t bytes_ = 0;
    Instant release_at_ = never;  // While it is `never`, the next tick sets it.
};

}  // namespace kvbus::etcd
