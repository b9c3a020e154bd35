#include "recording/output.h"

#include <array>
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace kvbus::recording {
namespace {

using Json = nlohmann::json;

// The names are in the order of the enumerators.
constexpr std::array role_names{"follower", "asking", "candidate", "leader"};
constexpr std::array process_names{"absent", "running", "paused", "off", "removed", "silent"};
constexpr std::array disk_names{"good", "slow", "stalled", "full", "lost"};
constexpr std::array link_names{"open", "cut", "clogged"};
constexpr std::array tone_names{"plain", "act", "finding"};

const char* name_in(const auto& names, auto value) {
    return names.at(static_cast<std::size_t>(value));
}

// A key or a value need not be UTF-8.
std::string dumped(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Json changes_between(const Node& old, const Node& now) {
    Json changes = Json::object();
    const auto add = [&](const char* name, auto field) {
        if (old.*field != now.*field) changes[name] = now.*field;
    };
    if (old.process != now.process) changes["process"] = name_in(process_names, now.process);
    if (old.disk != now.disk) changes["disk"] = name_in(disk_names, now.disk);
    if (old.role != now.role) changes["role"] = name_in(role_names, now.role);
    add("term", &Node::term);
    add("vote", &Node::vote);
    add("leader", &Node::leader);
    add("last", &Node::last);
    add("durable", &Node::durable);
    add("commit", &Node::commit);
    add("snapshot", &Node::snapshot);
    add("timeout", &Node::timeout);
    add("voters", &Node::voters);
    add("outgoing", &Node::outgoing);
    add("learners", &Node::learners);
    add("keys", &Node::keys);
    add("name", &Node::name);
    return changes;
}

// Writes events in order. A node's event has only the fields that changed.
struct EventWriter {
    Json events = Json::array();
    Microseconds at = 0;
    std::map<std::uint64_t, Node> nodes;

    void add(const char* kind, const auto&... fields) {
        events.push_back(Json::array({kind, at, fields...}));
    }

    void operator()(const NodeChange& change) {
        Json changes = changes_between(std::exchange(nodes[change.node], change.now), change.now);
        if (change.kept) changes["kept"] = *change.kept;
        for (const Entry& entry : change.added)
            changes["added"].push_back(Json::array({entry.index, entry.term, entry.text}));
        if (!changes.empty()) add("node", change.node, changes);
    }
    void operator()(const LinkChanges& changes) {
        for (const LinkChange& link : changes.all)
            add("link", link.from, link.to, name_in(link_names, link.now));
    }
    void operator()(const Message& message) {
        add("message", message.number, message.from, message.to, message.kind, message.term,
            message.agrees ? Json(*message.agrees) : Json(), message.text, message.arrivals, message.is_held,
            message.resumes);
    }
    void operator()(const Drop& drop) { add("drop", drop.number); }
    void operator()(const Frame& frame) {
        add(frame.is_request ? "request" : "reply", frame.client, frame.node, frame.text, frame.arrival);
    }
    void operator()(const Call& call) { add("call", call.client, call.number, call.text); }
    void operator()(const Return& result) {
        add("return", result.client, result.number, result.ok, result.text);
    }
};

}  // namespace

std::string to_text(const Recording& recording) {
    std::string text;
    for (const Sentence& sentence : recording.sentences) {
        const Microseconds ms = sentence.at / 1000;
        text += fmt::format("{:4}.{:03}  {}\n", ms / 1000, ms % 1000, sentence.text);
        if (!sentence.rule.empty()) text += fmt::format("{:14}{}\n", "", sentence.rule);
    }
    return text;
}

std::string to_json(const Recording& recording, const Setting& setting) {
    EventWriter writer;
    for (const Event& event : recording.events) {
        writer.at = event.at;
        std::visit(writer, event.what);
    }
    Json sentences = Json::array(), steps = Json::array();
    for (const Sentence& each : recording.sentences)
        sentences.push_back(Json::array({each.at, name_in(tone_names, each.tone), each.text, each.rule}));
    for (const Step& step : setting.steps) {
        const bool is_last = step.at == Step::at_the_end;
        if (is_last ? recording.finding.empty() : step.at > recording.end) continue;
        steps.push_back(
            Json::array({is_last ? recording.end : step.at, step.title, step.text, step.look, step.rule}));
    }
    return dumped({{"title", setting.title},
                   {"about", setting.about},
                   {"mutant", setting.mutant},
                   {"story", setting.story},
                   {"nodes", setting.nodes},
                   {"clients", setting.clients},
                   {"electionTimeoutMax", setting.election_timeout_max},
                   {"actsUntil", setting.acts_until},
                   {"acts", setting.acts},
                   {"begin", recording.begin},
                   {"end", recording.end},
                   {"finding", recording.finding},
                   {"trace", fmt::format("{:016x}", recording.trace)},
                   {"steps", std::move(steps)},
                   {"sentences", std::move(sentences)},
                   {"events", std::move(writer.events)}});
}

std::string to_json(const std::vector<Fields>& objects) {
    Json array = Json::array();
    for (const Fields& fields : objects) {
        Json& object = array.emplace_back(Json::object());
        for (const auto& [name, text] : fields)
            object[name] = text;
    }
    return dumped(array);
}

}  // namespace kvbus::recording
