// Copies bytes between two sockets, of which one may speak TLS. Each relay has its own thread, so a
// snapshot's encryption delays no heartbeat.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/time.h"
#include "etcd/http/tls.h"
#include "net/descriptor.h"

namespace kvbus::launcher {

struct Stream {
    Descriptor socket;
    std::optional<etcd::TlsStream> tls{};

    // These two never wait.
    [[nodiscard]] etcd::Transfer read(std::span<char> room);
    [[nodiscard]] etcd::Transfer write(std::string_view bytes);

    // Without its end. None: the stream closed, the time passed, or the line is too long.
    [[nodiscard]] std::optional<std::string> read_line(Instant deadline);
    [[nodiscard]] bool write_all(std::string_view bytes, Instant deadline);
};

// Returns when either side closes, or when `may_go_on`, which it asks about once a second, says no.
void relay(Stream& one, Stream& other, const std::function<bool()>& may_go_on);

}  // namespace kvbus::launcher
