// The checks of the ledger on time: what comes after what, and what must not end yet.
#include <algorithm>
#include <string>
#include <vector>

#include "linearizability/checker.h"
#include "linearizability/revisions.h"
#include "scenario/violation.h"
#include "sim/ledger.h"

namespace kvbus::sim {
namespace {

using scenario::Violation;

constexpr Duration rounding = std::chrono::microseconds{1};

// Whether a write that was answered made a revision of its own, for all that its answer tells.
bool tells_of_a_change(const machine::Change& operation, const machine::Outcome& outcome) {
    return std::holds_alternative<machine::Put>(operation) ||
           std::holds_alternative<machine::Append>(operation) ||
           std::holds_alternative<machine::Increment>(operation) || outcome.deleted > 0;
}

}  // namespace

// Whatever anybody was told before a call began is behind it: a write comes later, a linearizable read sees
// no less.
void Ledger::check_order_in_time(const Committed& committed) const {
    std::vector<const Record*> ended;
    for (const Record& record : records_)
        if (record.is_answered()) ended.push_back(&record);
    std::ranges::stable_sort(ended, {}, &Record::end);
    Revision told;
    auto next = ended.begin();
    const auto wrote = [&](const Record& record) {
        if (!record.is_write) return false;
        if (const auto* applied = committed.find(record.session, record.sequence)) return applied->wrote;
        const auto asked = std::get<machine::Command>(record.operation.view());
        return tells_of_a_change(asked.operation, std::get<machine::Outcome>(record.answer));
    };
    for (const Record& record : records_) {  // in the order in which they began
        for (; next != ended.end() && (*next)->end < record.begin; ++next)
            told = std::max(told, (*next)->header.revision);
        if (record.code() == Code::future_revision && !record.is_write && !record.is_serializable()) {
            const client::Operation asked = record.operation.view();
            const auto* range = std::get_if<wire::RangeRequest>(&asked);
            const auto revisions = range != nullptr ? std::vector{range->query.revision}
                                                    : revisions_asked_for(std::get<machine::Txn>(
                                                          std::get<machine::Command>(asked).operation));
            if (std::ranges::all_of(revisions, [&](Revision revision) { return revision <= told; }))
                throw Violation(record.describe() +
                                " was told that it is of the future, and someone was told of it before");
        }
        if (!record.is_answered() || record.is_serializable()) continue;
        const Revision revision = record.revision();
        if (revision > told || (revision == told && !wrote(record))) continue;
        throw Violation(record.describe() + " was answered revision " + std::to_string(revision.value) +
                        ", though someone was told of revision " + std::to_string(told.value) +
                        " before it began");
    }
}

void Ledger::begin_outage(Instant from, Instant until) {
    end_outage(from);
    outages_.emplace_back(from, until);
}

void Ledger::end_outage(Instant now) {
    for (auto& [from, until] : outages_)
        until = std::min(until, now);
}

Duration Ledger::lived(Instant from, Instant until) const {
    Duration time = until - from;
    for (const auto& [begin, end] : outages_)
        time -= std::max(Duration{}, std::min(end, until) - std::max(begin, from));
    return time;
}

// By the fastest of all clocks, not counting outages.
bool Ledger::has_lived(Instant from, Instant until, Duration ttl) const {
    constexpr std::int64_t million = 1'000'000;
    const Duration time = lived(from, until);
    return time + time * static_cast<std::int64_t>(clock_drift_ppm_max_) / million + rounding >= ttl;
}

// Time begins with the call that had the lease, or the key, begin anew last in the log.
void Ledger::check_expiries(const Committed& committed, const ByNumber& numbers) const {
    for (const Committed::Expiry& expiry : committed.expiries()) {
        const auto renewal = numbers.find({expiry.client, expiry.sequence});
        if (renewal == numbers.end()) continue;  // no one can tell when that was asked for
        const Instant begin = renewal->second->begin;
        if (has_lived(begin, expiry.at, expiry.ttl)) continue;
        throw Violation(expiry.what + " ended " + std::to_string(to_milliseconds(lived(begin, expiry.at))) +
                        " ms after " + renewal->second->describe() + " began, which gave it " +
                        std::to_string(expiry.ttl.count()) + " ms");
    }
}

// The leases that an acknowledged keep-alive may have renewed; an id can be granted again.
std::vector<const Committed::LeaseLife*> Ledger::lives_renewed_by(const Committed& committed,
                                                                  const Record& record) const {
    std::vector<const Committed::LeaseLife*> lives;
    if (!record.is_keep_alive() || !record.is_answered()) return lives;
    const auto asked = std::get<machine::Command>(record.operation.view());
    const auto& told = std::get<machine::LeaseAnswer>(std::get<machine::Outcome>(record.answer).answer->body);
    if (told.lease != std::get<machine::LeaseKeepAlive>(asked.operation).lease) return lives;
    for (const Committed::LeaseLife& life : committed.lease_lives()) {
        const bool overlaps = life.from <= record.end && life.ended >= record.begin;
        if (life.lease == told.lease && life.granted == told.ttl && overlaps) lives.push_back(&life);
    }
    return lives;
}

bool Ledger::may_be_renewed_in_memory(const Committed& committed, const Record& record) const {
    return std::ranges::any_of(lives_renewed_by(committed, record),
                               [&](const auto* life) { return life->delegated <= record.end; });
}

// Whether or not the log has the keep-alive.
void Ledger::check_renewal(const Committed& committed, const Record& record) const {
    if (!record.is_keep_alive() || !record.is_answered()) return;
    const auto lives = lives_renewed_by(committed, record);
    if (lives.empty()) throw Violation(record.describe() + " was acknowledged, and there was no such lease");
    const auto is_honoured = [&](const Committed::LeaseLife* life) {
        return !life->has_expired || has_lived(record.begin, life->ended, life->granted);
    };
    if (std::ranges::any_of(lives, is_honoured)) return;
    throw Violation("lease " + std::to_string(lives.back()->lease.value) + " ended " +
                    std::to_string(to_milliseconds(lived(record.begin, lives.back()->ended))) + " ms after " +
                    record.describe() + " began, which gave it " +
                    std::to_string(lives.back()->granted.count()) + " ms");
}

void Ledger::check_linearizability(const linearizability::Limits& limits) const {
    const auto history = this->history();
    const auto report = linearizability::check(history, limits);
    if (report.verdict == linearizability::Verdict::too_hard) {
        throw Violation("the check fails, and not the cluster: the history is too hard to check; " +
                        report.explanation);
    }
    if (report.verdict != linearizability::Verdict::linearizable) throw Violation(report.explanation);
    if (const auto wrong = linearizability::check_revisions(history); !wrong.empty())
        throw Violation(wrong.front());
}

}  // namespace kvbus::sim
