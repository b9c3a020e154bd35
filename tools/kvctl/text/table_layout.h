// Fits a table to a terminal. First titles get shorter, then columns of less interest go, then keys and
// values are cut and messages wrapped. Numbers, ids and addresses are never cut. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace kvbus::kvctl {

enum class Fit : std::uint8_t { keep, drop, cut, wrap };

struct TableColumn {
    std::size_t index;  // of its cell in a row
    std::string title;
    std::size_t cells_width;  // of the widest
    Fit fit = Fit::keep;

    [[nodiscard]] std::size_t width() const { return std::max(title.size(), cells_width); }
    [[nodiscard]] bool is_text() const { return fit == Fit::cut || fit == Fit::wrap; }
};

// A column's title decides how it is fitted.
[[nodiscard]] std::vector<TableColumn> fitted(std::vector<TableColumn> table, std::size_t columns);

}  // namespace kvbus::kvctl
