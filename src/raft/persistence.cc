#include "raft/persistence.h"

#include "base/check.h"
#include "base/sometimes.h"

namespace kvbus::raft {
namespace {

bool hard_state_is_submitted(const State& state) {
    const HardState& submitted = state.persistence.submitted;
    return submitted.term == state.term && submitted.vote == state.vote && submitted.record == state.record;
}

}  // namespace

bool hard_state_is_durable(const State& state) {
    return hard_state_is_submitted(state) && state.persistence.hard_state_written <= state.persistence.done;
}

std::optional<Write> take_write(State& state) {
    Persistence& disk = state.persistence;
    const bool stores_commit =
        std::exchange(disk.is_commit_wanted, false) && disk.submitted.commit < state.commit;
    const bool must_store =
        !hard_state_is_submitted(state) || state.install || state.log.has_unwritten() || stores_commit;
    if (!must_store && state.promises.empty()) return std::nullopt;

    if (!must_store) sometimes(Sometimes::promises_with_nothing_to_store);
    if (disk.issued > disk.done) sometimes(Sometimes::several_writes_in_flight);
    Write write;
    write.id = disk.issued = WriteId{disk.issued.value + 1};
    if (!hard_state_is_submitted(state)) disk.hard_state_written = write.id;
    write.install = std::exchange(state.install, std::nullopt);
    Log::Change change = state.log.begin_write(write.id);
    write.truncate_from = change.truncate_from;
    write.append = std::move(change.append);
    // The commit index is stored to shorten a restart, and causes a write of its own only on request.
    const HardState hard_state{state.term, state.vote, state.commit, state.record};
    if (must_store && hard_state != disk.submitted) write.hard_state = disk.submitted = hard_state;
    write.then_send = std::exchange(state.promises, {});
    return write;
}

void finish_writes(State& state, WriteId through) {
    Persistence& disk = state.persistence;
    KV_CHECK(through >= disk.done && through <= disk.issued,
             "a write was acknowledged that was never handed out");
    if (through.value > disk.done.value + 1) sometimes(Sometimes::several_writes_done_at_once);
    disk.done = through;
    state.log.finish_writes(through);
}

}  // namespace kvbus::raft
