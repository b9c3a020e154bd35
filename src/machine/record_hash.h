// A live record's contribution to the state hash. Pure.
#pragma once

#include <cstdint>

#include "machine/mix.h"

namespace kvbus::machine {

// `record` is a Record or a Value. The two hashes are hash_bytes() of its key and of its content.
[[nodiscard]] constexpr std::uint64_t hash_of_record(std::uint64_t key_hash, std::uint64_t content_hash,
                                                     const auto& record) {
    return mix(0, key_hash, content_hash, record.create_revision.value, record.mod_revision.value,
               record.version, record.lease.value);
}

}  // namespace kvbus::machine
