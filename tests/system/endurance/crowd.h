// A connection that nobody would call a client. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "bus/support/raw_connection.h"
#include "wire/client_frames.h"

namespace kvbus::endurance {

[[nodiscard]] inline std::string range_request(std::uint64_t id, std::string_view key,
                                               std::string_view range_end) {
    std::string bytes;
    wire::append_request(bytes, {.id = id,
                                 .timeout_ms = 0,
                                 .body = wire::RangeRequest{.query = {.key = key, .range_end = range_end}}});
    return bytes;
}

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
