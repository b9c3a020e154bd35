// A recorded run: node states, messages, client calls and results, and their narration. The simulator and
// kvlab's live view produce recordings. Plain data in time order, independent of the product's types.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace kvbus::recording {

using Microseconds = std::int64_t;  // since the beginning of the run

enum class Role : std::uint8_t { follower, asking, candidate, leader };
// absent: has not joined; silent: a live node that does not answer
enum class Process : std::uint8_t { absent, running, paused, off, removed, silent };
enum class Disk : std::uint8_t { good, slow, stalled, full, lost };
enum class Link : std::uint8_t { open, cut, clogged };

struct Node {
    Process process = Process::absent;
    Disk disk = Disk::good;
    Role role = Role::follower;
    std::uint64_t term = 0, vote = 0, leader = 0;
    std::uint64_t last = 0, durable = 0, commit = 0, snapshot = 0;  // log indexes
    bool confirms_reads = false;                                    // a ReadIndex round is in flight
    Microseconds timeout = 0;                                       // when it stands for election; 0: never
    std::vector<std::uint64_t> voters, outgoing, learners;
    std::string keys;  // the first few, with their values
    std::string name;  // of a live node

    [[nodiscard]] bool is_up() const { return process == Process::running || process == Process::paused; }
    friend bool operator==(const Node&, const Node&) = default;
};

struct Entry {
    enum class Kind : std::uint8_t { no_op, commands, members, upkeep };  // upkeep: time or level only
    std::uint64_t index = 0, term = 0;
    Kind kind = Kind::commands;
    std::string text;
};

struct NodeChange {
    std::uint64_t node = 0;
    Node now;
    std::optional<std::uint64_t> kept;  // the entries after this index are gone
    std::vector<Entry> added;
};

struct LinkChange {
    std::uint64_t from = 0, to = 0;
    Link now = Link::open;
};
struct LinkChanges {  // The changes are simultaneous.
    std::vector<LinkChange> all;
    std::uint64_t nodes = 0;  // the number of nodes that are not absent
};

struct Message {
    std::uint64_t number = 0, from = 0, to = 0;
    std::string kind;  // as raft::kind_of(), or that of a frame between nodes
    std::uint64_t term = 0;
    std::optional<bool> agrees;  // set for replies that grant or refuse
    std::string text;
    std::vector<Microseconds> arrivals;  // none: it is lost, or held; several: it is repeated
    bool is_held = false;
    std::uint64_t resumes = 0;  // the number under which it was held
};
struct Drop {  // A message in flight is lost.
    std::uint64_t number = 0;
};

struct Frame {  // between a client and a node
    std::uint64_t client = 0, node = 0;
    bool is_request = false;
    std::string text;
    Microseconds arrival = 0;
};

struct Call {
    std::uint64_t client = 0, number = 0;
    std::uint64_t only = 0;  // the one node that is asked
    bool is_linearizable_read = false;
    std::string text;
};
struct Return {
    std::uint64_t client = 0, number = 0;
    bool ok = false;
    std::string text, explanation;
};

struct Event {
    Microseconds at = 0;
    std::variant<NodeChange, LinkChanges, Message, Drop, Frame, Call, Return> what;
};

struct Sentence {
    enum class Tone : std::uint8_t { plain, act, finding };  // act: what is done to the cluster
    Microseconds at = 0;
    Tone tone = Tone::plain;
    std::string text, rule;
    friend bool operator==(const Sentence&, const Sentence&) = default;
};

struct Recording {
    Microseconds begin = 0, end = 0;  // of the events; a long run has sentences from before them
    std::vector<Event> events;
    std::vector<Sentence> sentences;
    std::string finding;      // the checker's finding, if any
    std::uint64_t trace = 0;  // the simulator's hash of the whole run
};

}  // namespace kvbus::recording
