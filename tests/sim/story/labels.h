// Entries, requests and replies in a few words, for a block in a picture or a part of a sentence. Long keys
// and values are cut. Pure functions; oracle/describe.h has the whole of each.
#pragma once

#include <string>
#include <string_view>

#include "raft/types.h"
#include "recording/recording.h"
#include "sim/onlooker.h"
#include "wire/client_frames.h"

namespace kvbus::sim {

[[nodiscard]] std::string label_of(std::string_view key, std::string_view value);  // x = 1
[[nodiscard]] std::string label_of(const wire::RequestBody& request);  // empty: the library's own affair
[[nodiscard]] std::string label_of(const wire::Reply& reply);          // the same
[[nodiscard]] std::string label_of(const ClientFrame& frame);          // of its first request or reply

[[nodiscard]] recording::Entry entry_view(const raft::Entry& entry);
[[nodiscard]] recording::Message message_view(const PeerMessage& message);

// Rounded up, so that an act at this time comes after it.
[[nodiscard]] recording::Microseconds microseconds_of(Instant instant);

}  // namespace kvbus::sim
