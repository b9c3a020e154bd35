"""README's promises. Each audit gets the round or its Observations, and fails by an assertion.

To add a promise, add a row to the table of the moment at which it can be judged.
"""
import json
import time

from harness.cluster import IS_SANITIZED, PATIENCE, wait_for
from harness.remnants import files_with
from promises.layouts import older_member
from promises.limits import small_disk
from promises.loads import off_site_copy
from promises.observations import NoService, Period

METRIC_AGE_SECONDS = 2  # Members publish their metrics once a second.
WAIT_SECONDS_MIN = 5


def every_member_catches_up(played):
    """Learners too, and beside the load."""
    played.require_service(list(played.cluster.clients))


def require_survivors(played, victim):
    lost = time.monotonic()
    try:
        played.require_service([name for name in played.cluster.voters_with_data if name != victim])
    except NoService:
        played.await_measurements()
        if not (played.cluster.witness and played.seen.excuse(lost)):  # The stall was a first failure, and this one the second.
            raise


def any_machine_may_be_lost(played):
    """The leader, and then any other machine, goes dark under load. A single voter must have its writes after a restart."""
    cluster, random = played.cluster, played.plan.random("loss")
    for position in (0, random.randrange(1, len(cluster.members))) if len(cluster.members) > 1 else (0,):
        time.sleep(random.uniform(0.2, 1.5))
        if played.seen.excused:  # After a stall, the witness may still stand in.
            played.settle()
        victim = cluster.leader_first(cluster.members)[position]
        with played.failure(f"the loss of {victim}"):
            cuts = cluster.links.cut([victim])
            cluster.crash(victim)
            if cluster.voters != [victim]:
                require_survivors(played, victim)
            cluster.links.heal(cuts)
            cluster.run_member(victim)


def every_member_serves(seen):
    """Without a failure, a quiet client of any member waits less than the timeout of one call, which is 5 s and two long election timeouts."""
    seconds_max = 5 + 40 * seen.heartbeat_seconds
    for (name, start), end in seen.unserved.copy().items():
        for waited in (Period(start, end).overlap(calm) for calm in seen.calm):
            assert waited.seconds <= seconds_max or waited.seconds <= seconds_max + seen.stalled_seconds(waited), \
                f"{name} served no read for {waited.seconds:.1f} s from {waited.start:.3f} on, though nothing had failed"


def no_write_is_on_one_disk_without_a_failure(seen):
    """Judged by the alarm, and by the members' log indexes in case the alarm is missing."""
    for moment, line in seen.stand_ins:
        assert not seen.is_calm(Period(moment, moment)) or seen.excuse(moment), f"nothing had failed at {moment:.3f}, but {line}"
    for sample in seen.log_samples:
        later = next((each for each in seen.log_samples if each.period.start > sample.period.end + METRIC_AGE_SECONDS), None)
        if not later or len(later.durable) < 2 or sorted(later.durable)[-2] >= sample.committed:
            continue
        period = Period(sample.period.start, later.period.end)
        assert not seen.is_calm(period) or seen.has_stall(period) or seen.follows_stand_in(period), \
            f"nothing had failed at {period.start:.3f}, but the committed entry {sample.committed:.0f} stayed on one disk: {later}"


def writers_wait_before_they_are_refused(seen):
    """Every load waits for its replies. etcd lets a write wait for 7 s, of which a member keeps a part for the commit."""
    for name, waited in seen.refused.copy():
        assert waited.seconds >= WAIT_SECONDS_MIN or not seen.is_calm(waited), \
            f"{name} refused a write after {waited.seconds:.1f} s at {waited.end:.3f}, though nothing had failed"


def members_stay_within_their_budgets(played):
    if IS_SANITIZED:
        return
    for name in played.cluster.voters_with_data:
        metrics = played.cluster.metrics(name)
        peak, budget = metrics["resident_memory_peak_bytes"], metrics["memory_budget_bytes"]
        assert peak <= budget, f"{name} took {peak:.0f} bytes of memory, with a budget of {budget:.0f}"


