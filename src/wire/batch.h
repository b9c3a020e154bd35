// The content of one log entry: cluster time, the limits of history and memory when they are not the usual
// ones, the level that the cluster has from here on when it is raised, and a batch of commands, as msgpack
// values back to back ([version, time_ns, …], then one array per command). Commands are self-contained, so
// that a batch is built by appending and the same bytes are forwarded between nodes.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "machine/command.h"
#include "machine/machine.h"

namespace kvbus::wire {

void append_command(std::string& out, const machine::Command& command);
// Takes the first command off `bytes`, with views into them. Nothing when they do not begin with a valid one.
[[nodiscard]] std::optional<machine::Command> take_command(std::string_view& bytes);

class BatchBuilder {
  public:
    // Opens a batch. Cluster time is filled in by finish(), when the batch is proposed.
    explicit BatchBuilder(const machine::HistoryLimits& limits = {}, machine::Level raised_to = {},
                          const machine::MemoryLimits& memory = {});

    void add(const machine::Command& command);
    [[nodiscard]] std::size_t commands() const { return commands_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_.size(); }
    [[nodiscard]] bool empty() const { return commands_ == 0; }
    [[nodiscard]] const machine::HistoryLimits& history_limits() const { return limits_; }
    [[nodiscard]] const machine::MemoryLimits& memory_limits() const { return memory_; }

    // The bytes of the entry; valid until the next call. The builder is empty after clear().
    [[nodiscard]] std::string_view finish(machine::ClusterTime time);
    void clear();

  private:
    machine::HistoryLimits limits_;
    machine::Level raised_to_;
    machine::MemoryLimits memory_;
    std::string bytes_;
    std::size_t commands_ = 0;
};

// Reads a batch. ok() is false after bytes that are no batch: in a committed entry that is damage or a bug.
class BatchReader {
  public:
    explicit BatchReader(std::string_view bytes);

    [[nodiscard]] bool ok() const { return ok_; }
    [[nodiscard]] machine::ClusterTime time() const { return time_; }
    [[nodiscard]] const machine::HistoryLimits& history_limits() const { return history_limits_; }
    [[nodiscard]] const machine::MemoryLimits& memory_limits() const { return memory_; }
    [[nodiscard]] machine::Level raised_to() const { return raised_to_; }  // none: the level stays
    [[nodiscard]] std::optional<machine::Command> next();  // nothing at the end, or when !ok()
    // The same into a command that was just constructed, since one is large to move. False: drop it.
    [[nodiscard]] bool read(machine::Command& fresh);

  private:
    std::string_view rest_;
    machine::ClusterTime time_{};
    machine::HistoryLimits history_limits_;
    machine::Level raised_to_;
    machine::MemoryLimits memory_;
    bool ok_ = true;
};

}  // namespace kvbus::wire
