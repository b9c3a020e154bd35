// Splits a stream of JSON into its records, in bounded memory. Records are objects, in any layout: one after
// the other, in an array, or under "kvs" as `get -w json` prints them. The caller parses each. One thread.
#pragma once

#include <istream>
#include <optional>
#include <string>

#include <kvbus/error.h>

#include "kvctl/text/text_input.h"
#include "wire/limits.h"

namespace kvbus::kvctl {

class JsonRecords {
  public:
    // The longest key and value, each byte written as \u00NN, fit.
    static constexpr std::size_t record_bytes_max = 6 * wire::limits::request_bytes_max;

    explicit JsonRecords(std::istream& in) : in_(in) {}

    // Returns nothing at the end. Errors name the line.
    [[nodiscard]] Result<std::optional<std::string>> next();
    // Where the last record began.
    [[nodiscard]] std::string place() const { return "line " + std::to_string(record_line_) + ": "; }

  private:
    [[nodiscard]] std::optional<char> next_byte();
    [[nodiscard]] Result<std::optional<std::string>> rest_of_object();
    [[nodiscard]] Error refusal(const std::string& reason) const;

    TextInput in_;
    std::size_t line_ = 1, record_line_ = 1;
    bool in_array_ = false;
    bool in_answer_ = false;  // the object around "kvs"
};

}  // namespace kvbus::kvctl
