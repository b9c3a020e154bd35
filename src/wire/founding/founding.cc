#include "wire/founding/founding.h"

#include <charconv>

#include "base/check.h"

namespace kvbus::wire {
namespace {

constexpr std::string_view epoch_name = "(founding)";  // No member can have this name.

}  // namespace

MemberRecord record_of(const Epoch& epoch) {
    return {NodeId{epoch.id}, std::string(epoch_name), std::to_string(epoch.index.value)};
}

bool is_epoch(const MemberRecord& record) {
    return record.name == epoch_name;
}

std::vector<Epoch> epochs_of(const raft::Membership& membership) {
    const auto directory = decode_directory(membership.directory.view());
    KV_CHECK(directory.ok(), "the directory was checked before it came into the log");
    std::vector<Epoch> epochs;
    for (const MemberRecord& record : *directory) {
        if (!is_epoch(record)) continue;
        epochs.push_back({record.id.value, {}});
        const std::string& index = record.peer_url;
        std::from_chars(index.data(), index.data() + index.size(), epochs.back().index.value);
    }
    return epochs;
}

Epoch founding_of(const raft::Membership& membership) {
    const std::vector<Epoch> epochs = epochs_of(membership);
    return epochs.empty() ? Epoch{} : epochs.front();
}

}  // namespace kvbus::wire
