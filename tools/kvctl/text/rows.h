// Formats rows that have no etcdctl equivalent, as a table or as JSON objects. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kvctl/printer.h"

namespace kvbus::kvctl {

class Rows {
  public:
    struct Column {
        const char* title;
        const char* name;  // in JSON
    };
    struct Cell {
        std::string shown;
        std::string json;
    };
    [[nodiscard]] static Cell text(const std::string& text);
    [[nodiscard]] static Cell number(std::uint64_t number);
    [[nodiscard]] static Cell size(std::uint64_t bytes);

    explicit Rows(std::vector<Column> columns) : columns_(std::move(columns)) {}

    void add_row(std::vector<Cell> cells) { rows_.push_back(std::move(cells)); }  // as many as columns
    [[nodiscard]] std::string printed(const PrintOptions& options) const;

  private:
    [[nodiscard]] std::string table(std::size_t terminal_columns) const;
    [[nodiscard]] std::string object(const std::vector<Cell>& row) const;

    std::vector<Column> columns_;
    std::vector<std::vector<Cell>> rows_;
};

[[nodiscard]] bool is_for_programs(Format format);

}  // namespace kvbus::kvctl
