// Reloads the configuration file while the node runs. An invalid file changes nothing. Owned by the loop
// thread; another thread reads the file, since reading may block.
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
    // Call it once fd() is readable. It logs each change, or why there is none. Use only those settings of
    // the result that change while the member runs.
    [[nodiscard]] std::optional<Config> finish();

    [[nodiscard]] std::vector<NodeSetting> settings() const;
    [[nodiscard]] const Flags& flags_in_force() const { return in_force_.flags; }

  private:
    struct Loaded {
        GivenSettings written;   // the settings of the next start
        GivenSettings in_force;  // the settings in effect from now on
        Config config;           // parsed from `in_force`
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
