// Finds this program's path, and builds commands that start it or a sibling. /proc/self/exe is wrong under a
// bundled dynamic loader, as in `ld.so --library-path lib bin/kvd`. Any thread.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace kvbus {

[[nodiscard]] std::filesystem::path own_program();  // absolute; empty without /proc

// `command` begins with the path of a program. If this process was started through a loader, returns the
// command behind that loader and its options; otherwise returns it unchanged.
[[nodiscard]] std::vector<std::string> through_own_loader(std::vector<std::string> command);

// Replaces this process by a new start of the program, with the arguments of main(). Returns if that fails.
void execute_again(char* const* argv);

// Returns a null-terminated array of pointers into `words`, for exec.
[[nodiscard]] std::vector<char*> argv_of(std::vector<std::string>& words);

}  // namespace kvbus
