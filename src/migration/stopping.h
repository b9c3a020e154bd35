// Has etcd stopped, and waits for the proof. A fenced member would still serve reads and renew leases, which
// would be stale as soon as kvbus is open.
#pragma once

#include <optional>

#include <sys/types.h>

#include "migration/members/etcd_members.h"

namespace kvbus::migration {

class EtcdStop {
  public:
    explicit EtcdStop(const Options& options) : options_(&options) {}

    // Starts the command of --stop-etcd, if there is one. etcd is fenced at this revision.
    // Errors: those of EtcdMembers::running(), timeout, io (the command has failed), connection (no proof is
    // possible).
    [[nodiscard]] Result<void> await(EtcdMembers& etcd, Revision revision);
    // Whether members may have been stopped, by the command or by the operator.
    [[nodiscard]] bool has_begun() const { return has_begun_; }
    // The command may have more to do after etcd has stopped.
    void await_command() const;
    // Kills the command and its children.
    void cancel_command() const;

  private:
    [[nodiscard]] Result<void> start_command();
    // None: it still runs. 0 also if there is no command.
    [[nodiscard]] std::optional<int> command_status(int wait_options) const;

    const Options* options_;
    bool has_begun_ = false;
    pid_t command_ = 0;  // once it is started
};

}  // namespace kvbus::migration
