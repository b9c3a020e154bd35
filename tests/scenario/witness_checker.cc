#include "scenario/witness_checker.h"

#include <algorithm>

#include "raft/membership.h"
#include "raft/trace.h"

namespace kvbus::scenario {
namespace {

bool is_at_most(raft::EntryId entry, raft::EntryId limit) {
    return std::pair(entry.term, entry.index) <= std::pair(limit.term, limit.index);
}

}  // namespace

void WitnessChecker::starts_blank(NodeId witness) {
    Witness& known = witnesses_[witness];
    known.is_blank = true;
    known.confirmations.clear();
    known.first_restoring_serial.clear();
}

void WitnessChecker::will_send(NodeId from, const raft::Envelope& envelope,
                               const std::function<raft::Membership()>& members) {
    const Term term = envelope.message.term;
    const auto& body = envelope.message.body;
    if (const auto* reply = std::get_if<raft::HeartbeatReply>(&body); reply != nullptr && reply->round != 0) {
        for (auto& [id, witness] : witnesses_)
            if (witness.is_blank) witness.confirmations.emplace(term, from);
    }
    if (const auto* reply = std::get_if<raft::WitnessVote>(&body);
        reply != nullptr && !reply->vote.pre && reply->vote.granted)
        witnesses_[from].votes.emplace(std::pair(term, envelope.to),
                                       durable(from).record.value_or(raft::WitnessRecord{}));
    if (const auto* request = std::get_if<raft::VoteRequest>(&body);
        request != nullptr && witnesses_.contains(envelope.to)) {
        raft::EntryId& longest = witnesses_[envelope.to].longest_logs[from];
        if (is_at_most(longest, request->last)) longest = request->last;
    }
    if (const auto* reply = std::get_if<raft::VoteReply>(&body);
        reply != nullptr && !reply->pre && reply->granted)
        supported_.emplace(term, envelope.to);
    if (const auto* request = std::get_if<raft::VoteRequest>(&body); request != nullptr && !request->pre) {
        const raft::Membership membership = members();
        if (raft::is_witness(membership, envelope.to)) check_asked_last(from, term, membership);
    }
    const auto* request = std::get_if<raft::WitnessRequest>(&body);
    if (request == nullptr) return;
    Witness& witness = witnesses_[envelope.to];
    if (!witness.sent.emplace(RecordId{term, request->record.serial}, request->record).second ||
        !witness.is_blank)
        return;
    const raft::Membership membership = members();
    const bool is_confirmed = std::ranges::all_of(raft::voters_of(membership), [&](NodeId voter) {
        return voter == from || raft::is_witness(membership, voter) ||
               witness.confirmations.contains({term, voter});
    });
    if (is_confirmed) witness.first_restoring_serial.emplace(term, request->record.serial);
}

// Rule 20. A request that has waited for the disk may leave after its sender has followed a leader of that
// term.
void WitnessChecker::check_asked_last(NodeId candidate, Term term, const raft::Membership& members) const {
    const auto is_among = [&](const std::vector<NodeId>& voters) {
        return std::ranges::count(voters, candidate) > 0;
    };
    if (is_among(members.voters) && (members.outgoing.empty() || is_among(members.outgoing))) return;
    const MemoryDisk::Stored& written = disks_[candidate.value - 1].written();
    if (written.id_at(written.last()).term >= term || supported_.contains({term, candidate})) return;
    throw Violation(raft::number(candidate) +
                    " is being added or removed, and asks a witness before any member");
}

void WitnessChecker::check_promise(NodeId from, const raft::Envelope& envelope) const {
    const Term term = envelope.message.term;
    const raft::HardState& stored = durable(from);
    const auto* vote = std::get_if<raft::WitnessVote>(&envelope.message.body);
    if (vote != nullptr && !vote->vote.pre && vote->vote.granted) {
        if (!stored.record) throw Violation("a blank witness votes: " + raft::describe(from, envelope));
        if (stored.term < term || (stored.term == term && stored.vote != envelope.to))
            throw Violation("the vote is not durable: " + raft::describe(from, envelope));
    }
    if (vote != nullptr && vote->vote.pre && vote->vote.granted && stored.record &&
        witnesses_.contains(from)) {
        const auto& longest_logs = witnesses_.at(from).longest_logs;
        if (longest_logs.contains(envelope.to) &&
            !is_at_most(stored.record->floor, longest_logs.at(envelope.to)))
            throw Violation("the candidate's log ends below the floor: " + raft::describe(from, envelope));
    }
    const auto* reply = std::get_if<raft::WitnessReply>(&envelope.message.body);
    if (reply == nullptr || reply->serial == 0) return;
    if (!stored.record ||
        RecordId{stored.record->term, stored.record->serial} < RecordId{term, reply->serial})
        throw Violation("the record is not durable: " + raft::describe(from, envelope));
}

void WitnessChecker::stored(NodeId witness, const raft::WitnessRecord& record) {
    Witness& known = witnesses_[witness];
    const std::string name = "witness " + raft::number(witness);
    if (std::exchange(known.is_blank, false)) {
        // Later records may replace the restoring one before the first write.
        const auto first = known.first_restoring_serial.begin();
        if (first == known.first_restoring_serial.end() ||
            RecordId{record.term, record.serial} < RecordId{*first})
            throw Violation(
                name + " is restored by a record that was sent before all voters had confirmed its leader");
    }
    if (!protects(record, known.helped))
        throw Violation(name + " stores a record that does not protect the committed entry " +
                        raft::describe(known.helped));
    known.sent.erase(known.sent.begin(), known.sent.lower_bound({record.term, record.serial}));
}

bool WitnessChecker::protects(const raft::WitnessRecord& record, raft::EntryId entry) const {
    const auto has_entry = [&](NodeId holder) { return is_durable_at_(holder, entry); };
    return is_at_most(entry, record.floor) || (record.term >= entry.term && !record.holders.empty() &&
                                               std::ranges::all_of(record.holders, has_entry));
}

// A leader goes on counting a witness that has lost its disk.
bool WitnessChecker::vouches_for(NodeId witness, raft::EntryId entry) const {
    const std::optional<raft::WitnessRecord>& record = durable(witness).record;
    return record ? protects(*record, entry)
                  : witnesses_.contains(witness) && witnesses_.at(witness).is_blank;
}

bool WitnessChecker::vote_counts(NodeId witness, Term term, NodeId candidate, raft::EntryId last,
                                 std::span<const NodeId> others) const {
    if (!witnesses_.contains(witness) || !witnesses_.at(witness).votes.contains({term, candidate}))
        return false;
    const raft::WitnessRecord& record = witnesses_.at(witness).votes.at({term, candidate});
    return is_at_most(record.floor, last) &&
           (record.holders.empty() || last.term > record.term ||
            std::ranges::find_first_of(others, record.holders) != others.end());
}

std::vector<raft::WitnessRecord> WitnessChecker::possible_records(NodeId witness) const {
    std::vector<raft::WitnessRecord> records;
    if (!witnesses_.contains(witness)) return records;
    for (const auto& [id, record] : witnesses_.at(witness).sent)
        records.push_back(record);
    return records;
}

}  // namespace kvbus::scenario
