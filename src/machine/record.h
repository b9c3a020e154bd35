// One version of a key, as a view.
#pragma once

#include <cstdint>
#include <string_view>

#include <kvbus/types.h>

namespace kvbus::machine {

// A record of a machine, live or of the past, is valid until the next change of that machine.
struct Record {
    std::string_view key;
    std::string_view value;
    Revision create_revision;
    Revision mod_revision;
    std::uint64_t version = 0;  // 0: the key was deleted at mod_revision
    LeaseId lease{};

    friend bool operator==(const Record&, const Record&) = default;
};

// Far beyond any that was ever reached, and far from the end of what can be counted.
constexpr Revision revision_max{std::uint64_t{1} << 62};

// What a record must be, whatever came before it.
[[nodiscard]] constexpr bool makes_sense(const Record& record) {
    if (!record.mod_revision) return false;
    if (record.version == 0) return record.value.empty() && !record.create_revision && !record.lease;
    return record.create_revision && record.create_revision <= record.mod_revision &&
           record.version <= record.mod_revision.value;
}

}  // namespace kvbus::machine
