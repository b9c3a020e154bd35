#include "kvctl/text/text_width.h"

#include <algorithm>
#include <clocale>
#include <cwchar>

namespace kvbus::kvctl {
namespace {

struct Extent {
    std::size_t bytes = 0, columns = 0;
};

Extent first_character(std::string_view text) {
    if ((text.front() & 0x80) == 0) return {1, 1};
    static auto* const utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    auto* const before = uselocale(utf8_locale);
    wchar_t character = 0;
    std::mbstate_t state{};
    const std::size_t bytes = std::mbrtowc(&character, text.data(), text.size(), &state);
    const int columns = wcwidth(character);
    uselocale(before);
    if (bytes > text.size()) return {1, 1};
    return {bytes, columns < 0 ? 1 : static_cast<std::size_t>(columns)};
}

// Measures the longest prefix that fits.
Extent extent_within(std::string_view text, std::size_t columns) {
    Extent extent;
    while (extent.bytes < text.size()) {
        const Extent next = first_character(text.substr(extent.bytes));
        if (extent.columns + next.columns > columns) break;
        extent = {extent.bytes + next.bytes, extent.columns + next.columns};
    }
    return extent;
}

}  // namespace

std::size_t columns_of(std::string_view text) {
    return extent_within(text, SIZE_MAX).columns;
}

std::string cut_to(std::string_view text, std::size_t columns) {
    if (extent_within(text, columns).bytes == text.size()) return std::string(text);
    return std::string(text.substr(0, extent_within(text, columns - 1).bytes)) + "…";
}

std::vector<std::string> wrapped_to(std::string_view text, std::size_t columns) {
    std::vector<std::string> lines;
    do {
        std::size_t end = extent_within(text, columns).bytes;
        if (end < text.size()) end = std::min(end, text.rfind(' ', end));
        lines.emplace_back(text.substr(0, end));
        text.remove_prefix(std::min(text.find_first_not_of(' ', end), text.size()));
    } while (!text.empty());
    return lines;
}

}  // namespace kvbus::kvctl
