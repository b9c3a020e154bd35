#include "node/apply.h"

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <absl/container/inlined_vector.h>

#include "machine/auth.h"
#include "raft/membership.h"
#include "wire/batch.h"
#include "wire/members.h"

namespace kvbus::node {
namespace {

constexpr std::size_t group_max = 64;

// Empty for what is about no key, or about many.
std::string_view key_of(const machine::Command& command) {
    return std::visit(
        [](const auto& operation) -> std::string_view {
            if constexpr (requires { operation.key; }) return operation.key;
            return {};
        },
        command.operation);
}

void apply_members(machine::Machine& machine, const raft::Entry& entry) {
    if (machine.auth().state().nodes.empty()) return;
    const auto membership = wire::checked_membership(entry.data.view());
    if (!membership) return;
    const auto directory = wire::decode_directory(membership->directory.view());
    std::vector<std::string> names;
    for (const wire::MemberRecord& record : *directory)
        if (raft::is_member(*membership, record.id)) names.push_back(record.name);
    machine.change_members(names);
}

}  // namespace

Result<void> apply_entry(machine::Machine& machine, const raft::Entry& entry, const OnOutcome& on_outcome,
                         Revision last_revision) {
    if (entry.type == raft::EntryType::membership) apply_members(machine, entry);
    if (entry.type != raft::EntryType::commands) return {};
    wire::BatchReader batch(entry.data.view());
    if (batch.ok()) {
        machine.raise_level(batch.raised_to());
        machine.limit_history(batch.history_limits());
        machine.limit_memory(batch.memory_limits());
        machine.advance(batch.time());
    }
    // In groups, so that the look-ups of a group wait for memory together.
    for (bool has_more = true; has_more;) {
        absl::InlinedVector<machine::Command, group_max> commands;
        absl::InlinedVector<std::string_view, group_max> keys;
        while (has_more && commands.size() < group_max) {
            has_more = batch.read(commands.emplace_back());
            if (!has_more) commands.pop_back();
        }
        for (const auto& command : commands)
            if (const auto key = key_of(command); !key.empty()) keys.push_back(key);
        machine.prefetch(keys);
        for (const auto& command : commands) {
            if (last_revision && machine.revision() >= last_revision) return {};
            const auto outcome = machine.apply(command);
            if (on_outcome) on_outcome(command, outcome);
        }
    }
    if (batch.ok()) return {};
    return Error{Code::damaged,
                 "log entry " + std::to_string(entry.id.index.value) +
                     " is no batch of commands: written by a newer kvbus, or damaged; start the "
                     "version that wrote it, or rebuild this member from the others"};
}

}  // namespace kvbus::node
