// Waits until no member of etcd answers. A fenced member would still serve reads and renew leases, which
// would be stale as soon as kvbus is open.
#pragma once

#include <optional>
#include <vector>

#include <sys/types.h>

#include "migration/source.h"

namespace kvbus::migration {

class EtcdStop {
  public:
    // Connects to the URLs of --from and to those that the members advertise, as far as they answer from
    // here.
    [[nodiscard]] static Result<EtcdStop> prepare(const Options& options, Source& source);

    // Starts the command of --stop-etcd, if there is one. etcd is fenced at this revision.
    // Errors: compare_failed (etcd takes writes again), timeout, io (the command has failed), closed.
    [[nodiscard]] Result<void> await(Revision revision);
    // etcd takes seconds to exit after it has stopped answering.
    void await_command() const;
    // Kills the command and its children. Returns whether it was started.
    [[nodiscard]] bool cancel_command() const;
    [[nodiscard]] std::vector<EtcdUrl> urls() const;  // of all members that have answered

  private:
    struct Member {
        EtcdUrl url;
        std::optional<Source> connection{};
        bool has_reported_fence = false;
    };
    EtcdStop(const Options& options, Source& source) : options_(&options), source_(&source) {}
    // None: it does not answer as a member of this etcd.
    [[nodiscard]] Result<std::optional<pb::StatusReply>> status_of(Member& member);
    // The URLs of the members that still answer.
    [[nodiscard]] Result<std::string> check_members(Revision revision);
    [[nodiscard]] Result<void> start_command();
    [[nodiscard]] bool has_command_failed(int wait_options) const;

    const Options* options_;
    Source* source_;
    std::vector<Member> members_;
    pid_t command_ = 0;  // once it is started
};

}  // namespace kvbus::migration
