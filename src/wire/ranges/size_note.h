// Carries the size of a range in its too_large error, so that a gateway need not read a range that it cannot
// serve. The size is in the text because the released error reply and kvbus::Error have no field for it.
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

// Returns 0 if the message has no note.
[[nodiscard]] inline std::uint64_t noted_size(std::string_view message) {
    std::uint64_t bytes = 0;
    if (const std::size_t at = message.find(size_note_start); at != std::string_view::npos)
        std::from_chars(message.data() + at + size_note_start.size(), message.data() + message.size(), bytes);
    return bytes;
}

}  // namespace kvbus::wire
