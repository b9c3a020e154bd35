// Reading files and stdin so that an error is not taken for their end, and is told with the system's reason.
#pragma once

#include <fstream>
#include <istream>
#include <optional>
#include <string>

#include <kvbus/error.h>

namespace kvbus::kvctl {

// The error names the file: "data.json cannot be read: No such file or directory".
[[nodiscard]] Result<std::ifstream> open_input(const std::string& path);

// Errors: io.
[[nodiscard]] Result<std::string> read_to_end(std::istream& in, const std::string& name);

// Why there was nothing more to read, when it is not the end. To be asked right after the read: the reason is
// in errno.
[[nodiscard]] std::optional<std::string> read_error(const std::istream& in);

}  // namespace kvbus::kvctl
