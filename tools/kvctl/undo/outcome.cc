#include "kvctl/undo/outcome.h"

#include <algorithm>
#include <span>

#include "base/text.h"
#include "kvctl/kubernetes/actions/summary.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object.h"
#include "kvctl/kubernetes/object_rules.h"
#include "kvctl/kubernetes/resource_names.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

std::string kind_of(const Change& change, const std::string& root) {
    const KeyValue& record = change.target ? *change.target : *change.current;
    if (const auto object = kubernetes::parse_object(record.value)) return object->kind;
    const auto path = kubernetes::path_of(root, record.key);
    return path ? kubernetes::kind_of_resource(path->resource) : "other key";
}

// The preview has the whole lists.
std::string first_few(const std::vector<std::string>& texts, std::string_view separator) {
    constexpr std::size_t named_max = 5;
    const std::size_t named = std::min(texts.size(), named_max);
    const std::string text = joined_by(std::span(texts).first(named), separator);
    return named == texts.size() ? text : text + " and " + std::to_string(texts.size() - named) + " more";
}

}  // namespace

std::string counts_by_kind(const RevertPlan& plan) {
    kubernetes::KindCounts restored, changed, deleted;
    for (const Change& change : plan.objects) {
        if (!change.target)
            ++deleted[kind_of(change, plan.root)];
        else
            ++(kubernetes::recreates(change) ? restored : changed)[kind_of(change, plan.root)];
    }
    std::vector<std::string> sentences;
    for (const auto& [verb, counts] :
         {std::pair{"Restores ", &restored}, {"Changes ", &changed}, {"Deletes ", &deleted}})
        if (!counts->empty()) sentences.push_back(verb + kubernetes::text_of(*counts) + ".");
    return joined_by(sentences, " ");
}

std::string what_is_left(const RevertPlan& plan) {
    std::vector<std::string> sentences;
    for (const auto& [reason, changes] : plan.omitted) {
        if (is_routine(reason)) continue;
        std::vector<std::string> keys;
        for (const Change& change : changes)
            keys.push_back(printable(key_of(change)));
        sentences.push_back("Left out: " + omission_text(reason, changes.size()) + ": " +
                            first_few(keys, ", ") + ".");
    }
    std::vector<std::string> related;
    for (const NearbyAction& action : plan.nearby)
        if (action.is_related())
            related.push_back("action " + std::to_string(action.id.value) + ", " + action.text);
    if (!related.empty())
        sentences.push_back("Left out, since it was not asked for: " + first_few(related, "; ") + ".");
    if (!plan.caveats.empty()) sentences.push_back("Not as before: " + first_few(plan.caveats, "; ") + ".");
    return joined_by(sentences, " ");
}

}  // namespace kvbus::kvctl
