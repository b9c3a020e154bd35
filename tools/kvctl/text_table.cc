#include "kvctl/text_table.h"

#include <algorithm>

#include "base/check.h"
#include "kvctl/text/table_layout.h"
#include "kvctl/text/text_width.h"

namespace kvbus::kvctl {
namespace {

std::string padded(const std::string& text, std::size_t before, std::size_t after) {
    return std::string(before + 1, ' ') + text + std::string(after + 1, ' ') + "|";
}

// Several lines when a cell is wrapped.
std::string row_text(const std::vector<TableColumn>& table, const std::vector<std::string>& row) {
    std::vector<std::vector<std::string>> cells;
    std::size_t height = 1;
    for (const TableColumn& column : table) {
        const std::string& cell = row[column.index];
        cells.push_back(column.fit == Fit::wrap
                            ? wrapped_to(cell, column.width())
                            : std::vector{column.fit == Fit::cut ? cut_to(cell, column.width()) : cell});
        height = std::max(height, cells.back().size());
    }
    std::string out;
    for (std::size_t line = 0; line < height; ++line) {
        out += "|";
        for (std::size_t i = 0; i < table.size(); ++i) {
            cells[i].resize(height);
            const std::string& text = cells[i][line];
            const std::size_t fill = table[i].width() - columns_of(text);
            out += table[i].is_text() ? padded(text, 0, fill) : padded(text, fill, 0);
        }
        out += "\n";
    }
    return out;
}

}  // namespace

std::string TextTable::text(std::size_t columns) const {
    std::vector<TableColumn> whole;
    for (std::size_t index = 0; index < titles_.size(); ++index) {
        std::size_t width = 0;
        for (const auto& row : rows_) {
            KV_CHECK(row.size() == titles_.size());
            width = std::max(width, columns_of(row[index]));
        }
        whole.push_back({index, titles_[index], width});
    }
    const std::vector<TableColumn> table = columns == 0 ? whole : fitted(whole, columns);
    bool is_whole = table.size() == whole.size();
    std::string line = "+", titles = "|";
    for (const TableColumn& column : table) {
        const std::size_t fill = column.width() - column.title.size();
        line += std::string(column.width() + 2, '-') + "+";
        titles += padded(column.title, fill / 2, fill - fill / 2);
        if (column.fit == Fit::cut && column.width() < whole[column.index].width()) is_whole = false;
    }
    line += "\n";
    std::string out = line + titles + "\n" + line;
    for (const auto& row : rows_)
        out += row_text(table, row);
    if (!rows_.empty()) out += line;
    if (!is_whole) out += "-w wide shows the whole table.\n";
    return out;
}

}  // namespace kvbus::kvctl
