// Opens the history on disk in a member's data directory. Owned by the loop thread.
//
// A member runs without a history that cannot be opened, and logs why.
#pragma once

#include <memory>
#include <optional>

#include "kvd/config.h"
#include "storage/history/history_thread.h"

namespace kvbus::kvd {

// `disk_bytes` is the capacity of the data directory's filesystem.
[[nodiscard]] storage::HistoryBounds history_bounds(const Config& config, std::uint64_t disk_bytes);

class HostedHistory {
  public:
    explicit HostedHistory(const Config& config) : dir_(config.data_dir / "history") {}

    // Call it before startup applies an entry, which may compact changes that a crash has left unrecorded.
    void will_replay(machine::Machine& machine);
    // `is_new`: the data directory has no log yet, or was just restored, so earlier files belong to other
    // data.
    void start(const Config& config, machine::Machine& machine, bool is_new);

    void connect(node::Config& node, const Config& config) const;
    void add_figures(wire::NodeStatus& status) const;
    [[nodiscard]] storage::HistoryThread* thread() const { return thread_.get(); }

  private:
    [[nodiscard]] bool exists() const;

    const std::filesystem::path dir_;
    std::optional<Result<storage::HistoryFiles>> files_;  // Until start().
    bool has_looked_ = false;
    bool records_ = false;
    std::unique_ptr<storage::HistoryThread> thread_;
};

}  // namespace kvbus::kvd
