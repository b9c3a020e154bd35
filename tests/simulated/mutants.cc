#include "simulated/mutants.h"

#include <algorithm>
#include <array>
#include <utility>

namespace kvbus {

Mutant mutant_at_work = Mutant::none;

namespace simulated {
namespace {

using enum MutantStatus;

constexpr std::array mutants_in_order = std::to_array<MutantInfo>({
    {Mutant::append_ack_before_sync, "append-ack-before-sync",
     "A follower acknowledges entries that are not on its disk yet.",
     "A follower acknowledges an entry only when it is on its disk. Figure 2"},
    {Mutant::vote_reply_before_sync, "vote-reply-before-sync",
     "A voter answers before its vote is on its disk.",
     "A vote is on the disk before the candidate hears of it. Figure 2"},
    {Mutant::vote_request_before_own_vote_is_durable, "vote-request-before-own-vote-is-durable",
     "A candidate asks for votes while its own is not on its disk yet.",
     "A candidate's own vote is on its disk before it asks for others. Figure 2"},
    {Mutant::leader_counts_itself_before_sync, "leader-counts-itself-before-sync",
     "A leader counts itself for entries that are not on its disk yet.",
     "A leader counts itself like any follower: when its disk has the entry. Thesis §10.2.1"},
    {Mutant::truncation_does_not_clip_in_flight, "truncation-does-not-clip-in-flight",
     "The late completion of a write that a truncation overtook vouches for the entries that took its "
     "place.",
     "A finished write counts only for the entries that it held."},
    {Mutant::promises_sent_out_of_order, "promises-sent-out-of-order",
     "What was promised with the latest write leaves when the earliest one is durable.",
     "Each vote and each acknowledgement waits for its own write."},
    {Mutant::promise_of_older_term_kept, "promise-of-older-term-kept",
     "A node still acknowledges, in the old term, entries that the next leader has replaced.",
     "What a node promised in an older term is dropped when a newer one begins."},
    {Mutant::last_entry_lost_on_restart, "last-entry-lost-on-restart",
     "A node starts without the last entry that it had made durable.",
     "What a disk has confirmed is there after a restart. Figure 2"},
    {Mutant::sync_retried_after_error, "sync-retried-after-error",
     "A sync that failed is tried again, and believed, though the pages that failed are no longer dirty.",
     "A sync that fails ends the process: nobody knows what the disk holds."},

    {Mutant::no_log_check_on_vote, "no-log-check-on-vote", "A voter does not compare logs.",
     "A voter refuses a candidate whose log is behind its own. §5.4.1"},
    {Mutant::length_only_log_check, "length-only-log-check",
     "A voter compares the lengths of logs, not the terms of their last entries.",
     "Of two logs, that with the later last term is ahead; length only breaks a tie. §5.4.1"},
    {Mutant::double_vote, "double-vote", "A voter votes for everybody who asks in a term.",
     "A node has one vote in a term. §5.2"},
    {Mutant::duplicate_votes, "duplicate-votes", "A candidate counts a vote that arrives twice as two.",
     "A candidate counts voters, not messages. §5.2"},
    {Mutant::stale_term_votes, "stale-term-votes",
     "A candidate counts votes that it was given in an earlier term.",
     "A vote is for one term, and worth nothing in another. §5.1"},
    {Mutant::quorum_n_over_2, "quorum-n-over-2", "Half of the voters pass for a majority.",
     "A majority is more than half, so that any two have a node in common. §5.2"},
    {Mutant::election_timeouts_alike, "election-timeouts-alike",
     "All nodes wait equally long before they stand for election, and split the vote again and again.",
     "Each node draws its waiting time at random. §5.2"},
    {Mutant::no_no_op_on_election, "no-no-op-on-election",
     "A new leader appends no entry of its own term until a client writes.",
     "A new leader commits an entry of its own term at once. §8"},

    {Mutant::commit_old_term_by_counting, "commit-old-term-by-counting",
     "A leader commits entries of earlier terms by counting copies (Figure 8).",
     "A leader commits by counting only entries of its own term. §5.4.2"},
    {Mutant::unconditional_truncation, "unconditional-truncation",
     "A follower drops what follows a message's entries, also when nothing conflicts.",
     "A follower drops entries only where they conflict with the leader's. Figure 2"},
    {Mutant::no_previous_term_check, "no-previous-term-check",
     "A follower appends after an entry of another term than its leader has there.",
     "New entries must follow the same entry as in the leader's log. §5.3"},
    {Mutant::match_off_by_one, "match-off-by-one",
     "A leader takes one entry more for replicated than was acknowledged.",
     "A leader counts exactly what a follower has acknowledged. Figure 2"},
    {Mutant::append_from_lower_term, "append-from-lower-term",
     "A follower believes the entries of a leader of an earlier term.",
     "A message of an older term is refused. §5.1"},
    {Mutant::commit_beyond_verified_prefix, "commit-beyond-verified-prefix",
     "A follower commits entries that its leader's message did not reach.",
     "A follower commits only as far as its log is known to match the leader's. Figure 2"},
    {Mutant::stale_term_append_ack, "stale-term-append-ack",
     "A leader counts what was acknowledged to it in an earlier term.",
     "An acknowledgement counts only in the term in which it was given. §5.1"},

    {Mutant::late_heartbeat_reply_ignored, "late-heartbeat-reply-ignored",
     "A leader repeats lost entries only for a follower that answers within one heartbeat interval.",
     "A late reply to a heartbeat also shows that entries were lost."},
    {Mutant::full_follower_acknowledges_all, "full-follower-acknowledges-all",
     "A follower without room acknowledges entries that it passed over.",
     "A follower acknowledges only the entries that it took."},
    {Mutant::full_follower_takes_all, "full-follower-takes-all",
     "A follower without room takes up entries until its disk refuses them.",
     "A follower without room passes over entries, and stays alive."},
    {Mutant::full_leader_stays, "full-leader-stays",
     "A leader without room refuses all writes, though another node could take them.",
     "A leader without room hands over to a node that has some."},

    {Mutant::snapshot_acknowledged_before_install_is_durable,
     "snapshot-acknowledged-before-install-is-durable",
     "A follower acknowledges what a snapshot covers before it has taken the place of the log on disk.",
     "A snapshot is acknowledged like an entry: when it is on the disk. §7"},
    {Mutant::install_goes_back, "install-goes-back",
     "A node installs a snapshot of less than it has applied by itself meanwhile.",
     "A node never goes back behind what it has applied. §7"},

    {Mutant::local_read, "local-read",
     "A node answers linearizable reads from its map without asking anybody.",
     "A read waits until a majority has confirmed the leader. Thesis §6.4"},
    {Mutant::read_index_without_own_term_commit, "read-index-without-own-term-commit",
     "A new leader grants reads before it has committed an entry of its own term.",
     "A new leader learns what is committed before it grants reads. §8"},
    {Mutant::duplicate_read_acks, "duplicate-read-acks",
     "A leader counts one follower's answer to a read round for all followers.",
     "A majority of different nodes confirms the leader for a read. Thesis §6.4"},
    {Mutant::read_granted_before_applied, "read-granted-before-applied",
     "A read is answered before the map has reached the index that was granted.",
     "A read waits until its node has applied all that was committed before. Thesis §6.4"},

    {Mutant::late_read_grant_ignored, "late-read-grant-ignored",
     "A node that has asked again for a ReadIndex ignores the grant of its first request.",
     "Any ReadIndex that was requested after a read began is good for it. Thesis §6.4"},
    {Mutant::session_forgets_outcome, "session-forgets-outcome",
     "A write that is tried again is applied again.",
     "A write has a number, and a retry gets the first outcome again. §8"},
    {Mutant::forwarded_write_sent_twice, "forwarded-write-sent-twice",
     "A write without a session is sent to a leader again though the first may have applied it.",
     "A write that is sent on to the leader always has a session."},
    {Mutant::forward_ids_begin_anew, "forward-ids-begin-anew",
     "A node numbers the writes that it forwards from 1, as the process before it did.",
     "A new process never uses the numbers of the one before."},
    {Mutant::refusal_of_a_copy_believed, "refusal-of-a-copy-believed",
     "A write is reported as refused when the leader refuses a copy of it.",
     "A write has failed only when all copies of it were refused."},
    {Mutant::repeated_forward_taken_up, "repeated-forward-taken-up",
     "A leader decides anew on a forwarded write when the bus repeats a frame.",
     "A leader decides once on each copy of a write."},
    {Mutant::repeat_proposed_again, "repeat-proposed-again",
     "A leader puts each repeat of a slow write into the log, which makes all writes slower still.",
     "A leader proposes a write once in its term."},
    {Mutant::outcome_failed_though_proposed, "outcome-failed-though-proposed",
     "A leader that is deposed denies a write that the next one may still commit.",
     "A write that stands in any log has an unknown outcome, never a failed one."},
    {Mutant::stopped_process_goes_on, "stopped-process-goes-on",
     "A process that was stopped for long takes in what piled up, though sessions have ended meanwhile.",
     "A process that stood still for longer than sessions last begins anew."},
    {Mutant::retry_without_its_answer, "retry-without-its-answer",
     "A session keeps that a write was applied, but not what it came to.",
     "A retry gets the whole answer of the first try. §8"},

    {Mutant::lease_on_wall_clock, "lease-on-wall-clock", "Leases expire by the wall clock.",
     "Time is what leaders have measured and written into the log."},
    {Mutant::old_leaders_expiry_accepted, "old-leaders-expiry-accepted",
     "A lease that was kept alive under a new leader is expired by an old one.",
     "A leader's clock ends with its leadership."},
    {Mutant::full_batch_of_an_earlier_time, "full-batch-of-an-earlier-time",
     "A batch that is full carries the time of the one before: what it grants ends early.",
     "An entry carries a time that is no earlier than any of its commands."},
    {Mutant::clock_goes_back_with_the_first_commit, "clock-goes-back-with-the-first-commit",
     "A new leader's time begins anew with its first commit, behind that of what it has proposed.",
     "The time in the log never goes back."},
    {Mutant::outage_counts_against_leases, "outage-counts-against-leases",
     "A leader's clock runs on while no keep-alive can succeed.",
     "Time in which the cluster cannot serve does not count against a lease."},
    {Mutant::keep_alive_without_effect, "keep-alive-without-effect",
     "A keep-alive is answered, and the lease ends as if it had not been.",
     "A keep-alive gives a lease its whole time again."},
    {Mutant::ttl_outlives_overwrite, "ttl-outlives-overwrite",
     "A key that is put again without a ttl still ends by the old one.",
     "A put takes the place of the value and of its time to live."},
    {Mutant::renewal_without_effect, "renewal-without-effect",
     "A leader acknowledges a keep-alive from memory, and leaves the deadline as it was.",
     "A keep-alive in memory gives a lease its whole time again, too."},
    {Mutant::renewal_without_quorum, "renewal-without-quorum",
     "A deposed leader acknowledges keep-alives from memory.",
     "A keep-alive waits until a majority has confirmed the leader."},
    {Mutant::renewal_confirmed_by_next_leader, "renewal-confirmed-by-next-leader",
     "A deposed leader acknowledges a keep-alive once the next leader has granted a ReadIndex.",
     "Only the leader that renewed a lease can confirm that renewal."},
    {Mutant::renewal_overtakes_checkpoint, "renewal-overtakes-checkpoint",
     "A leader renews a lease in memory after it has proposed the lease's checkpoint.",
     "A keep-alive behind a checkpoint goes through the log."},
    {Mutant::renewals_lost_with_the_leader, "renewals-lost-with-the-leader",
     "A new leader ends delegated leases by the deadline in the log.",
     "A new leader gives each delegated lease its whole time again."},
    {Mutant::delegated_leases_not_taken_over, "delegated-leases-not-taken-over",
     "A new leader never ends the leases that were delegated to its predecessor.",
     "A new leader writes a deadline for each delegated lease into the log."},

    {Mutant::watch_resume_off_by_one, "watch-resume-off-by-one", "A watch that resumes misses one change.",
     "A watch goes on exactly where it stopped."},
    {Mutant::watch_skips_compacted_events, "watch-skips-compacted-events",
     "A watch silently skips the events that were compacted.", "A watch gets every event, or an error."},
    {Mutant::compaction_overtakes_watches, "compaction-overtakes-watches",
     "Compaction cancels a watch that keeps up.",
     "A node retains the events that its watches are about to read."},
    {Mutant::campaign_ignores_the_line, "campaign-ignores-the-line",
     "A candidate is told that it is first although another one came before it.",
     "Only the first in a lock's queue holds the lock."},

    {Mutant::late_removal_undoes_newer_claim, "late-removal-undoes-newer-claim",
     "The clean-up of a call that timed out removes the key with which its repeat holds the lock.",
     "A removal applies only if no call has claimed the key since."},
    {Mutant::withdrawal_removes_holder, "withdrawal-removes-holder",
     "A call that is given up removes the key with which an earlier call holds the lock.",
     "Only the call that created a key may withdraw it once it is first."},
    {Mutant::sessions_missing_from_snapshot, "sessions-missing-from-snapshot",
     "A snapshot does not hold the sessions.",
     "A snapshot holds the sessions, so that a retry is still known. Thesis §6.3"},
    {Mutant::history_missing_from_snapshot, "history-missing-from-snapshot",
     "A snapshot does not hold the changes of its history.",
     "A snapshot holds the past that can still be read."},
    {Mutant::deadlines_missing_from_snapshot, "deadlines-missing-from-snapshot",
     "A machine that is built from a snapshot does not know when keys end.",
     "A snapshot holds the moments at which keys end."},
    {Mutant::image_tells_what_came_later, "image-tells-what-came-later",
     "A lease that is kept alive while an image is told is told with its new deadline.",
     "A snapshot is of one moment, though commands go on while it is written."},
    {Mutant::image_without_what_went_meanwhile, "image-without-what-went-meanwhile",
     "What is compacted while an image is told is not in it.",
     "What a running snapshot still needs is written before it goes."},
    {Mutant::snapshot_at_later_index_than_said, "snapshot-at-later-index-than-said",
     "A snapshot is of the state one entry after the one that it names.",
     "A snapshot names exactly the last entry that it holds. §7"},
    {Mutant::revision_of_the_machine_before, "revision-of-the-machine-before",
     "An answer between an install and the next turn says the revision of the machine before.",
     "An answer names the revision of the state that it was read from."},
    {Mutant::snapshot_published_before_chunks_are_durable, "snapshot-published-before-chunks-are-durable",
     "A snapshot counts, and its log is gone, while some of its chunks are not on the disk yet.",
     "The log is cut only when the whole snapshot is on the disk. §7"},
    {Mutant::applied_index_outside_the_batch, "applied-index-outside-the-batch",
     "The state that a node starts with is stored apart from the place in the log where that goes on.",
     "A snapshot and the cut of the log become durable together. §7"},

    {Mutant::configuration_missing_from_snapshot, "configuration-missing-from-snapshot",
     "A snapshot is installed without the members that it names.",
     "A snapshot holds the members as of its last entry. §7"},
    {Mutant::joint_consensus_with_one_majority, "joint-consensus-with-one-majority",
     "While voters change, a majority of the new ones is enough.",
     "While voters change, the old and the new ones must each agree. §6"},
    {Mutant::forgetful_greeted_late, "forgetful-greeted-late",
     "A node that has forgotten where the others are is told after five seconds.",
     "A node that has lost its knowledge of the others is greeted at once."},
    {Mutant::learners_not_connected, "learners-not-connected",
     "A node does not connect to members that have no vote yet.",
     "A member without a vote gets all entries too. Thesis §4.2.1"},
    {Mutant::vote_without_the_data, "vote-without-the-data",
     "A learner gets its vote as soon as the leader hears it.",
     "A new member votes only when it has caught up. Thesis §4.2.1"},

    {Mutant::foundings_not_compared, "foundings-not-compared",
     "A node follows a leader whose cluster was founded again from the same settings.",
     "Term and index identify an entry only within one founding."},
    {Mutant::uncommitted_founding_counts, "uncommitted-founding-counts",
     "A first leader that crashes before its founding is committed takes its own cluster for another.",
     "A founding counts once it is committed."},
    {Mutant::entry_above_the_level, "entry-above-the-level",
     "A write that older releases cannot read comes into the log before the cluster's level allows it.",
     "Nothing new is written until all members can read it."},

    {Mutant::compaction_by_local_memory, "compaction-by-local-memory",
     "A node counts its own fragmentation when it compacts history.",
     "Only the log decides what is compacted."},
    {Mutant::dropped_state_serves_reads, "dropped-state-serves-reads",
     "A node serves reads after it has dropped its state for a snapshot.",
     "A node without its state sends clients elsewhere."},
    {Mutant::state_differs_on_one_node, "state-differs-on-one-node",
     "One node grants a lease, now and then, that no entry of the log asks for.",
     "The state of a node follows from the log alone. §2"},
});

constexpr bool lists_all_mutants() {
    for (std::size_t i = 0; i < mutants_in_order.size(); ++i) {
        if (mutants_in_order[i].mutant != static_cast<Mutant>(i + 1)) return false;
    }
    return mutants_in_order.back().mutant == Mutant::state_differs_on_one_node;
}
static_assert(lists_all_mutants());

}  // namespace

std::span<const MutantInfo> mutants() {
    return mutants_in_order;
}

std::optional<Mutant> mutant_named(std::string_view name) {
    const auto found = std::ranges::find(mutants_in_order, name, &MutantInfo::name);
    if (found == mutants_in_order.end()) return std::nullopt;
    return found->mutant;
}

std::string_view topic_of(Mutant mutant) {
    constexpr std::pair<Mutant, std::string_view> firsts[] = {
        {Mutant::append_ack_before_sync, "On disk before it is said"},
        {Mutant::no_log_check_on_vote, "Elections"},
        {Mutant::commit_old_term_by_counting, "Replication"},
        {Mutant::full_follower_acknowledges_all, "Full disks"},
        {Mutant::snapshot_acknowledged_before_install_is_durable, "Snapshots"},
        {Mutant::local_read, "Reads"},
        {Mutant::session_forgets_outcome, "Exactly once"},
        {Mutant::lease_on_wall_clock, "Time"},
        {Mutant::watch_resume_off_by_one, "Watches and locks"},
        {Mutant::sessions_missing_from_snapshot, "Snapshots"},
        {Mutant::configuration_missing_from_snapshot, "Members"},
        {Mutant::entry_above_the_level, "The same state everywhere"}};
    std::string_view topic;
    for (const auto& [first, name] : firsts)
        if (first <= mutant) topic = name;
    return topic;
}

void set_mutant(Mutant mutant) {
    mutant_at_work = mutant;
}

}  // namespace simulated
}  // namespace kvbus
