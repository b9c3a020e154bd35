#include "wire/founding/founding.h"

#include <algorithm>
#include <charconv>

#include "base/check.h"

namespace kvbus::wire {
namespace {

constexpr std::string_view founding_name = "(founding)";  // no member can have this name

}  // namespace

MemberRecord record_of(const Founding& founding) {
    return {NodeId{founding.id}, std::string(founding_name), std::to_string(founding.index.value)};
}

bool is_founding(const MemberRecord& record) {
    return record.name == founding_name;
}

Founding founding_of(const raft::Membership& membership) {
    const auto directory = decode_directory(membership.directory.view());
    KV_CHECK(directory.ok(), "the directory was checked before it came into the log");
    const auto record = std::ranges::find_if(*directory, is_founding);
    if (record == directory->end()) return {};
    Founding founding{record->id.value, {}};
    const std::string& index = record->peer_url;
    std::from_chars(index.data(), index.data() + index.size(), founding.index.value);
    return founding;
}

}  // namespace kvbus::wire
