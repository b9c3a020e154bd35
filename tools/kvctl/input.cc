#include "kvctl/input.h"

#include <cerrno>
#include <cstdio>
#include <iostream>
#include <system_error>

namespace kvbus::kvctl {

Result<std::ifstream> open_input(const std::string& path) {
    errno = 0;
    std::ifstream file(path, std::ios::binary);
    if (file) file.peek();  // a directory opens like a file
    if (!file.is_open() || file.bad()) {
        return Error{Code::invalid_argument,
                     path + " cannot be read: " + std::generic_category().message(errno)};
    }
    file.clear();  // an empty file is at its end already
    return file;
}

Result<std::string> read_to_end(std::istream& in, const std::string& name) {
    std::string bytes;
    for (std::string block(1 << 20, '\0'); in;)
        bytes.append(block, 0, static_cast<std::size_t>(in.read(block.data(), std::ssize(block)).gcount()));
    if (const auto why = read_error(in)) return Error{Code::io, name + " cannot be read: " + *why};
    return bytes;
}

// std::cin reads through stdio, which alone knows of an error there.
std::optional<std::string> read_error(const std::istream& in) {
    const int number = errno;
    const bool failed = in.bad() || (in.rdbuf() == std::cin.rdbuf() && std::ferror(stdin) != 0);
    if (!failed) return std::nullopt;
    return std::generic_category().message(number);
}

}  // namespace kvbus::kvctl
