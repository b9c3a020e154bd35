#include "sim/story/recorder.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>
#include <vector>

#include "base/text.h"
#include "recording/narrator.h"
#include "scenario/violation.h"
#include "sim/members.h"
#include "sim/perform.h"
#include "sim/story/act_sentences.h"
#include "sim/story/labels.h"
#include "sim/story/node_view.h"
#include "sim/words.h"
#include "sim/world.h"

namespace kvbus::sim {
namespace {

using recording::Microseconds;
using recording::Recording;
using recording::Sentence;

// Many findings begin with the number of a node.
Sentence finding_sentence(Microseconds at, const std::string& finding) {
    const std::string first = finding.substr(0, finding.find('\n'));
    const std::vector<std::string_view> words = split(first);
    const char* noun = words.size() < 2 || !parse_whole<std::uint64_t>(words[0]) ? ""
                       : words[1] == "and"                                       ? "nodes "
                                                                                 : "node ";
    return {at, Sentence::Tone::finding, std::string{"The checker finds: "} + noun + first, ""};
}

class Recorder final : public Onlooker {
  public:
    Recorder(Cluster& cluster, const std::function<void()>& on_step)
        : cluster_(cluster), on_step_(on_step), seen_(nodes_of(cluster.plan())) {}

    void stepped() override {
        look_at_nodes();
        look_at_links();
        check_answers();
        on_step_();
    }
    void mended() override {
        mark_end("");
        say("The faults are over. Now as few nodes run as make a majority, and they must serve");
    }
    void acted(const Act& act) override {
        say(sentence_of(act));
        if (act.verb == Verb::drop) add(recording::Drop{act.message});
        if (is_refused(cluster_, act))
            say("Node " + std::to_string(act.node.value) +
                " is spared: too few whole disks would be left for a majority");
        look_at_nodes();
    }
    void inflicted(FaultKind kind) override { say(sentence_of(kind)); }
    void asked(NodeId /*node*/, const MemberChange& change) override { say(sentence_of(change)); }
    void sent(const PeerMessage& message) override { add(message_view(message)); }
    void sent(const ClientFrame& frame) override {
        if (std::string label = label_of(frame); !label.empty())
            add(recording::Frame{frame.client, frame.node.value, frame.is_request, std::move(label),
                                 microseconds_of(frame.arrival)});
    }
    void called(std::uint64_t client, std::uint64_t call, const wire::RequestBody& request,
                NodeId only) override {
        const auto* range = std::get_if<wire::RangeRequest>(&request);
        const bool needs_leader =
            range != nullptr ? !range->serializable : !std::holds_alternative<machine::Command>(request);
        add(recording::Call{client, call, only.value, needs_leader, label_of(request)});
    }
    void returned(std::uint64_t client, std::uint64_t call, const wire::Reply& reply) override {
        const auto* error = std::get_if<Error>(&reply.body);
        add(recording::Return{client, call, error == nullptr, label_of(reply),
                              error == nullptr ? "" : error->message});
        has_new_answer_ = true;
    }

    [[nodiscard]] Recording finish(const std::string& finding);

  private:
    struct Seen {
        recording::Node node;
        std::map<Index, Term> log;
    };
    struct End {
        Microseconds at = 0;
        std::size_t events = 0, sentences = 0;
    };

    [[nodiscard]] Microseconds now() const { return microseconds_of(cluster_.agenda().now()); }
    void add(decltype(recording::Event::what) what) {
        narrator_.see(events_.emplace_back(recording::Event{now(), std::move(what)}));
    }
    void say(std::string text) {
        if (!text.empty()) narrator_.say({now(), Sentence::Tone::act, std::move(text), ""});
    }
    void mark_end(const std::string& finding) {
        if (ends_.emplace(finding, End{now(), events_.size(), narrator_.sentences().size()}).second)
            narrator_.end_sentence();
    }
    void look_at_nodes() {
        for (const auto& replica : cluster_.replicas())
            look_at(*replica);
    }
    void look_at(Replica& replica);
    static void compare_logs(const scenario::MemoryDisk::Stored& stored, Seen& seen,
                             recording::NodeChange& change);
    void look_at_links();
    void check_answers();

