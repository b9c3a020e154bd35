#include "wire/batch.h"

#include <variant>

#include "wire/big_endian.h"
#include "wire/prefetch.h"
#include "wire/reader.h"
#include "wire/schema/records.h"
#include "wire/schema/requests.h"
#include "wire/writer.h"

namespace kvbus::wire {
namespace {

constexpr std::size_t time_offset = 3;  // in a BatchHead: behind the array, the version and the tag

// Whoever proposes a grant draws the id: from here on it is the same on every node.
bool lacks_lease(const machine::Command& command) {
    const auto* grant = std::get_if<machine::LeaseGrant>(&command.operation);
    return grant != nullptr && !grant->lease;
}

// Takes the first command off `bytes`. False when they do not begin with a valid one.
bool read_command(std::string_view& bytes, machine::Command& command) {
    Reader<Cursor> reader("command", bytes);
    reader.array([&](auto& io) { fields(io, command); });
    bytes = reader.rest();
    return reader.ok();
}

}  // namespace

void append_command(std::string& out, const machine::Command& command) {
    append_array(out, [&](auto& io) { fields(io, command); });
}

std::optional<machine::Command> take_command(std::string_view& bytes) {
    std::optional<machine::Command> command(std::in_place);
    if (!read_command(bytes, *command)) command.reset();
    return command;
}

std::size_t command_bytes_max(const machine::Command& command) {
    constexpr std::size_t head_bytes_max = 15;  // version, id and timeout of a request
    return head_bytes_max + array_bytes_max([&](auto& io) { fields(io, command); });
}

BatchBuilder::BatchBuilder(const machine::HistoryLimits& limits, machine::Level raised_to,
                           const machine::MemoryLimits& memory)
    : limits_(limits), raised_to_(raised_to), memory_(memory) {
    clear();
}

void BatchBuilder::add(const machine::Command& command) {
    append_command(bytes_, command);
    ++commands_;
}

std::string_view BatchBuilder::finish(machine::ClusterTime time) {
    store_big_endian(bytes_.data() + time_offset, static_cast<std::uint64_t>(time.count()));
    return bytes_;
}

void BatchBuilder::clear() {
    bytes_.clear();
    const BatchHead head{.history = limits_, .raised_to = raised_to_, .memory = memory_};
    append_array(bytes_, [&](auto& io) { fields(io, head); });
    commands_ = 0;
}

BatchReader::BatchReader(std::string_view bytes) {
    BatchHead head;
    Reader<Cursor> reader("batch", bytes);
    reader.array([&](auto& io) { fields(io, head); });
    time_ = head.time.value;
    history_limits_ = head.history;
    raised_to_ = head.raised_to;
    memory_ = head.memory;
    ok_ = reader.ok();
    if (ok_) rest_ = reader.rest();
}

std::optional<machine::Command> BatchReader::next() {
    std::optional<machine::Command> command(std::in_place);
    if (!read(*command)) command.reset();
    return command;
}

bool BatchReader::read(machine::Command& fresh) {
    if (rest_.empty()) return false;
    const std::size_t before = rest_.size();
    ok_ = read_command(rest_, fresh) && !lacks_lease(fresh);
    prefetch_ahead(rest_, before - rest_.size());
    if (!ok_) rest_ = {};
    return ok_;
}

}  // namespace kvbus::wire
