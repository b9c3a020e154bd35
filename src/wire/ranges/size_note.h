// The size of a range in the text of its too_large error: for people, and for kvetcd, which then need not
// read a range to find that it cannot serve it.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace kvbus::wire {

constexpr std::string_view size_note_start = ". Bytes asked for: ";

[[nodiscard]] inline std::string size_note(std::uint64_t bytes) {
    return bytes == 0 ? "" : std::string(size_note_start) + std::to_string(bytes);
}

// 0: the message has no note.
[[nodiscard]] inline std::uint64_t noted_size(std::string_view message) {
    std::uint64_t bytes = 0;
    if (const std::size_t at = message.find(size_note_start); at != std::string_view::npos)
        std::from_chars(message.data() + at + size_note_start.size(), message.data() + message.size(), bytes);
    return bytes;
}

}  // namespace kvbus::wire
