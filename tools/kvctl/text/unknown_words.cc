#include "kvctl/text/unknown_words.h"

#include <algorithm>
#include <optional>

#include "base/nearest_name.h"

namespace kvbus::kvctl {
namespace {

struct WordAdvice {
    std::string_view words;  // with a space around each
    std::string_view text;

    [[nodiscard]] bool is_for(const std::string& word) const {
        return words.find(" " + word + " ") != std::string_view::npos;
    }
};

constexpr WordAdvice etcdctl_words[] = {
    {" --auto-defrag ",
     "members defragment their memory continuously; kvctl defrag returns the rest at once"},
    {" disarm ", "alarms go by themselves when their cause is gone; kvctl alarm list names it"},

    {" make-mirror migrate ", "keys are copied with kvctl export and kvctl import"},
    {" datascale ", "kvbench measures this"},
    {" --auto-compact ", "the members compact by themselves, see kvd --history-bytes"},
    {" --name --initial-cluster --initial-cluster-token --initial-advertise-peer-urls ",
     "names and addresses are settings of kvd, also after snapshot restore"},
    {" --wal-dir ", "the log is in --data-dir"},
};

// The words of other tools. An entry applies only if the first word of its suggestion is known.
constexpr WordAdvice synonyms[] = {
    {" list scan ", "get --prefix --keys-only"},
    {" ls ", "list"},
    {" set mk update write ", "put"},
    {" cat read ", "get"},
    {" rm delete remove unset ", "del"},
    {" rm del delete ", "remove"},
    {" rm del delete remove ", "revoke"},
    {" ttl ", "timetolive"},
    {" status ", "endpoint status"},
    {" health cluster-health ping ", "endpoint health"},
    {" backup ", "snapshot save"},
    {" restore ", "snapshot restore"},
    {" dump ", "export"},
    {" shell ", "repl"},
    {" -r --recursive --recurse ", "--prefix"},
    {" -o --output --format --json ", "--write-out"},
    {" --revision ", "--rev"},
    {" --timeout ", "--command-timeout"},
    {" -f --force ", "--overwrite"},
    {" --raw ", "--file -"},
};

std::optional<std::string_view> word_meant(const std::string& word, const std::vector<std::string>& known) {
    const std::vector<std::string_view> names(known.begin(), known.end());
    for (const WordAdvice& synonym : synonyms) {
        const std::string_view first = synonym.text.substr(0, synonym.text.find(' '));
        if (synonym.is_for(word) && std::ranges::find(names, first) != names.end()) return synonym.text;
    }
    return nearest_name(word, names, 1);
}

std::string advice_for(const std::string& word, const std::vector<std::string>& known,
                       const char* otherwise) {
    for (const WordAdvice& advice : etcdctl_words)
        if (advice.is_for(word)) return "; " + std::string(advice.text);
    const auto meant = word_meant(word, known);
    return meant ? " (did you mean " + std::string(*meant) + "?)" : otherwise;
}

}  // namespace

std::string unknown_command(const std::string& word, const std::vector<std::string>& known) {
    return "unknown command: " + word + advice_for(word, known, "");
}

std::string unknown_flag(const std::string& word, const std::vector<std::string>& known) {
    const std::string flag = word.substr(0, word.find('='));  // the rest may be a password
    return "unknown flag: " + flag +
           advice_for(flag, known, "; a KEY or VALUE that begins with a dash goes after --");
}

}  // namespace kvbus::kvctl