def no_member_is_stuck_on_its_disk(played):
    played.wait(lambda: "NOSPACE" not in played.run_kvctl("alarm list"), lambda: "the end of the alarm NOSPACE")


def undo_reaches_as_far_as_reported(played):
    """It reaches back to the round's start, also through replacements, unless the disks are small or the members cannot copy the history."""
    if played.deletion is None:
        return

    def is_reported():
        members = json.loads(played.run_kvctl("disk-history status -w json"))
        return any(member["firstRevision"] and member["firstRevision"] <= played.deletion for member in members)

    def is_readable():
        return played.cluster.kvctl(f"get deleted --rev {played.deletion} --print-value-only").stdout == b"precious\n"
    may_be_lost = small_disk in played.plan.choices or older_member in played.plan.choices
    played.wait(lambda: is_readable() or (may_be_lost and not is_reported()), lambda: f"the value of revision {played.deletion}")


def an_erased_value_is_nowhere(played):
    """Once the MVCC history is compacted. The erasure cannot do that, since the recorder's watches must be able to resume."""
    def files():
        return files_with(played.erased_marker, *(played.cluster.dir / f"{name}.etcd" for name in played.cluster.members))

    def is_gone():
        played.ledger.compact()
        return not files()
    if played.erased_marker:
        played.wait(is_gone, lambda: f"the erased value to leave {files()}")


def the_off_site_copy_keeps_up(played):
    """It gets every acknowledged write while the load goes on, and its log gives the members' state hashes."""
    if off_site_copy not in played.plan.choices:
        return
    cluster, acknowledged = played.cluster, json.loads(played.run_kvctl("put copied yes -w json"))["header"]["revision"]

    def is_copied():
        replayed = cluster.attempt("kvctl snapshot replay newest.kvb --overwrite --from copy --identity offsite.key -w json")
        return replayed.returncode == 0 and json.loads(replayed.stdout)["revision"] >= acknowledged
    played.wait(is_copied, lambda: f"revision {acknowledged} in the off-site copy: {cluster.log('uploader')[-500:]}")
    cluster.sh("kvctl snapshot verify copy --identity offsite.key")


def no_stale_store_is_served_without_an_alarm(played):
    """Members that began from empty or old directories may serve only until they hear a member that knows better."""
    cluster = played.cluster
    quiet_seconds = 2 + 6 * cluster.election_seconds  # enough for them to elect a leader
    for name in played.stale_members:  # Silence proves nothing while a member is still starting.
        wait_for(lambda: cluster.nodes[name].poll() is not None or cluster.has_begun(name), lambda: f"the start of {name}")
    begun = last_served = time.monotonic()
    while (quiet := Period(last_served, time.monotonic())).seconds < quiet_seconds + played.seen.stalled_seconds(quiet):
        for name in played.stale_members:
            if missing := played.ledger.missing_at(name, timeout=1 + 2 * cluster.election_seconds):
                last_served = time.monotonic()
                alarms = [each for each in cluster.members if "alarm SPLIT" in cluster.log_since_start(each)]
                assert last_served < begun + PATIENCE, \
                    f"{name} serves a store that lacks {len(missing)} acknowledged keys; SPLIT is raised at {alarms}"
        time.sleep(0.1)


UNDER_LOAD = [every_member_catches_up, members_stay_within_their_budgets, no_member_is_stuck_on_its_disk, undo_reaches_as_far_as_reported,
              an_erased_value_is_nowhere, the_off_site_copy_keeps_up, any_machine_may_be_lost]  # after the operations
OF_OBSERVATIONS = [every_member_serves, no_write_is_on_one_disk_without_a_failure, writers_wait_before_they_are_refused]  # pure, and all the time
OF_STALE_DATA = [no_stale_store_is_served_without_an_alarm]  # while `played.stale_members` run from other directories
