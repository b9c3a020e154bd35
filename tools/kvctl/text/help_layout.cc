#include "kvctl/text/help_layout.h"

#include <algorithm>
#include <sstream>

#include "kvctl/shell_words.h"
#include "kvctl/text/text_width.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t description_column = 30;  // the parser's
constexpr std::size_t help_columns_min = 40, help_columns_max = 110;

// `start` stands before the first line, and as many spaces before the others.
std::string hanging(std::string start, std::string_view text, std::size_t columns) {
    std::string out;
    for (const std::string& line : wrapped_to(text, columns - start.size())) {
        out += start + line + "\n";
        start.assign(start.size(), ' ');
    }
    return out;
}

// Wraps a line that has a flag or a command, a description, or both.
std::string wrapped_entry(const std::string& line, std::size_t columns) {
    if (columns_of(line) <= columns) return line + "\n";
    if (line[description_column - 1] != ' ') return hanging("  ", line.substr(2), columns);
    return hanging(line.substr(0, description_column), line.substr(description_column), columns);
}

// The result can still be pasted into a shell: no line ends within quotes or a comment.
std::string wrapped_example(std::string line, std::size_t columns) {
    const std::string indent = "      ";
    std::string out;
    if (const auto comment = line.find(" # "); comment != std::string::npos && line.size() > columns) {
        out = " " + line.substr(comment) + "\n";
        line.resize(line.find_last_not_of(' ', comment) + 1);
    }
    while (line.size() > columns) {
        std::size_t end = line.rfind(' ', columns - 2);
        while (end > indent.size() && written_words(line.substr(0, end)).in_quotes)
            end = line.rfind(' ', end - 1);
        if (end <= indent.size()) break;
        out += line.substr(0, end) + " \\\n";
        line.replace(0, end + 1, indent);
    }
    return out + line + "\n";
}

}  // namespace

std::string wrapped_help(const std::string& help, std::size_t columns) {
    columns = std::clamp(columns, help_columns_min, help_columns_max);
    std::string out, paragraph;
    const auto end_paragraph = [&] {
        if (!paragraph.empty()) out += hanging("", paragraph, columns);
        paragraph.clear();
    };
    std::istringstream lines(help);
    bool in_examples = false;
    for (std::string line; std::getline(lines, line);) {
        const bool is_prose = !line.empty() && !line.starts_with(' ') && !line.starts_with("Example");
        if (!is_prose || line.starts_with("Usage:")) end_paragraph();
        in_examples = line.starts_with("Example") || (in_examples && line.starts_with(' '));
        if (is_prose) {
            paragraph += (paragraph.empty() ? "" : " ") + line;
        } else if (in_examples) {
            const std::size_t title = line.find(' ');
            if (title > 0) out += line.substr(0, title) + "\n";
            out += wrapped_example("  " + line.substr(line.find_first_not_of(' ', title)), columns);
        } else {
            out += wrapped_entry(line, columns);
        }
    }
    end_paragraph();
    return out;
}

}  // namespace kvbus::kvctl
