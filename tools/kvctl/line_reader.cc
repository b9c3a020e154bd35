#include "kvctl/line_reader.h"

namespace kvbus::kvctl {

Result<std::optional<std::string>> LineReader::next() {
    std::optional<char> byte = in_.next();
    if (!byte && !in_.error()) return std::optional<std::string>{};
    ++number_;
    std::string line;
    for (; byte && *byte != '\n'; byte = in_.next()) {
        if (line.size() == line_bytes_max) {
            return Error{Code::invalid_argument, place() + "it is longer than " +
                                                     std::to_string(line_bytes_max) +
                                                     " bytes, which no request needs"};
        }
        line += *byte;
    }
    // What there is of the line may be any part of it.
    if (!byte && in_.error()) return *in_.error();
    if (line.starts_with(byte_order_mark)) line.erase(0, byte_order_mark.size());
    if (line == dos_end_of_file) line.clear();
    return std::optional<std::string>(std::move(line));
}

}  // namespace kvbus::kvctl
