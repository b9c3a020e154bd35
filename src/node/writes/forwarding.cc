#include "node/writes/forwarding.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/sometimes.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

// A write waits this long for each write_bytes_per_wait. The wait doubles, as each copy loads the link.
constexpr Duration resend_delay_min = std::chrono::seconds{1};
constexpr std::uint32_t doublings_max = 3;
// The leader replicates the first frames while further ones arrive, so that both links work at once.
constexpr std::size_t frame_bytes_full = 64 << 10;
static_assert(frame_bytes_full <= wire::limits::client_frame_bytes_max);

}  // namespace

Forwarding::Forwarding(ClientId session, std::uint64_t session_window)
    : session_(session), session_window_(session_window), origin_((session.value >> 1) + 1) {
    if (mutated(Mutant::forward_ids_begin_anew)) next_id_ = origin_ = 1;
    KV_CHECK(session, "commands that are forwarded need a session");
}

std::string Forwarding::Entry::reason_for_expiry() const {
    if (stage == Stage::answered) return "this member has not caught up with its leader in time";
    if (!reason.empty()) return "the leader says: " + reason;
    return queued.write.may_be_applied ? "the leader did not answer in time" : "there is no leader";
}

void Forwarding::hold(const machine::Command& command, PendingWrite write) {
    Entry entry{.queued = {wire::OwnedCommand(command), std::move(write)}, .since = {}};
    bool needs_session = !command.client;
    if (mutated(Mutant::forwarded_write_sent_twice)) needs_session = false;
    if (needs_session) {
        last_own_.value += 1;
        entry.own = last_own_;
        own_.insert(entry.own);
    }
    const auto id = next_id_++;
    cost_ += entry.queued.write.window_cost();
    entries_.emplace(id, std::move(entry));
    unsent_.push_back(id);
}

machine::Command Forwarding::command_of(const Entry& entry) const {
    auto command = entry.queued.command.view();
    if (!entry.own) return command;
    command.client = session_;
    command.sequence = entry.own;
    command.first_unanswered = *own_.begin();
    return command;
}

bool Forwarding::is_beyond_window(const Entry& entry) const {
    return entry.own && entry.own.value - own_.begin()->value >= session_window_;
}

Forwarding::Entries::iterator Forwarding::entry_of(std::uint64_t copy) {
    const auto later = later_copies_.find(copy);
    return entries_.find(later == later_copies_.end() ? copy : later->second);
}

std::uint64_t Forwarding::add_copy(std::uint64_t id, Entry& entry) {
    if (!entry.was_sent()) {
        entry.first_copy_is_out = true;
        entry.last_copy = id;
        return id;
    }
    entry.last_copy = next_id_++;
    entry.later_copies.push_back(entry.last_copy);
    later_copies_[entry.last_copy] = id;
    return entry.last_copy;
}

void Forwarding::drop_copy(std::uint64_t copy, Entry& entry) {
    if (later_copies_.erase(copy) > 0) {
        std::erase(entry.later_copies, copy);
    } else {
        entry.first_copy_is_out = false;
    }
    entry.queued.write.may_be_applied = entry.may_be_applied();
}

QueuedWrite Forwarding::take(Entries::iterator entry) {
    QueuedWrite queued = std::move(entry->second.queued);
    cost_ -= queued.write.window_cost();
    own_.erase(entry->second.own);
    for (const std::uint64_t copy : entry->second.later_copies)
        later_copies_.erase(copy);
    entries_.erase(entry);
    return queued;
}

// Resends go first, because new writes wait for them when the session's window is full.
void Forwarding::queue_again(std::uint64_t id, Entry& entry) {
    entry.stage = Stage::here;
    unsent_.push_front(id);
    has_resends_ = true;
}

wire::Forward Forwarding::take_unsent(Instant now) {
    wire::Forward forward;
    forward.origin = origin_;
    has_resends_ = false;
    std::size_t bytes = 0;
    while (!unsent_.empty() && forward.commands.size() < wire::limits::forward_commands_max &&
           bytes < frame_bytes_full) {
        const auto id = unsent_.front();
        const auto found = entries_.find(id);
        if (found != entries_.end() && is_beyond_window(found->second)) break;
        unsent_.pop_front();
        if (found == entries_.end()) continue;
        auto& entry = found->second;
        if (entry.stage != Stage::here || entry.queued.write.deadline <= now) continue;
        if (entry.was_sent()) sometimes(Sometimes::forwarded_write_repeated);
        entry.stage = Stage::at_leader;
        entry.since = now;
        entry.queued.write.may_be_applied = true;
        const auto left = std::max<std::int64_t>(1, to_milliseconds(entry.queued.write.deadline - now));
        forward.commands.push_back({add_copy(id, entry), static_cast<std::uint32_t>(left), command_of(entry),
                                    static_cast<std::uint32_t>(flow_of(entry.queued.write.requester).id)});
        bytes += entry.queued.write.bytes;
    }
    return forward;
}

