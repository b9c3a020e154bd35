#include "kvctl/text/text_input.h"

#include <algorithm>

#include "kvctl/input.h"

namespace kvbus::kvctl {

// Reads only up to a line feed, since a person may be typing.
std::string TextInput::read_piece() {
    constexpr std::size_t piece_bytes_max = std::size_t{8} << 20;  // a longer line comes in several
    std::string piece;
    piece.reserve(usual_line_bytes);
    try {
        std::streambuf& buffer = *in_.rdbuf();
        for (int byte = 0; !ended_ && byte != '\n' && piece.size() < piece_bytes_max;) {
            byte = buffer.sbumpc();
            ended_ = byte == std::istream::traits_type::eof();
            if (!ended_) piece += static_cast<char>(byte);
        }
    } catch (const std::ios_base::failure&) {
        in_.setstate(std::ios::badbit);
        ended_ = true;
    }
    if (const auto reason = ended_ ? read_error(in_) : std::nullopt)
        error_ =
            Error{Code::io, "line " + std::to_string(line_) + ": it cannot be read to its end: " + *reason};
    return piece;
}

void TextInput::append(const Result<std::string>& decoded) {
    if (decoded.ok()) {
        text_ += *decoded;
    } else if (!error_) {
        error_ = decoded.error();
    }
}

bool TextInput::refill() {
    text_.clear();
    at_ = 0;
    // In UTF-16 a piece may end between the two halves of CR LF.
    while ((text_.empty() || text_.ends_with('\r')) && !ended_ && !error_) {
        append(decoder_.decode(read_piece()));
        if (ended_) append(decoder_.finish());
    }
    for (const char end : {'\n', '\r'})
        if (line_end_ == '\0' && text_.find(end) != std::string::npos) line_end_ = end;
    if (line_end_ == '\r') std::ranges::replace(text_, '\r', '\n');
    line_ += static_cast<std::size_t>(std::ranges::count(text_, '\n'));
    return !text_.empty();
}

}  // namespace kvbus::kvctl
