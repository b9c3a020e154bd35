// Writes each audit record as a line of JSON, to a file or the node's log, without blocking the loop.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include <kvbus/error.h>

#include "base/descriptor.h"
#include "base/log_writer.h"
#include "node/node.h"

namespace kvbus::kvd {

[[nodiscard]] std::string audit_line(const node::AuditRecord& record, std::string_view node,
                                     std::chrono::system_clock::time_point time);

class AuditLog {
  public:
    // An empty path selects the node's log. Errors: invalid_argument.
    [[nodiscard]] static Result<std::unique_ptr<AuditLog>> open(const std::string& path,
                                                                const std::string& node);
    // The part of open() that can fail; it starts no thread. A pipe without a reader is refused.
    [[nodiscard]] static Result<Descriptor> open_file(const std::string& path);
    ~AuditLog();  // Waits briefly for unwritten records.

    void write(const node::AuditRecord& record);

    void reopen();  // Call it after log rotation.

  private:
    std::string node_;
    std::string path_;
    int fd_ = -1;
    std::unique_ptr<LogWriter> file_;
};

}  // namespace kvbus::kvd
