#include "kvctl/value_source.h"

#include <iostream>

#include <sys/stat.h>
#include <unistd.h>

#include "kvctl/input.h"
#include "wire/limits.h"

namespace kvbus::kvctl {
namespace {

Result<std::string> read_all(std::istream& in, const std::string& name) {
    constexpr std::size_t bytes_max = wire::limits::value_bytes_max;
    std::string value;
    for (std::string block(64 << 10, '\0'); in && value.size() <= bytes_max;)
        value.append(block, 0, static_cast<std::size_t>(in.read(block.data(), std::ssize(block)).gcount()));
    if (const auto reason = read_error(in))
        return Error{Code::io, name + " cannot be read to its end: " + *reason};
    if (value.size() <= bytes_max) return value;
    return Error{Code::too_large, name + " has more than " + std::to_string(bytes_max) +
                                      " bytes, the most that a value may have"};
}

// An empty pipe, or cron's /dev/null, rather tells of a command that failed or of a variable that is not set.
bool may_be_empty(const ValueSource& source, const std::istream& in) {
    struct stat state {};
    return &in == &std::cin && (source.file || (fstat(STDIN_FILENO, &state) == 0 && S_ISREG(state.st_mode)));
}

}  // namespace

Result<std::string> read_value(const ValueSource& source, std::istream& in) {
    const auto wrong = [](std::string message) { return Error{Code::invalid_argument, std::move(message)}; };
    if (source.file && source.value) return wrong("--file and VALUE are two values; choose one");
    if (source.file && *source.file != "-") {
        auto file = open_input(*source.file);
        if (!file.ok()) return wrong("--file: " + file.error().message);
        return read_all(*file, "--file: " + *source.file);
    }
    if (source.value && (source.is_literal || *source.value != "-")) return *source.value;
    auto value = read_all(in, "stdin");
    if (value.ok() && value->empty() && !may_be_empty(source, in))
        return wrong("no VALUE, and nothing on stdin; for an empty value say \"\"");
    return value;
}

}  // namespace kvbus::kvctl
