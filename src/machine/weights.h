// What things count in limits that decide what a command does: how far history is compacted, and whether a
// client has left too many answers unread. All nodes must decide the same, whatever compiler built them. So
// these are numbers, and no sizes of structs, though that is what they were when the first release was built.
#pragma once

#include <cstdint>

namespace kvbus::machine::weights {

constexpr std::uint64_t key = 44;     // beside its name
constexpr std::uint64_t value = 56;   // beside its content
constexpr std::uint64_t change = 24;  // in the history
constexpr std::uint64_t answer = 48;  // that is kept for its client
constexpr std::uint64_t record = 96;  // of an answer, beside its key and value

// What Machine::memory_bytes() adds to the contents. A live key has two records and a place in two indexes.
constexpr std::uint64_t live_key = 152;
constexpr std::uint64_t lease = 256;
constexpr std::uint64_t session = 512;

}  // namespace kvbus::machine::weights
