#include "kvctl/revision_diff.h"

#include <algorithm>

#include "kvctl/json_object.h"
#include "kvctl/parse_text.h"

namespace kvbus::kvctl {

bool expire_alike(const KeyValue& one, const KeyValue& other) {
    return one.lease == other.lease && (one.ttl.count() > 0) == (other.ttl.count() > 0);
}

Result<const KeyValue*> RevisionDiff::Entries::first() {
    if (at_ == page_.size() && !finished_) {
        auto page = source_();
        if (!page.ok()) return page.error();
        page_ = std::move(*page);
        at_ = 0;
        finished_ = page_.empty();
    }
    return at_ == page_.size() ? nullptr : &page_[at_];
}

Result<std::optional<Change>> RevisionDiff::next() {
    while (true) {
        const auto before = before_.first();
        if (!before.ok()) return before.error();
        const auto after = after_.first();
        if (!after.ok()) return after.error();
        const KeyValue *old_entry = *before, *new_entry = *after;
        if (!old_entry && !new_entry) return std::optional<Change>{};
        if (!new_entry || (old_entry && old_entry->key < new_entry->key))
            return std::optional(Change{before_.take(), std::nullopt});
        if (!old_entry || new_entry->key < old_entry->key)
            return std::optional(Change{std::nullopt, after_.take()});
        const bool same = by_ == By::revision
                              ? old_entry->mod_revision == new_entry->mod_revision
                              : old_entry->value == new_entry->value &&
                                    (by_ == By::value || expire_alike(*old_entry, *new_entry));
        Change change{before_.take(), after_.take()};
        if (!same) return std::optional(std::move(change));
    }
}

std::string change_heading(const Change& change, bool hex) {
    const std::string& key = (change.current ? change.current : change.target)->key;
    const std::string sign = !change.current ? "+ " : !change.target ? "- " : "~ ";
    return sign + (hex ? hex_bytes(key) : go_quoted(key));
}

std::string change_line(const Change& change, bool hex) {
    const auto form = [&](const std::string& bytes) { return hex ? hex_bytes(bytes) : go_quoted(bytes); };
    std::string line = change_heading(change, hex);
    if (change.current) line += " " + form(change.current->value);
    if (change.target) line += " " + form(change.target->value);
    return line + "\n";
}

std::string change_json(const Change& change, bool text) {
    JsonObject object;
    object.add("change", std::string(!change.current ? "added" : !change.target ? "removed" : "changed"));
    if (change.current) object.add_raw("before", json_entry(*change.current, text));
    if (change.target) object.add_raw("after", json_entry(*change.target, text));
    return object.text() + "\n";
}

std::optional<RevisionPair> parse_revision_pair(std::string_view text) {
    const std::size_t dots = text.find(".."), comma = text.find(',');
    const std::size_t between = std::min(dots, comma);
    const auto before = parse_revision(text.substr(0, between));
    if (!before || !*before) return std::nullopt;
    if (between == std::string_view::npos) return RevisionPair{*before, {}};
    const auto after = parse_revision(text.substr(between + (dots < comma ? 2 : 1)));
    if (!after || !*after) return std::nullopt;
    return RevisionPair{*before, *after};
}

}  // namespace kvbus::kvctl
