// How a member copies the history on disk that it lacks from another one (PROTOCOL.md, 12). Plain data.
//
// An *excerpt* is the blocks of one file that cover a range of revisions. It travels in pieces, as stored.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include <kvbus/types.h>

namespace kvbus::wire {

inline constexpr std::size_t history_piece_bytes_max = 1 << 20;

// Revisions from `first` to before `end` that a member wants.
struct MissingHistory {
    enum class Kind : std::uint8_t {
        gap,      // The excerpt is the newest one in the range, since undo reads backwards from now.
        damaged,  // The excerpt of these two begins with `first`, and replaces the beginning of a file.
        untimed,  // The member has caught up on these changes, and does not know their times.
    };
    Kind kind = Kind::gap;
    Revision first, end;
    bool operator==(const MissingHistory&) const = default;
};

struct HistoryRequest {
    std::uint64_t id = 0;  // Echoed in the piece that answers the request.
    MissingHistory missing;
    std::uint64_t offset = 0;  // In the excerpt. Beyond 0, the range is that of the first piece.
    std::uint64_t bytes_max = 0;
    std::uint64_t erasures = 0;  // The holder must have carried out so many.
};

struct HistoryPiece {
    std::uint64_t id = 0;
    Revision first{}, end{};                              // Of the excerpt. Equal: there is none.
    std::chrono::milliseconds first_time{}, last_time{};  // Of its file, since 1970.
    std::uint64_t excerpt_bytes = 0;
    std::string bytes{};
};

}  // namespace kvbus::wire
