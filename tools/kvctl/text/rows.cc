#include "kvctl/text/rows.h"

#include "kvctl/json_object.h"
#include "kvctl/text_forms.h"
#include "kvctl/text_table.h"

namespace kvbus::kvctl {

Rows::Cell Rows::text(const std::string& text) {
    return {printable(text), json_string(text)};
}

Rows::Cell Rows::number(std::uint64_t number) {
    return {std::to_string(number), std::to_string(number)};
}

Rows::Cell Rows::size(std::uint64_t bytes) {
    return {size_text(bytes), std::to_string(bytes)};
}

bool is_for_programs(Format format) {
    return format == Format::json || format == Format::jsonl || format == Format::fields;
}

std::string Rows::printed(const PrintOptions& options) const {
    if (!is_for_programs(options.format)) return table(options.format == Format::wide ? 0 : options.columns);
    if (options.format == Format::json)
        return json_array(rows_, [&](const std::vector<Cell>& row) { return object(row); }) + "\n";
    std::string lines;
    for (const std::vector<Cell>& row : rows_) {
        for (std::size_t at = 0; at < row.size() && options.format == Format::fields; ++at)
            lines += json_string(columns_[at].name) + " : " + row[at].json + "\n";
        lines += (options.format == Format::jsonl ? object(row) : "") + "\n";
    }
    return lines;
}

std::string Rows::table(std::size_t terminal_columns) const {
    const auto texts_of = [](const auto& items, auto member) {
        std::vector<std::string> texts;
        texts.reserve(items.size());
        for (const auto& item : items)
            texts.emplace_back(item.*member);
        return texts;
    };
    TextTable table(texts_of(columns_, &Column::title));
    for (const std::vector<Cell>& row : rows_)
        table.add_row(texts_of(row, &Cell::shown));
    return table.text(terminal_columns);
}

std::string Rows::object(const std::vector<Cell>& row) const {
    JsonObject object;
    for (std::size_t at = 0; at < row.size(); ++at)
        object.add_raw(columns_[at].name, row[at].json);
    return object.text();
}

}  // namespace kvbus::kvctl
