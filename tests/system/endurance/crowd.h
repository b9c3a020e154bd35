// A connection that nobody would call a client. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "bus/support/raw_connection.h"

namespace kvbus::endurance {

[[nodiscard]] std::string range_request(std::uint64_t id, std::string_view key, std::string_view range_end);

// A client that asks for more than it takes in.
class SlowReader {
  public:
    SlowReader(std::uint16_t port, std::string request);

    void ask() { to_send_ += request_; }
    void read(std::size_t bytes_max);

  private:
    bus::test::RawConnection connection_;
    std::string request_;
    std::string to_send_;
};

}  // namespace kvbus::endurance
