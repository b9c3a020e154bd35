// The connections of a Session: they carry its frames to the endpoints that it wants, and report what becomes
// of each connection. Owned by the thread of the session, which outlives them.
#pragma once

#include <cstddef>
#include <memory>

#include "client/connection.h"
#include "client/links/hosting.h"
#include "client/session.h"

namespace kvbus::client {

// One connection delivers this much in a turn. Decoded replies wait for their callbacks, and should stay in
// the processor's cache: otherwise a client gets slower just when it has fallen behind.
constexpr std::size_t bytes_per_turn_max = 128 << 10;

// `timeout` is that of the client's calls. Errors: io.
[[nodiscard]] Result<std::unique_ptr<Driven>> make_zmq_links(Session& session, Duration timeout, OwnKey key);
// Pipes serve either the client URLs of etcd's API, or all other endpoints in the place of ZeroMQ.
enum class PipesFor : std::uint8_t { native_endpoints, etcd_urls };
[[nodiscard]] std::unique_ptr<Driven> make_pipe_links(Session& session, PipeDialer dial, PipesFor kind);

}  // namespace kvbus::client
