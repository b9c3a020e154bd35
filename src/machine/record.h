// One version of a key, as a view.
#pragma once

#include <cstdint>
#include <string_view>

#include <kvbus/types.h>

namespace kvbus::machine {

// A current or historical record is valid until the next change of its state machine.
struct Record {
    std::string_view key;
    std::string_view value;
    Revision create_revision;
    Revision mod_revision;
    std::uint64_t version = 0;  // 0: the key was deleted at mod_revision
    LeaseId lease{};

    friend bool operator==(const Record&, const Record&) = default;
};

// No cluster reaches this revision, and arithmetic on it cannot overflow.
constexpr Revision revision_max{std::uint64_t{1} << 62};

// Checks the rules that hold for a record regardless of its history.
[[nodiscard]] constexpr bool makes_sense(const Record& record) {
    if (!record.mod_revision) return false;
    if (record.version == 0) return record.value.empty() && !record.create_revision && !record.lease;
    return record.create_revision && record.create_revision <= record.mod_revision &&
           record.version <= record.mod_revision.value;
}

}  // namespace kvbus::machine
