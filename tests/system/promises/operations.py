"""Choices of what operators do, and of faults. Each gets the round and a random stream, and fails by an assertion."""
import json
import time
from contextlib import nullcontext

from etcd_member.fixture import READY
from harness.clock import CLOCK, clock_variable, set_clock
from harness.remnants import marked_value, new_marker
from promises import audits
from promises.choices import has_peers, needs
from promises.cluster import successor_of
from promises.layouts import older_member
from promises.loads import steady


def stop_in_turn(played, names, random):
    for name in names:
        played.note(f"stop {name}")
        played.cluster.stop(name)
        time.sleep(random.choice([0, 1, 4]) * played.cluster.election_seconds)


def start_part(played, names):
    """These members must serve without the others, which then start too."""
    cluster = played.cluster
    played.note(f"start {names}")
    for name in names:
        if name not in cluster.nodes:
            cluster.run_member(name)
    played.require_service([name for name in names if name != cluster.witness])
    for name in cluster.members:
        if name not in cluster.nodes:
            cluster.run_member(name)


def stops_under_load(played, random):
    """Any majority may start again; with a witness, that of the last writes."""
    cluster = played.cluster
    order = random.sample(cluster.members, len(cluster.members))
    voters = [name for name in order if name in cluster.voters]
    majority = len(voters) // 2 + 1
    with played.failure("stops under load"):
        stop_in_turn(played, order, random)
        start_part(played, voters[-majority:] if cluster.witness else random.sample(voters, majority))


def rolling_restart(played, random):
    """Like a tool that knows only etcd, it goes on as soon as /readyz passes. A reboot lasts until the others have served."""
    cluster = played.cluster
    with played.failure("a rolling restart"):
        for name in random.sample(cluster.members, len(cluster.members)):
            played.note(f"restart {name}")
            cluster.stop(name)
            if cluster.voters != [name]:
                played.require_service([each for each in cluster.voters_with_data if each != name])
            cluster.run_member(name)
            played.wait(lambda: cluster.is_ready(name), lambda: f"/readyz of {name}")


def replace_member(played, old):
    cluster, new = played.cluster, successor_of(old)
    played.note(f"replace {old} by {new}")
    cluster.join(new)
    if old in cluster.learners:  # A new member must serve only once it has caught up, for which 'member replace' waits itself.
        client = cluster.client(new)
        played.wait(lambda: isinstance(client.attempt("Range", 10 * cluster.election_seconds, key=b"quiet"), dict), lambda: f"{new} to catch up")
    command = f"member remove {old}" if old in cluster.learners else f"member replace {old} {new} --wait 10s"
    cluster.leaving = old
    played.run_kvctl(command, is_done=lambda: cluster.nodes[old].poll() is not None)
    cluster.exchange(old, new)
    if new in cluster.clients:
        played.api.channels[new] = cluster.clients[new].channel
        played.api.members = list(cluster.clients)
        played.record(new)
    played.settle()


def replacement(played, random):
    for old in random.sample(played.cluster.members, len(played.cluster.members)):
        replace_member(played, old)


def backup(played, _):
    cluster, acknowledged = played.cluster, played.ledger.newest
    played.run_kvctl("snapshot save backup.kvb")
    cluster.sh("kvctl snapshot verify backup.kvb")
    status = json.loads(cluster.sh("kvctl snapshot status backup.kvb -w json"))
    assert status["revision"] >= acknowledged, f"the backup lacks the acknowledged revision {acknowledged}: {status}"


def erase(played, random):
    """Beside an older member, only the whole history can be erased."""
    if older_member in played.plan.choices or random.random() < 0.25:
        played.deletion = None
        played.run_kvctl("disk-history erase --yes")
        return
    marker = new_marker()
    for command in (f"put leaked {marked_value(marker)}", "del leaked", "disk-history erase leaked --yes"):
        played.run_kvctl(command)
    played.erased_marker = marker


def clock_jump(played, random):
    """Somebody sets one machine's time of day, and later corrects it. The certificates are valid from now on, so it goes forward first."""
    cluster = played.cluster
    name = cluster.leader_first(cluster.members)[random.choice([0, random.randrange(len(cluster.members))])]
    for seconds in (random.choice([60, 3600, 86_400]), 0):
        played.note(f"the clock of {name} is {seconds} s ahead")
        set_clock(cluster, name, seconds)
        time.sleep(1)


def prepare_clocks(cluster):
    for name in cluster.machines:
        cluster.preloads[name].append(CLOCK)
        cluster.variables[name].append(clock_variable(cluster))


