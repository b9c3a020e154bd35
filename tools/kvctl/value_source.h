// Where a value comes from: the command line, a file, or stdin.
#pragma once

#include <istream>
#include <optional>
#include <string>

#include <kvbus/error.h>

namespace kvbus::kvctl {

struct ValueSource {
    std::optional<std::string> value = {};  // "-": stdin
    std::optional<std::string> file = {};   // "-": stdin
    bool is_literal = false;                // the value stood right behind --, so "-" is itself
};

// Neither a value nor a file: stdin, where nothing at all is an error unless stdin is a file. At most one
// byte more is read than a value may have. Errors: invalid_argument, of what the command line says; io;
// too_large.
[[nodiscard]] Result<std::string> read_value(const ValueSource& source, std::istream& in);

}  // namespace kvbus::kvctl
