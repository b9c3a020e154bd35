// Reads the configuration file anew while the node runs. A file with any mistake changes nothing. Owned by
// the loop thread; the file is read on another, since that may take any time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/inspect.h>

#include "base/mailbox.h"
#include "kvd/command_line.h"

namespace kvbus::kvd {

class Reloader {
  public:
    explicit Reloader(const CommandLine& line);

    void begin();
    [[nodiscard]] int fd() const { return results_->fd(); }
    // Once fd() is readable. Logs each change, or why there is none. Of the result only that may be used
    // which changes_while_running().
    [[nodiscard]] std::optional<Config> finish();

    [[nodiscard]] std::vector<NodeSetting> settings() const;
    [[nodiscard]] const Flags& flags_in_force() const { return in_force_.flags; }

  private:
    struct Loaded {
        GivenSettings written;   // as the next start will have them
        GivenSettings in_force;  // from now on
        Config config;           // of the latter
    };
    [[nodiscard]] static Result<Loaded> load(const GivenSettings& without_file, const std::string& path,
                                             GivenSettings in_force);
    void log_changes(const Loaded& loaded) const;

    const CommandLine& line_;
    GivenSettings in_force_;
    GivenSettings written_;
    bool is_loading_ = false;
    bool loads_again_ = false;
    std::shared_ptr<Mailbox<Result<Loaded>>> results_ = std::make_shared<Mailbox<Result<Loaded>>>(1);
};

}  // namespace kvbus::kvd
