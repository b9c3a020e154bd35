#include "node/health/verifier.h"

#include <algorithm>
#include <chrono>

#include "base/sometimes.h"
#include "machine/machine.h"

namespace kvbus::node {
namespace {

constexpr Duration interval_min = std::chrono::seconds{1};
// If hashes differ, the leader waits this long for a silent member, which may complete a majority.
constexpr int split_intervals = 5;
constexpr std::uint64_t form = machine::Machine::replica_hash_form;

}  // namespace

// --- the own state -----------------------------------------------------------------------------------------

void Verifier::applied(Index index, std::uint64_t hash) {
    applied_ = index;
    recent_[index.value % recent_max] = {index, hash};
    if (waiting_ && waiting_->second.index == index) {
        const auto [from, check] = *std::exchange(waiting_, {});
        answer(from, check);
    }
}

void Verifier::installed(Index index, std::uint64_t hash) {
    recent_ = {};
    answered_ = {};
    if (waiting_ && waiting_->second.index < index) waiting_.reset();
    if (standing_ == Standing::differs) standing_ = Standing::unproven;
    applied(index, hash);
}

std::optional<std::uint64_t> Verifier::hash_at(Index index) const {
    if (!index) return std::nullopt;
    for (const Known& known : {recent_[index.value % recent_max], answered_})
        if (known.index == index) return known.hash;
    return std::nullopt;
}

void Verifier::checked(NodeId from, const wire::StateCheck& check) {
    if (check.form != form) return;  // The sender's release computes another hash.
    if (check.index > applied_) {
        sometimes(Sometimes::state_check_waits_for_the_map);
        waiting_.emplace(from, check);
        return;
    }
    answer(from, check);
}

void Verifier::answer(NodeId from, const wire::StateCheck& check) {
    const auto own = hash_at(check.index);
    if (!own) return sometimes(Sometimes::state_checked_too_late);
    answered_ = {check.index, *own};
    if (check.agreed) compare(check.index, *own, *check.agreed);
    messages_.emplace_back(from, wire::StateReport{check.index, form, *own, !is_good()});
}

// A state that has differed stays corrupt until it is rebuilt, even if a later hash matches.
void Verifier::compare(Index index, std::uint64_t own, std::uint64_t agreed) {
    if (own != agreed) {
        standing_ = Standing::differs;
        difference_ = Difference{index, own, agreed};
    } else if (standing_ == Standing::unproven) {
        standing_ = Standing::good;
    }
}

// --- the leader --------------------------------------------------------------------------------------------

// A round replaces the one before, so the reports of distant members must have arrived by then.
Duration Verifier::interval() const {
    return std::max(interval_min, 3 * round_trip_);
}

void Verifier::turn(Instant now, const Leadership& leadership) {
    deadline_ = never;
    if (leadership.voters.size() + leadership.learners.size() < 2) return round_.reset();
    if (tie_since()) decide(now, leadership);
    if (now >= due_) {
        if (leadership.has_applied_own_term && !tie_since() && applied_ &&
            (!round_ || applied_ > round_->own.index))
            round_ = Round{.own = recent_[applied_.value % recent_max]};
        ask(now, leadership);
    }
    const auto is_done = [&](NodeId node) { return is_settled(node); };
    const bool all_settled =
        std::ranges::all_of(leadership.voters, is_done) && std::ranges::all_of(leadership.learners, is_done);
    if (!all_settled || !round_ || applied_ > round_->own.index) deadline_ = due_;
}

// Also asks the members that differ, since they may be rebuilt at any time.
void Verifier::ask(Instant now, const Leadership& leadership) {
    due_ = now + interval();
    if (!round_) return;
    for (const std::span<const NodeId> members : {leadership.voters, leadership.learners}) {
        for (const NodeId node : members)
            if (!is_settled(node))
                messages_.emplace_back(node, wire::StateCheck{round_->own.index, form, round_->agreed});
    }
}

bool Verifier::is_settled(NodeId node) const {
    if (node == self_ || !round_) return true;
    const auto report = round_->reports.find(node);
    return report != round_->reports.end() && !report->second.is_corrupt &&
           report->second.hash == round_->agreed.value_or(round_->own.hash);
}

void Verifier::reported(Instant now, NodeId from, const wire::StateReport& report) {
    if (!round_ || report.index != round_->own.index || report.form != form) return;
    round_->reports.insert_or_assign(from, report);
    const bool wants_verdict = report.hash != round_->own.hash || report.is_corrupt;
    if (wants_verdict && !round_->split_since) round_->split_since = now;
}

void Verifier::decide(Instant now, const Leadership& leadership) {
    const std::span<const NodeId> voters = leadership.voters;
    std::map<std::uint64_t, std::size_t> nodes{{round_->own.hash, 1}};  // Counts the voters with each hash.
    std::size_t reported = 1;
    for (const auto& [node, report] : round_->reports) {
        if (std::ranges::count(voters, node) == 0) continue;
        ++nodes[report.hash];
        ++reported;
    }
    for (const auto& [hash, count] : nodes)
        if (count > 1 && 2 * count > voters.size()) round_->agreed = hash;
    const Instant since = *round_->split_since;
    const bool has_waited = reported >= voters.size() || now - since >= split_intervals * interval();
    if (!round_->agreed && has_waited && leadership.verified_as_of >= since)
        round_->agreed = round_->own.hash;
    if (!round_->agreed) return;
    compare(round_->own.index, round_->own.hash, *round_->agreed);
    ask(now, leadership);
}

}  // namespace kvbus::node
