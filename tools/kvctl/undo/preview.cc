#include "kvctl/undo/preview.h"

#include <algorithm>
#include <cstdio>
#include <span>

#include "kvctl/output.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "kvctl/values/difference.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t previewed_changes_max = 50, previewed_value_bytes_max = 100, previewed_parts_max = 10;

// Short values are shown as diff shows them. Long ones are cut, and the parts that differ follow.
std::string preview_of(const Change& change, const values::Decoder& decoder, bool hex) {
    Change shown = change;
    std::vector<values::Decoded> sides;
    bool is_whole = true;
    for (const auto side : {&Change::before, &Change::after}) {
        if (!(change.*side)) continue;
        const values::Decoded& value = sides.emplace_back(decoder.decode((change.*side)->value));
        std::string& text = (shown.*side)->value;
        if (!value.title.empty() || value.has_hidden_data) {
            text = values::summary(value);
        } else if (text.size() > previewed_value_bytes_max) {
            text = text.substr(0, previewed_value_bytes_max) + "... (" + size_text(text.size()) + ")";
        }
        is_whole = is_whole && text == value.bytes;
    }
    std::string lines = change_line(shown, hex);
    if (!is_whole && sides.size() == 2)
        for (const std::string& line : values::difference_lines(sides[0], sides[1], previewed_parts_max))
            lines += "    " + line + "\n";
    return lines;
}

const char* advice_for(Omission reason) {
    return reason == Omission::expired ? "--without-leases restores such keys for good"
                                       : "--include-live reverts such keys too";
}

std::span<const Change> listed_of(const std::vector<Change>& changes, bool lists_all) {
    return std::span(changes).first(lists_all ? changes.size()
                                              : std::min(changes.size(), previewed_changes_max));
}

std::string unlisted_text(const std::vector<Change>& changes, bool lists_all) {
    const std::size_t count = changes.size() - listed_of(changes, lists_all).size();
    return count == 0 ? "" : "... and " + std::to_string(count) + " more; --dry-run lists all\n";
}

}  // namespace

bool show_plan(const PrintOptions& print, const RevertPlan& plan, PreviewDetail detail) {
    const values::Decoder decoder;
    const bool is_json = is_for_programs(print.format),
               lists_all = is_json || detail != PreviewDetail::first_keys;
    for (const Change& change : listed_of(plan.changes, lists_all)) {
        if (!write_out(is_json                                 ? change_json(change, print.text)
                       : detail == PreviewDetail::whole_values ? change_line(change, print.hex)
                                                               : preview_of(change, decoder, print.hex)))
            return false;
    }
    if (!write_out(unlisted_text(plan.changes, lists_all))) return false;
    for (const auto& [reason, changes] : plan.omitted) {
        const std::string what = "left out: " + omission_text(reason, changes.size());
        write_warning(reason == Omission::conflict ? what : what + "; " + advice_for(reason));
        for (const Change& change : listed_of(changes, lists_all))
            std::fputs(("! " + preview_of(change, decoder, print.hex)).c_str(), stderr);
        std::fputs(unlisted_text(changes, lists_all).c_str(), stderr);
    }
    for (const std::string& warning : plan_warnings(plan))
        write_warning(warning);
    return true;
}

}  // namespace kvbus::kvctl
