#include "node/auth/logged_restrictions.h"

#include <utility>
#include <variant>

#include "base/mutant.h"
#include "machine/users/restrictions.h"
#include "wire/batch.h"

namespace kvbus::node {

// An entry is decided once it is applied, or once an entry of a later term is.
void LoggedRestrictions::update() {
    const raft::EntryId applied = replica_.applied;
    if (applied.index >= last_restriction_.index || applied.term > last_restriction_.term)
        restricted_.reset();
    const bool has_leader = replica_.role.leader.value != 0;
    if (std::exchange(had_leader_, has_leader) && !has_leader &&
        !mutated(Mutant::logged_restrictions_ignored))
        scan_log();
}

// The changes are replayed, so that one which the state machine would refuse restricts nobody.
void LoggedRestrictions::scan_log() {
    const machine::Machine& machine = replica_.machine;
    restricted_.reset();
    std::optional<machine::Auth> replayed;
    std::optional<AuthState> restricted;
    last_restriction_ = {};
    for (const raft::Entry& entry : replica_.core.unapplied()) {
        if (entry.type != raft::EntryType::commands) continue;
        wire::BatchReader batch(entry.data.view());
        for (machine::Command command; batch.read(command); command = {}) {
            const auto* change = std::get_if<machine::ChangeAuth>(&command.operation);
            if (change == nullptr) continue;
            Result<machine::Auth> next = machine.auth_after(replayed ? *replayed : machine.auth(), command);
            if (!next) continue;
            replayed = std::move(*next);
            if (!restricted) restricted = machine.auth().state();
            if (machine::apply_restriction(*restricted, *change->change)) last_restriction_ = entry.id;
        }
    }
    if (restricted && last_restriction_.index) restricted_.emplace(std::move(*restricted));
}

}  // namespace kvbus::node
