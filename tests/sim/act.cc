#include "sim/act.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <vector>

#include "base/nearest_name.h"
#include "base/text.h"
#include "sim/words.h"

namespace kvbus::sim {
namespace {

struct ActForm {
    Verb verb;
    std::string_view name;
    std::string_view words;  // a word in brackets may be left out
};

constexpr std::array act_forms = std::to_array<ActForm>({
    {Verb::crash, "crash", "NODE"},
    {Verb::crash_in_sync, "crash-in-sync", "NODE"},
    {Verb::start, "start", "NODE"},
    {Verb::pause, "pause", "NODE"},
    {Verb::resume, "resume", "NODE"},
    {Verb::cut, "cut", "LINKS"},
    {Verb::connect, "connect", "LINKS"},
    {Verb::lose, "lose", "LINKS [KIND]"},
    {Verb::repeat, "repeat", "LINKS [KIND]"},
    {Verb::hold, "hold", "LINKS [KIND]"},
    {Verb::release, "release", "LINKS"},
    {Verb::drop, "drop", "MESSAGE"},
    {Verb::slow_disk, "slow-disk", "NODE"},
    {Verb::stall_disk, "stall-disk", "NODE"},
    {Verb::fail_sync, "fail-sync", "NODE"},
    {Verb::fill_disk, "fill-disk", "NODE"},
    {Verb::repair_disk, "repair-disk", "NODE"},
    {Verb::wipe, "wipe", "NODE"},
    {Verb::add, "add", "NODE"},
    {Verb::learn, "learn", "NODE"},
    {Verb::remove, "remove", "NODE"},
    {Verb::replace, "replace", "NODE SUCCESSOR"},
    {Verb::lead, "lead", "NODE"},
    {Verb::put, "put", "KEY VALUE"},
    {Verb::increment, "incr", "KEY"},
    {Verb::erase, "del", "KEY"},
    {Verb::get, "get", "KEY"},
    {Verb::local_get, "local-get", "KEY"},
    {Verb::grant, "grant", "LEASE TTL_MS"},
    {Verb::keep_alive, "keep-alive", "LEASE"},
    {Verb::lease_status, "lease", "LEASE"},
});

constexpr std::array message_kinds =
    std::to_array<std::string_view>({"pre-vote", "pre-vote-reply", "vote", "vote-reply", "append",
                                     "append-reply", "heartbeat", "heartbeat-reply", "read", "read-reply"});

constexpr std::size_t act_word_bytes_max = 256;
constexpr std::uint64_t node_number_max = Links::Nodes{}.size() - 1;
constexpr std::uint64_t act_number_max = 1'000'000'000;
constexpr std::uint64_t timeout_ms_max = 5000;  // the proof of liveness waits no longer for a call

std::optional<std::uint64_t> number_up_to(std::uint64_t most, std::string_view word) {
    const auto number = parse_whole<std::uint64_t>(word);
    return number && *number >= 1 && *number <= most ? number : std::nullopt;
}

template <class Target>
bool read_number(Target& target, std::uint64_t most, std::string_view word) {
    const auto number = number_up_to(most, word);
    if (number) target = Target(*number);
    return number.has_value();
}

// "*", or "1,2,3".
bool read_nodes(Links::Nodes& nodes, std::string_view text) {
    if (text == "*") return nodes.set().any();
    for (const std::string_view word : split(text, ",")) {
        const auto number = number_up_to(node_number_max, word);
        if (!number) return false;
        nodes.set(*number);
    }
    return nodes.any();
}

bool read_links(Links& links, std::string_view word) {
    const auto sign = word.find_first_of("->");
    if (sign == std::string_view::npos) return false;
    links.both_ways = word[sign] == '-';
    return read_nodes(links.from, word.substr(0, sign)) && read_nodes(links.to, word.substr(sign + 1));
}

// `what` is a word of a form, or the name of a call's option.
bool read_word(Act& act, std::string_view what, std::string_view word) {
    if (word.size() > act_word_bytes_max) return false;
    if (what == "NODE" || what == "at") return read_number(act.node, node_number_max, word);
    if (what == "SUCCESSOR") return read_number(act.successor, node_number_max, word);
    if (what == "LINKS") return read_links(act.links, word);
    if (what == "MESSAGE") return read_number(act.message, act_number_max, word);
    if (what == "LEASE" || what == "lease") return read_number(act.lease, act_number_max, word);
    if (what == "TTL_MS") return read_number(act.ttl, act_number_max, word);
    if (what == "by") return read_number(act.client, act_number_max, word);
    if (what == "within") return read_number(act.timeout, timeout_ms_max, word);
    if (what == "[KIND]") {
        act.message_kind = word;
        return std::ranges::count(message_kinds, word) > 0;
    }
    (what == "KEY" ? act.key : act.value) = word;
    return true;
}

bool is_call(Verb verb) {
    return verb >= Verb::put;
}

bool read_option(Act& act, std::string_view word) {
    const std::string_view name = word.substr(0, word.find('='));
    const bool is_known =
        name == "by" || name == "at" || name == "within" || (name == "lease" && act.verb == Verb::put);
    return is_call(act.verb) && is_known && name != word &&
           read_word(act, name, word.substr(name.size() + 1));
}

Error not_of_form(const ActForm& form, std::string_view word) {
    std::string text =
        word.empty() ? "a word is missing" : "'" + std::string{word.substr(0, 40)} + "' does not fit";
    text += "; it is " + std::string{form.name} + " " + std::string{form.words};
    if (is_call(form.verb)) text += " [by=CLIENT] [at=NODE] [within=MS, at most 5000]";
    if (form.words.starts_with("LINKS")) text += ", with links like 1-2, 1>2,3 or 1-*";
    if (form.words.ends_with("[KIND]")) text += ", and a kind like vote, append or append-reply";
    return {Code::malformed, text};
}

Error no_such_verb(std::string_view word) {
    std::vector<std::string_view> names;
    names.reserve(act_forms.size());
    for (const ActForm& form : act_forms)
        names.push_back(form.name);
    return {Code::malformed, "no act is called '" + std::string{word} + "'" + suggestion(word, names)};
}

}  // namespace

bool Links::contain(NodeId sender, NodeId receiver) const {
    const auto leads = [this](NodeId a, NodeId b) { return from.test(a.value) && to.test(b.value); };
    return sender != receiver && (leads(sender, receiver) || (both_ways && leads(receiver, sender)));
}

Result<Act> parse_act(Duration at, std::string_view text) {
    const std::vector<std::string_view> all = split(text);
    if (all.empty()) return Error{Code::malformed, "an act needs a verb, such as crash, cut or put"};
    const auto* form = std::ranges::find(act_forms, all.front(), &ActForm::name);
    if (form == act_forms.end()) return no_such_verb(all.front());

    Act act{.at = at, .text = std::string{trimmed(text)}, .verb = form->verb};
    if (is_call(act.verb)) act.client = 1;
    std::span words = std::span(all).subspan(1);
    for (const std::string_view what : split(form->words)) {
        if (words.empty() && what.starts_with('[')) break;
        if (words.empty()) return not_of_form(*form, "");
        if (!read_word(act, what, words.front())) return not_of_form(*form, words.front());
        words = words.subspan(1);
    }
    for (const std::string_view word : words)
        if (!read_option(act, word)) return not_of_form(*form, word);
    return act;
}

std::uint64_t highest_node_in(const Act& act) {
    std::uint64_t highest = std::max(act.node, act.successor).value;
    for (const Links::Nodes& nodes : {act.links.from, act.links.to}) {
        for (std::uint64_t node = 1; node < nodes.size() && !nodes.all(); ++node)
            if (nodes.test(node)) highest = std::max(highest, node);
    }
    return highest;
}

bool changes_members(const Act& act) {
    return act.verb >= Verb::add && act.verb <= Verb::lead;
}

}  // namespace kvbus::sim
