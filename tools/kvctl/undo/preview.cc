#include "kvctl/undo/preview.h"

#include <algorithm>
#include <cstdio>
#include <span>

#include "base/text.h"
#include "kvctl/output.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/outcome.h"
#include "kvctl/values/difference.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t previewed_changes_max = 50, previewed_value_bytes_max = 100, previewed_parts_max = 10;

// Short values are shown as diff shows them. Long ones are cut, and the parts that differ follow.
std::string preview_of(const Change& change, const values::Decoder& decoder, values::Secrets secrets,
                       bool hex) {
    Change shown = change;
    std::vector<values::Decoded> sides;
    bool is_whole = true;
    for (const auto side : {&Change::current, &Change::target}) {
        if (!(change.*side)) continue;
        const values::Decoded& value = sides.emplace_back(decoder.decode((change.*side)->value, secrets));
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

Change without_secrets(Change change, const values::Decoder& decoder, values::Secrets secrets) {
    for (const auto side : {&Change::current, &Change::target})
        if (change.*side && decoder.decode((change.*side)->value, secrets).has_hidden_data)
            (change.*side)->value = "(hidden)";
    return change;
}

const char* advice_for(Omission reason) {
    switch (reason) {
        case Omission::expired:
            return "; --without-leases restores such keys for good";
        case Omission::live:
        case Omission::released:
        case Omission::bookkeeping:
            return "; --include-live reverts such keys too";
        case Omission::managed:
        case Omission::unsafe:
            return "; --raw writes their old bytes";
        case Omission::retired_key:
            return "; once all API servers can read them, --trust-keys includes them";
        default:
            return "";
    }
}

std::span<const Change> listed_of(const std::vector<Change>& changes, bool lists_all) {
    return std::span(changes).first(lists_all ? changes.size()
                                              : std::min(changes.size(), previewed_changes_max));
}

std::string unlisted_text(const std::vector<Change>& changes, bool lists_all) {
    const std::size_t count = changes.size() - listed_of(changes, lists_all).size();
    return count == 0 ? "" : "... and " + std::to_string(count) + " more; --dry-run lists all\n";
}

void show_nearby_actions(const RevertPlan& plan) {
    constexpr std::size_t listed_max = 10;
    if (plan.nearby.empty()) return;
    std::set<Revision> ids(plan.actions.begin(), plan.actions.end());
    std::string lines;
    const auto listed = std::span(plan.nearby).first(std::min(plan.nearby.size(), listed_max));
    for (const NearbyAction& action : listed) {
        lines += "? " + std::to_string(action.id.value) + " " + action.text + "\n";
        if (action.is_related()) ids.insert(action.id);
    }
    if (listed.size() < plan.nearby.size())
        lines += "... and " + std::to_string(plan.nearby.size() - listed.size()) +
                 " more; 'kvctl changes' lists all\n";
    const std::string command =
        "kvctl revert --action " + joined_by(ids, ",", [](Revision id) { return std::to_string(id.value); });
    if (listed.front().is_related())
        write_warning("more was changed together with these objects. To undo that too: " + command);
    else
        std::fputs(("Other actions of the same seconds stay. To undo one too: " + command + ",ID\n").c_str(),
                   stderr);
    std::fputs(lines.c_str(), stderr);
}

}  // namespace

bool show_plan(const PrintOptions& print, const RevertPlan& plan, PreviewDetail detail,
               values::Secrets secrets) {
    const values::Decoder decoder;
    const bool is_json = is_for_programs(print.format),
               lists_all = is_json || detail != PreviewDetail::first_keys;
    const auto text_of = [&](const Change& change) {
        if (is_json) return change_json(without_secrets(change, decoder, secrets), print.text);
        if (detail == PreviewDetail::whole_values)
            return change_line(without_secrets(change, decoder, secrets), print.hex);
        return preview_of(change, decoder, secrets, print.hex);
    };
    for (const std::vector<Change>* changes : {&plan.changes, &plan.objects}) {
        for (const Change& change : listed_of(*changes, lists_all))
            if (!write_out(text_of(change))) return false;
        if (!write_out(unlisted_text(*changes, lists_all))) return false;
    }
    if (!plan.objects.empty()) std::fputs((counts_by_kind(plan) + "\n").c_str(), stderr);
    for (const auto& [reason, changes] : plan.omitted) {
        const std::string what = omission_text(reason, changes.size());
        if (is_routine(reason)) {
            std::fputs(("Left out: " + what + advice_for(reason) + ".\n").c_str(), stderr);
            continue;
        }
        const auto first_reason = plan.reasons.find(key_of(changes.front()));
        const bool names_key = reason == Omission::retired_key && first_reason != plan.reasons.end();
        write_warning("left out: " + what + (names_key ? " (" + first_reason->second + ")" : "") +
                      advice_for(reason));
        for (const Change& change : listed_of(changes, lists_all)) {
            const auto why = plan.reasons.find(key_of(change));
            std::fputs(("! " + (why != plan.reasons.end()
                                    ? change_heading(change, print.hex) + ": " + why->second + "\n"
                                    : preview_of(change, decoder, secrets, print.hex)))
                           .c_str(),
                       stderr);
        }
        std::fputs(unlisted_text(changes, lists_all).c_str(), stderr);
    }
    for (const std::string& warning : plan_warnings(plan))
        write_warning(warning);
    show_nearby_actions(plan);
    return true;
}

}  // namespace kvbus::kvctl
