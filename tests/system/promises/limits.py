"""Choices of scarce resources and of settings. Each gets the cluster before its start and a random stream, and may return its parameters as text."""
from harness.cluster import SLOW_DISK
from overload.resources import limit_links
from promises.choices import has_peers, needs
from promises.cluster import DEFAULT_HEARTBEAT_MS
from promises.layouts import older_member

# deploy/SIZING.md, for a state of 96 MiB: two snapshots, the log, the preallocated space, and disk-free-min.
SMALL_DISK_MIB = 2 * 96 + 112 + 53 + 64


def memory_budget(cluster, random):
    budget = random.choice(["256MiB", "256MiB", "512MiB"])
    for name in cluster.machines:
        cluster.flags[name].append(f"--memory-budget={budget}")
    return budget


def small_disk(cluster, _):
    for name in cluster.machines:
        cluster.sh(f"mkdir {name}.etcd; mount -t tmpfs -o size={SMALL_DISK_MIB}m,mode=700 small {name}.etcd")
        cluster.addCleanup(cluster.sh, f"umount --lazy {name}.etcd")


def slow_flushes(cluster, random):
    assert SLOW_DISK.exists(), f"{SLOW_DISK} is missing; build the target preload_slow_disk"
    # One slow member among fast ones lags by more than four heartbeats.
    names, milliseconds = random.choice([(cluster.machines, 20), ([random.choice(cluster.voters_with_data)], 250)])
    (cluster.dir / "flush.delay").write_text(str(milliseconds))
    for name in names:
        cluster.preloads[name].append(SLOW_DISK)
        cluster.variables[name].append(f"KVBUS_TEST_SYNC_DELAY={cluster.dir}/flush.delay")
    return f"{milliseconds} ms at {names[0] if len(names) == 1 else 'all'}"


def frequent_snapshots(cluster, _):
    for name in cluster.machines:
        cluster.flags[name] += ["--snapshot-log-bytes=1MiB", "--snapshot-log-kept=0"]


@needs(has_peers)
def distance(cluster, random):
    """The timing follows deploy/CONFIGURATION.md."""
    round_trip_ms = random.choice([20, 40, 100, 300])
    names = random.choice([cluster.machines, [random.choice(cluster.members)]])
    cluster.links.set_distant(names, round_trip_ms)
    cluster.heartbeat_ms = max(DEFAULT_HEARTBEAT_MS, round_trip_ms)
    return f"{round_trip_ms} ms to {names[0] if len(names) == 1 else 'all'}"


# A leader of a release up to 0.28 leaves a member no room on the link to catch up.
@needs(lambda plan: has_peers(plan) and older_member not in plan.choices)
def narrow_links(cluster, random):
    cluster.megabits = random.choice([20, 20, 40, 100])
    limit_links(cluster, cluster.megabits)
    # A new member reads the log since the last snapshot. Beside the load, the default of 112 MiB would take a quarter of an hour.
    for name in cluster.machines:
        if not any(flag.startswith("--snapshot-log-bytes") for flag in cluster.flags[name]):
            cluster.flags[name].append(f"--snapshot-log-bytes={cluster.megabits * 250}KiB")
    if "delay" in cluster.sh("ip -brief link"):  # The packets of distant members leave by that device instead of the loopback.
        cluster.sh("tc qdisc add dev delay root handle 1: htb")
        for number in range(1, len(cluster.machines) + 1):
            cluster.sh(f"tc class add dev delay parent 1: classid 1:{number} htb rate {cluster.megabits}mbit quantum 9000;"
                       f"tc qdisc add dev delay parent 1:{number} bfifo limit {cluster.megabits * 10_000}")
    return f"{cluster.megabits} Mbit/s"


LIMITS = [memory_budget, small_disk, slow_flushes, frequent_snapshots, distance, narrow_links]
