#include "config/config_text.h"

#include "base/saved_text.h"

namespace kvbus {
namespace {

// Removes the first line from `text`, and returns it without its end: LF, CR LF or CR.
std::string_view take_line(std::string_view& text) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(line.size());
    if (text.starts_with('\r')) text.remove_prefix(1);
    if (text.starts_with('\n')) text.remove_prefix(1);
    return line;
}

// Web pages put no-break spaces around keys, and joined files have byte order marks before them. From the
// first quote on, the line stays as it is.
std::string with_plain_spaces(std::string line) {
    for (const std::string_view space : {"\u00A0", "\uFEFF"}) {
        for (auto at = line.find(space); at < line.find_first_of("\"'"); at = line.find(space, at))
            line.replace(at, space.size(), " ");
    }
    return line;
}

// Whether the line gives a key something that is neither in quotes nor a number.
bool lacks_quotes(std::string_view line) {
    const auto equals = line.find('=');
    if (equals == line.npos) return false;
    const auto value = line.find_first_not_of("0123456789 \t", equals + 1);
    return value != line.npos && std::string_view("\"'[{#").find(line[value]) == line.npos;
}

}  // namespace

Result<std::string> config_text(std::string_view bytes) {
    auto decoded = decode_saved_text(bytes);
    if (!decoded) return decoded;
    // Within a multi-line string any line may be part of a value.
    const bool is_verbatim =
        decoded->find(R"(""")") != std::string::npos || decoded->find("'''") != std::string::npos;
    std::string text;
    for (std::string_view rest = *decoded; !rest.empty(); text += '\n') {
        const std::string_view line = take_line(rest);
        if (is_verbatim) {
            text += line;
        } else if (!line.starts_with('#') && !line.starts_with("```")) {  // a comment may have any encoding
            text += with_plain_spaces(std::string(line));
        }
    }
    return text;
}

std::string_view advice_on_line(std::string_view text, std::size_t number) {
    std::string_view line;
    for (; number > 0; --number)
        line = take_line(text);
    const auto has = [&](std::string_view part) { return line.find(part) != line.npos; };
    if (has("“") || has("”") || has("‘") || has("’"))
        return R"(replace the curly quotes by plain ones, as in "n1")";
    if (has("\u00A0")) return "replace the no-break space by a plain one";
    if (line.starts_with('{') || line.find(':') < line.find('='))
        return R"(the file is TOML, not YAML or JSON: write name = "n1")";
    if (lacks_quotes(line)) return R"(a text needs quotes, as in "n1")";
    return {};
}

}  // namespace kvbus
