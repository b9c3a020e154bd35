#include "sim/story/node_view.h"

#include <algorithm>
#include <string_view>

#include "raft/state.h"
#include "sim/story/labels.h"

namespace kvbus::sim {
namespace {

recording::Process process_of(const Replica& replica) {
    using recording::Process;
    if (!replica.has_joined()) return Process::absent;
    if (replica.is_removed()) return Process::removed;
    if (!replica.is_up()) return Process::off;
    return replica.is_paused() ? Process::paused : Process::running;
}

recording::Disk disk_of(Replica& replica) {
    using recording::Disk;
    if (replica.is_damaged()) return Disk::lost;
    if (replica.disk().is_stalled()) return Disk::stalled;
    if (replica.disk().lacks_room()) return Disk::full;
    return replica.disk().is_slow() ? Disk::slow : Disk::good;
}

// The disk may still hold entries that a write in flight replaces.
Index durable_of(const scenario::MemoryDisk& disk) {
    Index index = std::min(disk.durable().last(), disk.written().last());
    while (index > disk.written().log_start.index &&
           disk.durable().id_at(index) != disk.written().id_at(index))
        index = index - 1;
    return index;
}

std::vector<std::uint64_t> numbers_of(const std::vector<NodeId>& nodes) {
    std::vector<std::uint64_t> numbers;
    numbers.reserve(nodes.size());
    for (const NodeId node : nodes)
        numbers.push_back(node.value);
    return numbers;
}

std::string keys_of(const machine::Machine& machine) {
    constexpr std::string_view nul{"\0", 1};
    const machine::RangeResult all = machine.range({.key = nul, .range_end = nul, .limit = 2});
    std::string text;
    for (const machine::Record& record : all.records)
        text += (text.empty() ? "" : ", ") + label_of(record.key, record.value);
    return all.more ? text + ", …" : text;
}

}  // namespace

recording::Node node_view(Replica& replica) {
    const scenario::MemoryDisk& disk = replica.disk().image();
    const scenario::MemoryDisk::Stored& written = disk.written();
    recording::Node view{.process = process_of(replica),
                         .disk = disk_of(replica),
                         .term = written.hard_state.term.value,
                         .vote = written.hard_state.vote.value,
                         .last = written.last().value,
                         .durable = durable_of(disk).value,
                         .commit = written.hard_state.commit.value,
                         .snapshot = written.snapshot ? written.snapshot->last.index.value : 0};
    if (!replica.is_up()) return view;
    const raft::State& state = replica.node()->core().state();
    view.role = static_cast<recording::Role>(state.kind);
    view.term = state.term.value;
    view.vote = state.vote.value;
    view.leader = state.leader.value;
    view.commit = std::min(state.applied.value, view.last);
    view.confirms_reads = state.leadership && state.leadership->read_round;
    if (!state.leadership && state.election.deadline < never)
        view.timeout = microseconds_of(replica.when(state.election.deadline));
    view.voters = numbers_of(state.membership().voters);
    view.outgoing = numbers_of(state.membership().outgoing);
    view.learners = numbers_of(state.membership().learners);
    view.keys = keys_of(replica.node()->machine());
    return view;
}

}  // namespace kvbus::sim
