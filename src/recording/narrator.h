// Describes the events of a run in sentences, each with the rule behind it. Sections are those of the Raft
// paper (Ongaro and Ousterhout, 2014), or of Ongaro's thesis. Pure; one thread.
//
// Always true: a sentence depends on the events up to its own. Only the last one still changes: nodes that
// do the same, one after the other, share it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "recording/recording.h"

namespace kvbus::recording {

class Narrator {
  public:
    void see(const Event& event);
    void say(Sentence sentence);  // Adds a sentence that belongs to no event.
    // Keeps the next sentence from being merged with the last one.
    void end_sentence() { subjects_.clear(); }

    [[nodiscard]] const std::vector<Sentence>& sentences() const { return sentences_; }

  private:
    struct Known {
        Node node;
        std::map<std::uint64_t, Entry> log;
        bool has_sent_pre_vote = false;  // The node has sent a PreVote in this term, and had no leader since.
    };

    void describe(const NodeChange& change);
    void describe(const LinkChanges& changes);
    void describe(const Message& message);
    void describe(const Call& call);
    void describe(const Return& result);
    void describe(const Drop& /*drop*/) {}
    void describe(const Frame& /*frame*/) {}

    void describe_process(std::uint64_t node, const Node& old, const Node& now);
    void describe_disk(std::uint64_t node, const Node& old, const Node& now);
    void describe_election(std::uint64_t node, Known& known, const Node& now);
    void describe_vote(std::uint64_t voter, std::uint64_t candidate, std::uint64_t term);
    void describe_log(const NodeChange& change, Known& known);
    void describe_commit(std::uint64_t node, const Known& known, const Node& now);

    // "Node 1 gets x", or "Nodes 1 and 2 get x". `verb` is the plural.
    void say_of(std::uint64_t node, std::string_view verb, const std::string& rest,
                std::string_view rule = {}, Sentence::Tone tone = Sentence::Tone::plain);

    Microseconds now_ = 0;
    std::map<std::uint64_t, Known> nodes_;
    std::set<std::pair<std::uint64_t, std::uint64_t>> reads_;  // client and call of each read in flight
    std::set<std::array<std::uint64_t, 3>> votes_;             // votes already described
    std::vector<Sentence> sentences_;
    std::set<std::uint64_t> subjects_;  // of the last sentence, while further nodes may share it
    std::string predicate_;             // the predicate of the last sentence
};

// "node 1", "nodes 1 and 2", "nodes 1, 2 and 4".
[[nodiscard]] std::string named(const std::set<std::uint64_t>& nodes);

}  // namespace kvbus::recording