    Cluster& cluster_;
    const std::function<void()>& on_step_;
    std::vector<Seen> seen_;
    std::map<std::pair<NodeId, NodeId>, recording::Link> links_;
    std::vector<recording::Event> events_;
    recording::Narrator narrator_;
    std::map<std::string, End> ends_;  // where the recording ends, should this be the finding of the run
    bool has_new_answer_ = false;
    std::uint64_t committed_ = 0;
};

void Recorder::look_at(Replica& replica) {
    constexpr Microseconds drift_max = 2000;  // a node's clock is not the simulator's
    Seen& seen = seen_[replica.id().value - 1];
    recording::NodeChange change{.node = replica.id().value, .now = node_view(replica)};
    if (replica.is_paused() || std::abs(change.now.timeout - seen.node.timeout) <= drift_max)
        change.now.timeout = seen.node.timeout;
    compare_logs(replica.disk().image().written(), seen, change);
    if (change.now == seen.node && !change.kept && change.added.empty()) return;
    seen.node = change.now;
    add(std::move(change));
}

// Two logs that hold the same entry are the same up to it, so the search goes back from the end.
void Recorder::compare_logs(const scenario::MemoryDisk::Stored& stored, Seen& seen,
                            recording::NodeChange& change) {
    const auto is_same = [&](Index index) {
        const auto known = seen.log.find(index);
        return known != seen.log.end() && known->second == stored.id_at(index).term;
    };
    Index same = std::min(Index{seen.node.last}, stored.last());
    while (same > stored.log_start.index && !is_same(same))
        same = same - 1;
    if (same <= stored.log_start.index && !is_same(same)) same = std::min(same, Index{seen.node.commit});
    if (const auto gone = seen.log.upper_bound(same); gone != seen.log.end()) {
        change.kept = same.value;
        seen.log.erase(gone, seen.log.end());
    }
    for (Index index = std::max(same, stored.log_start.index) + 1; index <= stored.last();
         index = index + 1) {
        change.added.push_back(entry_view(stored.at(index)));
        seen.log[index] = stored.at(index).id.term;
    }
}

void Recorder::look_at_links() {
    using recording::Link;
    const Instant now = cluster_.agenda().now();
    Network& network = cluster_.network();
    recording::LinkChanges changes;
    for (const auto& sender : cluster_.replicas()) {
        if (!sender->has_joined()) continue;
        ++changes.nodes;
        for (const auto& receiver : cluster_.replicas()) {
            const NodeId from = sender->id(), to = receiver->id();
            if (from == to || !receiver->has_joined()) continue;
            const Link link = network.is_cut(now, from, to)       ? Link::cut
                              : network.is_clogged(now, from, to) ? Link::clogged
                                                                  : Link::open;
            if (std::exchange(links_[{from, to}], link) != link)
                changes.all.push_back({from.value, to.value, link});
        }
    }
    if (!changes.all.empty()) add(std::move(changes));
}

// A run checks the clients' answers at its very end. A person wants to see the moment of the wrong one.
void Recorder::check_answers() {
    constexpr std::uint64_t calls_max = 200;  // each check goes through all of them
    const std::uint64_t committed = cluster_.checker().committed_count();
    const bool has_new_entry = std::exchange(committed_, committed) != committed;
    if (!std::exchange(has_new_answer_, false) && !has_new_entry) return;
    if (cluster_.ledger().operations() > calls_max) return;
    try {
        cluster_.ledger().check(cluster_.checker().committed());
    } catch (const scenario::Violation& violation) {
        mark_end(violation.what());
    }
}

Recording Recorder::finish(const std::string& finding) {
    look_at_nodes();
    mark_end(finding);
    const End end = ends_.at(finding);
    Recording recording{.end = end.at,
                        .events = std::move(events_),
                        .sentences = narrator_.sentences(),
                        .finding = finding,
                        .trace = cluster_.trace()};
    recording.events.resize(end.events);
    recording.sentences.resize(end.sentences);
    if (!finding.empty()) recording.sentences.push_back(finding_sentence(end.at, finding));
    return recording;
}

}  // namespace

Recording record(const Plan& plan, const std::function<void()>& on_step) {
    World world(plan);
    Recorder recorder(world.cluster(), on_step);
    world.cluster().agenda().watch(&recorder);
    try {
        world.run();
    } catch (const scenario::Violation& violation) {
        return recorder.finish(violation.what());
    }
    return recorder.finish("");
}

}  // namespace kvbus::sim
