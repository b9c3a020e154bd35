"""python3 -m memory.large_state: one node with 1.2 GB and with 12 GB. Needs 16 GB of memory and 60 GB of disk."""
import time

import harness.cluster
from memory.fixture import MIB, MeasuredCluster

KEY_BYTES, VALUE_BYTES = 16, 6000


def hash_and_revision(cluster):
    """Without the applied index, which the next leader's first entry raises."""
    return cluster.sh("kvctl endpoint hashkv").split(", ")[1:3]


def run(gigabytes):
    keys = int(gigabytes * 1e9 / VALUE_BYTES)
    with MeasuredCluster() as cluster:
        def timed(name, action):
            began = time.monotonic()
            action()
            print(f"{gigabytes} GB: {name} {time.monotonic() - began:.1f} s", flush=True)

        cluster.begin(1)
        timed("load", lambda: cluster.load(keys, VALUE_BYTES))
        timed("overwrite", lambda: cluster.load(keys, VALUE_BYTES))
        timed("backup", lambda: cluster.sh("kvctl snapshot save backup.kvb"))
        state, peak = cluster.metric("state_memory_bytes") / MIB, cluster.mebibytes("VmHWM")
        formula = (keys * (KEY_BYTES + VALUE_BYTES + 152) + 128 * MIB) / MIB  # of SIZING.md
        assert abs(state - formula) < 0.01 * formula, f"a state of {state:.0f} MiB, by the formula {formula:.0f}"
        before = hash_and_revision(cluster)
        cluster.kill("n1")
        timed("restart", lambda: cluster.start("n1"))
        assert hash_and_revision(cluster) == before
        peak = max(peak, cluster.mebibytes("VmHWM"))
        print(f"{gigabytes} GB: peak RSS {peak} MiB for a state of {state:.0f} MiB: {peak / state:.2f}", flush=True)
        return peak / state


if __name__ == "__main__":
    harness.cluster.PATIENCE = 600
    run(1.2)
    assert run(12) <= 1.25
