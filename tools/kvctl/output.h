// Writing to stdout and stderr. For commands whose output does not wait for their end; the others return
// theirs.
#pragma once

#include <string>
#include <string_view>

namespace kvbus::kvctl {

[[nodiscard]] bool write_out(std::string_view text);  // at once; false: it could not be written
void write_error(std::string message);           // "Error: …", in one line that no terminal takes for more
void write_warning(const std::string& message);  // "Warning: …"
[[nodiscard]] std::size_t terminal_columns();    // of stdout; 0: it is no terminal

constexpr std::size_t usual_columns = 80;
constexpr const char* cannot_write =
    "the output cannot be written; is what reads it, or the disk, gone or full?";

}  // namespace kvbus::kvctl
