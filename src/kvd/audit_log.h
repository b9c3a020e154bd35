// The audit log: one line of JSON for each record, in a file or in the node's log. The loop never waits for
// it.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include <kvbus/error.h>

#include "base/log_writer.h"
#include "node/node.h"

namespace kvbus::kvd {

[[nodiscard]] std::string audit_line(const node::AuditRecord& record, std::string_view node,
                                     std::chrono::system_clock::time_point time);

class AuditLog {
  public:
    // An empty path: the node's log. Errors: invalid_argument.
    [[nodiscard]] static Result<std::unique_ptr<AuditLog>> open(const std::string& path,
                                                                const std::string& node);
    ~AuditLog();  // waits a little for what is not written yet

    void write(const node::AuditRecord& record);

    void reopen();  // after the file was renamed

  private:
    std::string node_;
    std::string path_;
    int fd_ = -1;
    std::unique_ptr<LogWriter> file_;
};

}  // namespace kvbus::kvd
