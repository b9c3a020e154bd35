#include "wire/founding.h"

#include <charconv>

#include "base/check.h"

namespace kvbus::wire {
namespace {

constexpr std::string_view epoch_name = "(founding)";  // No member can have this name.

}  // namespace

MemberRecord record_of(const Epoch& epoch) {
    std::string numbers = std::to_string(epoch.index.value);
    if (epoch.preceding.index)
        numbers += " " + std::to_string(epoch.preceding.index.value) + " " +
                   std::to_string(epoch.preceding.term.value);
    return {NodeId{epoch.id}, std::string(epoch_name), numbers};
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
        Epoch& epoch = epochs.emplace_back(Epoch{record.id.value, {}});
        const char *next = record.peer_url.data(), *end = next + record.peer_url.size();
        for (std::uint64_t* number :
             {&epoch.index.value, &epoch.preceding.index.value, &epoch.preceding.term.value}) {
            next = std::from_chars(next, end, *number).ptr;
            if (next != end) ++next;
        }
    }
    return epochs;
}

Epoch newest_epoch_of(const raft::Membership& membership) {
    const std::vector<Epoch> epochs = epochs_of(membership);
    return epochs.empty() ? Epoch{} : epochs.back();
}

Epoch founding_of(const raft::Membership& membership) {
    const std::vector<Epoch> epochs = epochs_of(membership);
    return epochs.empty() ? Epoch{} : epochs.front();
}

}  // namespace kvbus::wire
