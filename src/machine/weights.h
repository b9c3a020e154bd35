// The sizes that count toward replicated limits, such as those on history and saved replies. All members must
// decide alike on any compiler, so these are the struct sizes of the first release, frozen as numbers.
#pragma once

#include <cstdint>

namespace kvbus::machine::weights {

constexpr std::uint64_t key = 44;     // Excludes the key's bytes.
constexpr std::uint64_t value = 56;   // Excludes the value's bytes.
constexpr std::uint64_t change = 24;  // Counts for each change in the history.
constexpr std::uint64_t answer = 48;  // Counts for each saved reply.
constexpr std::uint64_t record = 96;  // Counts for each record of a reply, excluding key and value.

// What Machine::memory_bytes() adds to the contents. A live key has two records and a place in two indexes.
constexpr std::uint64_t live_key = 152;
constexpr std::uint64_t lease = 256;
constexpr std::uint64_t session = 512;

}  // namespace kvbus::machine::weights
