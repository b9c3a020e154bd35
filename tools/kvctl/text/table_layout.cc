#include "kvctl/text/table_layout.h"

#include <string_view>

namespace kvbus::kvctl {
namespace {

struct ColumnRule {
    std::string_view title;
    Fit fit;
    std::string_view brief = {};
};

// Columns are dropped in this order.
constexpr ColumnRule column_rules[] = {
    {"STATE HASH", Fit::drop},
    {"WATCHES", Fit::drop},
    {"LEASES", Fit::drop},
    {"COMPACTED", Fit::drop},
    {"HISTORY", Fit::drop},
    {"SNAPSHOT", Fit::drop},
    {"MEMORY", Fit::drop},
    {"RAFT INDEX", Fit::drop, "INDEX"},
    {"CREATE REVISION", Fit::drop, "CREATED"},
    {"VERSION", Fit::drop},
    {"CLUSTER", Fit::drop},
    {"ID", Fit::drop},
    {"MEMBER ID", Fit::drop},
    {"DB SIZE", Fit::drop},
    {"PEER ADDRS", Fit::drop},
    {"LEASE", Fit::drop},
    {"IS LEADER", Fit::keep, "LEADER"},
    {"IS LEARNER", Fit::keep, "LEARNER"},
    {"RAFT TERM", Fit::keep, "TERM"},
    {"RAFT APPLIED INDEX", Fit::keep, "APPLIED"},
    {"MOD REVISION", Fit::keep, "REVISION"},
    {"TOTAL KEYS", Fit::keep, "KEYS"},
    {"TOTAL SIZE", Fit::keep, "SIZE"},
    {"KEY", Fit::cut},
    {"VALUE", Fit::cut},
    {"BEFORE", Fit::cut},
    {"NAME", Fit::wrap},
    {"ALARMS", Fit::wrap},
    {"ERROR", Fit::wrap},
    {"WHAT, AND THE WAY OUT", Fit::wrap},
};

constexpr std::size_t text_width_wanted = 32;  // other columns are dropped to give a text so much
constexpr std::size_t text_width_min = 8;

// Returns the width including borders, with each text cut to `text_width`.
std::size_t table_width(const std::vector<TableColumn>& table, std::size_t text_width) {
    std::size_t width = 1;
    for (TableColumn column : table) {
        if (column.is_text()) column.cells_width = std::min(column.cells_width, text_width);
        width += column.width() + 3;
    }
    return width;
}

}  // namespace

std::vector<TableColumn> fitted(std::vector<TableColumn> table, std::size_t columns) {
    const bool fits = table_width(table, columns) <= columns;
    std::vector<std::size_t> spare;
    for (const ColumnRule& rule : column_rules) {
        const auto column = std::ranges::find(table, rule.title, &TableColumn::title);
        if (column == table.end()) continue;
        column->fit = rule.fit;
        if (!fits && !rule.brief.empty()) column->title = rule.brief;
        if (rule.fit == Fit::drop) spare.push_back(column->index);
    }
    for (const std::size_t index : spare) {
        if (table.size() == 1 || table_width(table, text_width_wanted) <= columns) break;
        table.erase(std::ranges::find(table, index, &TableColumn::index));
    }
    std::size_t text_width = std::max(columns, text_width_min);
    while (text_width > text_width_min && table_width(table, text_width) > columns)
        --text_width;
    for (TableColumn& column : table)
        if (column.is_text()) column.cells_width = std::min(column.cells_width, text_width);
    return table;
}

}  // namespace kvbus::kvctl
