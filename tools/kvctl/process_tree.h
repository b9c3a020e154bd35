// A process and those that descend from it, as /proc shows them. A process group would be simpler, but it
// takes the terminal away from a command. One thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <sys/types.h>

namespace kvbus::kvctl {

class ProcessTree {
  public:
    // Finds the descendants of `root` (0: none) and of those found before. They stay in the tree when their
    // parent ends.
    void refresh(pid_t root);
    [[nodiscard]] std::vector<pid_t> descendants() const;  // as of the last refresh

  private:
    std::map<pid_t, std::string> started_;  // The start time detects a reused pid.
};

}  // namespace kvbus::kvctl
