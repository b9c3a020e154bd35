#include "recording/narrator.h"

#include <iterator>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "recording/link_sentences.h"

namespace kvbus::recording {
namespace {

using Tone = Sentence::Tone;
constexpr std::uint64_t end_of_log = std::numeric_limits<std::uint64_t>::max();

// Describes the entries after `before` up to `last`, except upkeep entries.
std::string entries_text(const std::map<std::uint64_t, Entry>& log, std::uint64_t before,
                         std::uint64_t last) {
    constexpr std::size_t named_max = 3;
    std::vector<std::string_view> texts;
    for (auto each = log.upper_bound(before); each != log.end() && each->first <= last; ++each)
        if (each->second.kind != Entry::Kind::upkeep) texts.emplace_back(each->second.text);
    if (texts.size() > named_max) return fmt::format("{} entries", texts.size());
    return fmt::format("{}", fmt::join(texts, ", "));
}

std::string_view rule_of_taking(Entry::Kind kind) {
    if (kind == Entry::Kind::no_op) return "A leader begins with an empty entry of its own term. §8";
    if (kind == Entry::Kind::members) return "A list of members counts as soon as it stands in a log. §6";
    return "A write goes into the leader's log first, and from there to the others. §5.3";
}

}  // namespace

std::string named(const std::set<std::uint64_t>& nodes) {
    if (nodes.size() == 1) return fmt::format("node {}", *nodes.begin());
    return fmt::format("nodes {} and {}", fmt::join(nodes.begin(), std::prev(nodes.end()), ", "),
                       *nodes.rbegin());
}

void Narrator::see(const Event& event) {
    now_ = event.at;
    std::visit([this](const auto& what) { describe(what); }, event.what);
}

void Narrator::say(Sentence sentence) {
    end_sentence();
    sentences_.push_back(std::move(sentence));
}

void Narrator::say_of(std::uint64_t node, std::string_view verb, const std::string& rest,
                      std::string_view rule, Tone tone) {
    constexpr Microseconds shared_within = 100'000;
    const std::string predicate = fmt::format("{} {}", verb, rest);
    const bool is_shared = !subjects_.empty() && !subjects_.contains(node) && predicate == predicate_ &&
                           now_ - sentences_.back().at <= shared_within;
    if (!is_shared) say({.tone = tone, .rule = std::string{rule}});
    subjects_.insert(node);
    predicate_ = predicate;
    Sentence& sentence = sentences_.back();
    sentence.at = now_;
    sentence.text = fmt::format("{} {}{} {}", named(subjects_), verb, is_shared ? "" : "s", rest);
    sentence.text.front() = 'N';
}

// --- nodes -------------------------------------------------------------------------------------------------

void Narrator::describe(const NodeChange& change) {
    Known& known = nodes_[change.node];
    const Node& now = change.now;
    const bool runs_on = known.node.is_up() && now.is_up();
    describe_process(change.node, known.node, now);
    describe_disk(change.node, known.node, now);
    if (runs_on) describe_election(change.node, known, now);
    describe_log(change, known);
    if (runs_on && now.role == Role::leader) describe_commit(change.node, known, now);
    known.node = now;
}

void Narrator::describe_process(std::uint64_t node, const Node& old, const Node& now) {
    if (old.process == now.process || now.disk == Disk::lost) return;
    if (now.process == Process::removed)
        return say_of(node, "leave", "the cluster for good", "A node that is no member any more ends. §6");
    if (now.process == Process::off && old.is_up())
        return say_of(node, "lose", "power", "Only what is on the disk is left. Figure 2", Tone::act);
    if (old.term == 0 && (old.process == Process::silent || now.process == Process::silent))
        return;  // not up yet
    if (now.process == Process::silent) return say_of(node, "stop", "answering", "", Tone::act);
    if (old.process == Process::silent) return say_of(node, "answer", "again", "", Tone::act);
    if (now.process == Process::paused)
        return say_of(node, "stand", "still", "The process is stopped; messages wait for it.", Tone::act);
    if (now.process != Process::running) return;
    if (old.process == Process::paused)
        return say_of(node, "run", "on", "It does not know what it missed.", Tone::act);
    if (old.process == Process::off)
        return say_of(node, "start", "again", "With term, vote and log from the disk. Figure 2", Tone::act);
    if (now_ > 0) say_of(node, "appear", "for the first time", "", Tone::act);
}

void Narrator::describe_disk(std::uint64_t node, const Node& old, const Node& now) {
    if (old.disk == now.disk || (now.disk == Disk::good && !now.is_up())) return;
    constexpr std::string_view states[] = {"works again", "is slow", "finishes no write any more",
                                           "is out of room", "is lost for good"};
    say({now_, Tone::act,
         fmt::format("The disk of node {} {}", node, states[static_cast<std::size_t>(now.disk)]), ""});
}

void Narrator::describe_election(std::uint64_t node, Known& known, const Node& now) {
    const Node& old = known.node;
    const bool is_new_role = old.role != now.role || old.term != now.term;
    if (now.leader != 0 || old.term != now.term) known.has_sent_pre_vote = false;
    if (is_new_role && old.role == Role::leader) {
        say_of(node, "stop", "leading",
               now.term > old.term ? "It has seen a higher term. §5.1"
                                   : "A leader that hears no majority gives up. Thesis §6.2");
    }
    if (is_new_role && now.role == Role::asking && !std::exchange(known.has_sent_pre_vote, true))
        say_of(node, "ask", "around for support", "No leader has spoken for too long. PreVote, thesis §9.6");
    if (is_new_role && now.role == Role::candidate) {
        say_of(node, "stand", fmt::format("for election in term {}", now.term),
               "A candidate votes for itself, and asks the others. §5.2");
    }
    if (is_new_role && now.role == Role::leader)
        say_of(node, "lead", fmt::format("term {}", now.term), "The votes of a majority make a leader. §5.2");
    if (now.vote != 0 && now.vote != node && (old.vote != now.vote || old.term != now.term))
        describe_vote(node, now.vote, now.term);
}

// A vote shows on the voter, or else in its reply: a broken voter may give two in one step.
void Narrator::describe_vote(std::uint64_t voter, std::uint64_t candidate, std::uint64_t term) {
    if (!votes_.insert({voter, candidate, term}).second) return;
    say_of(voter, "vote", fmt::format("for node {} in term {}", candidate, term),
           "One vote in a term, and only for a log that is not behind. §5.2, §5.4.1");
}

void Narrator::describe_log(const NodeChange& change, Known& known) {
    const Node &old = known.node, &now = change.now;
    const bool runs_on = old.is_up() && now.is_up();
    if (change.kept) {
        const std::string gone = entries_text(known.log, *change.kept, end_of_log);
        if (!gone.empty() && runs_on)
            say_of(change.node, "drop", gone, "Where logs differ, that of the leader counts. §5.3");
        if (!gone.empty() && !runs_on)
            say_of(change.node, "forget", gone, "What was not completely on the disk is gone.");
        known.log.erase(known.log.upper_bound(*change.kept), known.log.end());
    }
    if (runs_on && now.snapshot > old.snapshot) {
        say_of(change.node, now.snapshot > old.last ? "install" : "take",
               fmt::format("a snapshot up to entry {}", now.snapshot),
               "It stands for the log up to there. §7");
    }
    for (const Entry& entry : change.added)
        known.log[entry.index] = entry;
    if (!runs_on || change.added.empty()) return;
    const std::string added = entries_text(known.log, change.added.front().index - 1, end_of_log);
    if (added.empty()) return;
    if (now.role == Role::leader)
        return say_of(change.node, "append", added, rule_of_taking(change.added.back().kind));
    say_of(change.node, "get", added, "A follower confirms an entry when it is on the disk. §5.3");
}

void Narrator::describe_commit(std::uint64_t node, const Known& known, const Node& now) {
    const Node& old = known.node;
    // The internal reads of nodes and of the client library are not narrated.
    if (now.confirms_reads && !old.confirms_reads && !reads_.empty()) {
        say_of(node, "ask", "the others whether it still leads",
               "Only then may a read be answered. ReadIndex, thesis §6.4");
    }
    if (const std::string done = entries_text(known.log, old.commit, now.commit); !done.empty()) {
        say_of(node, "commit", done,
               "A majority must have it on disk, and an entry of the leader's term. §5.3, §5.4.2");
    } else if (now.keys != old.keys) {
        say_of(node, "hold", now.keys.empty() ? "no key any more" : now.keys,
               "Time is up for a key: an entry of the log says so to all nodes.");
    }
}

// --- links, messages and clients ---------------------------------------------------------------------------

void Narrator::describe(const LinkChanges& changes) {
    for (std::string& text : link_sentences(changes))
        say({now_, Tone::act, std::move(text), ""});
}

void Narrator::describe(const Message& message) {
    if (message.agrees == true && message.kind == "vote-reply")
        describe_vote(message.from, message.to, message.term);
    if (message.agrees != false) return;
    if (message.kind == "vote-reply") {
        say_of(message.from, "refuse", fmt::format("to vote for node {}", message.to),
               "The vote is spent, or the candidate is behind. §5.2, §5.4.1");
    } else if (message.kind == "append-reply") {
        say_of(message.from, "refuse", fmt::format("entries of node {}", message.to),
               "They must be of the current term, and continue the log. §5.1, §5.3");
    }
}

void Narrator::describe(const Call& call) {
    if (call.is_linearizable_read) reads_.emplace(call.client, call.number);
    const std::string asked = call.only == 0 ? "the cluster" : fmt::format("node {}", call.only);
    say({now_, Tone::plain, fmt::format("Client {} asks {}: {}", call.client, asked, call.text), ""});
}

void Narrator::describe(const Return& result) {
    reads_.erase({result.client, result.number});
    say({now_, Tone::plain, fmt::format("Client {} hears: {}", result.client, result.text),
         result.explanation});
}

}  // namespace kvbus::recording
