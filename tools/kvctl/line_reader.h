// The lines of a stream, one at a time, none longer than the largest request could make it.
#pragma once

#include <cstddef>
#include <istream>
#include <optional>
#include <string>

#include <kvbus/error.h>

#include "kvctl/text/text_input.h"
#include "wire/limits.h"

namespace kvbus::kvctl {

class LineReader {
  public:
    // The longest key and value, each byte written as \xNN, fit.
    static constexpr std::size_t line_bytes_max = 4 * wire::limits::request_bytes_max;

    explicit LineReader(std::istream& in) : in_(in) {}

    // Without its newline; none at the end. The last line needs no newline, but an error is no end.
    [[nodiscard]] Result<std::optional<std::string>> next();
    [[nodiscard]] std::size_t number() const { return number_; }  // of the line that was read last, from 1
    [[nodiscard]] std::string place() const { return "line " + std::to_string(number_) + ": "; }

  private:
    TextInput in_;
    std::size_t number_ = 0;
};

}  // namespace kvbus::kvctl