def faults(played, _):
    """Those of the black-box test, which need its users."""
    with played.failure("faults"), played.ledger.easing(), nullcontext() if steady in played.plan.choices else played.running_users():
        if played.is_slow:
            for user in played.users:
                user.become_patient()
        played.impose_faults()


def night_shutdown(played, random):
    """The clients have stopped, so every member has all writes, and any majority may start in the morning."""
    cluster = played.cluster
    order = random.sample(list(cluster.clients), len(cluster.clients))
    majority = len(cluster.voters) // 2 + 1
    with played.failure("a shutdown for the night"):
        stop_in_turn(played, order + [cluster.witness] * (cluster.witness is not None and random.random() < 0.5), random)
        # The machines that stopped first are the most likely to have missed something.
        earliest = [cluster.witness] * bool(cluster.witness) + [name for name in order if name in cluster.voters]
        start_part(played, earliest[:majority] if random.random() < 0.75 else random.sample(cluster.voters, majority))


def start_with_other_data(played, random, suffix):
    """Some voters start from NAME.SUFFIX, possibly before the others. One voter at least keeps its data, or nobody could know."""
    cluster = played.cluster
    most = len(cluster.voters) - 1
    names = random.sample(cluster.voters_with_data, random.choice([most, most, random.randint(1, most)]))
    are_first = random.random() < 0.5
    played.note(f"{names} start with {suffix} directories{', before the others' * are_first}")
    for name in cluster.members:
        cluster.crash(name)
    for name in names:
        cluster.run_member(name, f"--data-dir={name}.{suffix}").expected_statuses.update(range(1, 5))  # It may refuse to start.
    time.sleep(are_first * 4 * cluster.election_seconds)
    for name in cluster.members:
        if name not in names:
            cluster.run_member(name)
    played.stale_members = names
    played.audit(audits.OF_STALE_DATA)
    return names


def await_refill(played, name):
    """A leader refills an empty directory, and a return to the original one would then be a rollback.

    A member that had joined knows only the machines of that time. If all of those were replaced since, it gives up, and needs its volume."""
    cluster = played.cluster
    process = cluster.nodes.pop(name)  # Its exit must not end the wait with an error.
    try:
        played.wait(lambda: process.poll() is not None or READY in cluster.log_since_start(name), lambda: f"the refill of {name}")
    finally:
        cluster.nodes[name] = process
    if process.poll() is not None and "none answers at its peer URL" in cluster.log_since_start(name):
        cluster.run_member(name)
    else:
        cluster.flags[name].append(f"--data-dir={name}.empty")


@needs(has_peers)
def empty_directories(played, random):
    """Volumes are not mounted at a boot. Once they are, all writes are back, as deploy/RECOVERY.md says."""
    cluster = played.cluster
    with played.failure("empty directories"):
        names = start_with_other_data(played, random, "empty")
        if any(" leads in term " in cluster.log_since_start(name) for name in cluster.voters if name not in names):
            for name in names:
                await_refill(played, name)
        else:
            for name in names:
                cluster.crash(name)
            for name in names:
                cluster.run_member(name)
        played.require_service(cluster.voters_with_data)


def store_commit_index(played):
    """Only a member whose disk shows that a write was committed can miss it later. The commit index is stored with the next write."""
    cluster = played.cluster
    played.require_service(cluster.voters_with_data)
    time.sleep(audits.METRIC_AGE_SECONDS)
    last = max(cluster.metrics(name)["raft_commit_index"] for name in cluster.voters_with_data)
    played.wait(lambda: all(cluster.metrics(name)["raft_durable_index"] >= last for name in cluster.voters_with_data), lambda: "the syncs")


@needs(has_peers)
def rollback(played, random):
    """Virtual machines are stopped for snapshots, and later rolled back. That needs a recovery, so it is the last operation."""
    cluster = played.cluster
    with played.failure("snapshots of the machines"):
        for name in cluster.voters_with_data:
            cluster.stop(name)
        for name in cluster.voters_with_data:
            cluster.sh(f"cp -a {name}.etcd {name}.old")
        for name in cluster.voters_with_data:
            cluster.run_member(name)
    store_commit_index(played)
    start_with_other_data(played, random, "old")


UNDER_LOAD = [backup, erase, clock_jump, rolling_restart, stops_under_load, replacement, faults]  # in a random order
AT_REST = [night_shutdown, empty_directories, rollback]  # in this order, when the history is complete
