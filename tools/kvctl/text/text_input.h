// Reads text in any common encoding as UTF-8 (base/saved_text.h). If lines end in CR alone, each CR becomes
// LF. Nothing is read beyond the current line. One thread.
#pragma once

#include <istream>
#include <optional>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "base/saved_text.h"

namespace kvbus::kvctl {

// Concatenated files have byte order marks between their lines.
constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
constexpr std::string_view dos_end_of_file = "\x1a";

constexpr std::size_t usual_line_bytes = 256;

class TextInput {
  public:
    explicit TextInput(std::istream& in) : in_(in) {}

    // Returns nothing at the end, and after an error.
    [[nodiscard]] std::optional<char> next() {
        if (at_ == text_.size() && !refill()) return std::nullopt;
        return text_[at_++];
    }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }  // it names the line

  private:
    [[nodiscard]] bool refill();
    [[nodiscard]] std::string read_piece();
    void append(const Result<std::string>& decoded);

    std::istream& in_;
    SavedTextDecoder decoder_;
    std::string text_;
    std::size_t at_ = 0;
    std::size_t line_ = 1;  // of the end of text_
    char line_end_ = '\0';  // until the first one is seen
    bool ended_ = false;
    std::optional<Error> error_;
};

}  // namespace kvbus::kvctl