std::vector<QueuedWrite> Forwarding::take_all() {
    std::vector<QueuedWrite> all;
    if (!entries_.empty()) sometimes(Sometimes::held_write_taken_up_by_new_leader);
    for (auto& [id, entry] : entries_)
        all.push_back({wire::OwnedCommand(command_of(entry)), std::move(entry.queued.write)});
    entries_.clear();
    later_copies_.clear();
    unsent_.clear();
    answers_.clear();
    own_.clear();
    cost_ = 0;
    has_resends_ = false;
    return all;
}

void Forwarding::answered(Instant now, const wire::ForwardedOutcome& answer) {
    const auto found = entry_of(answer.id);
    if (found == entries_.end() || found->second.stage == Stage::answered)
        return sometimes(Sometimes::forwarded_answer_no_longer_wanted);
    Entry& entry = found->second;
    const bool is_timed = entry.stage == Stage::at_leader && answer.id == entry.last_copy;
    if (is_timed && (now - entry.since >= slowest_answer_ || now >= slowest_answer_expiry_)) {
        slowest_answer_ = now - entry.since;
        slowest_answer_expiry_ = now + 2 * slowest_answer_;
    }
    entry.stage = Stage::answered;
    answers_.emplace_back(answer).id = found->first;
}

std::vector<Forwarding::Answered> Forwarding::take_answered(
    const std::function<bool(const machine::Command&)>& is_applied) {
    std::vector<Answered> applied;
    std::erase_if(answers_, [&](const wire::ForwardedOutcome& answer) {
        const auto found = entries_.find(answer.id);
        if (found == entries_.end()) return true;
        if (answer.outcome.code == Code::ok && !is_applied(command_of(found->second))) return false;
        applied.push_back({take(found), answer});
        return true;
    });
    return applied;
}

std::vector<PendingWrite> Forwarding::take_if(const std::function<bool(const PendingWrite&)>& is_unwanted) {
    std::vector<PendingWrite> taken;
    for (auto next = entries_.begin(); next != entries_.end();)
        if (const auto entry = next++; is_unwanted(entry->second.queued.write))
            taken.push_back(take(entry).write);
    return taken;
}

std::optional<QueuedWrite> Forwarding::refused(Instant now, std::uint64_t copy, const Refusal& refusal) {
    const auto found = entry_of(copy);
    if (found == entries_.end() || !found->second.was_sent() || found->second.stage == Stage::answered)
        return std::nullopt;
    sometimes(Sometimes::forwarded_write_refused);
    Entry& entry = found->second;
    const bool is_last = copy == entry.last_copy;
    if (refusal.is_final) drop_copy(copy, entry);
    bool is_without_effect = !entry.may_be_applied();
    if (mutated(Mutant::refusal_of_a_copy_believed)) is_without_effect = true;
    if (refusal.by_any_leader && entry.stage != Stage::here && is_without_effect) {
        entry.queued.write.may_be_applied = false;
        return take(found);
    }
    if (!is_last || entry.stage != Stage::at_leader) return std::nullopt;
    entry.stage = Stage::waiting;
    entry.since = now;
    entry.reason = refusal.reason;
    return std::nullopt;
}

void Forwarding::leader_changed() {
    slowest_answer_expiry_ = at_once;
    for (auto& [id, entry] : entries_) {
        entry.reason.clear();
        entry.repeats = 0;
        if (entry.awaits_leader()) queue_again(id, entry);
    }
}

std::vector<Forwarding::Expired> Forwarding::expire(Instant now, Duration round_trip) {
    const Duration slowest_answer = now < slowest_answer_expiry_ ? slowest_answer_ : Duration{};
    // A forwarded write takes two round trips.
    const Duration first_wait = std::max({resend_delay_min, 4 * round_trip, 2 * slowest_answer});
    std::vector<Expired> expired;
    for (auto position = entries_.begin(); position != entries_.end();) {
        auto& [id, entry] = *position;
        if (entry.queued.write.deadline <= now) {
            sometimes(entry.queued.write.may_be_applied ? Sometimes::forwarded_write_expired
                                                        : Sometimes::write_expired_without_leader);
            std::string reason = entry.reason_for_expiry();
            expired.push_back({take(position++).write, std::move(reason)});
            continue;
        }
        const auto shares =
            static_cast<int>(1 + entry.queued.write.bytes / wire::limits::write_bytes_per_wait);
        const auto resend_delay = first_wait * (shares << std::min(entry.repeats, doublings_max));
        if (entry.awaits_leader() && now - entry.since >= resend_delay) {
            ++entry.repeats;
            queue_again(id, entry);
        }
        ++position;
    }
    return expired;
}

}  // namespace kvbus::node
