"""The faults of a round. The seed alone decides the schedule; a victim is a position in the list of voters, whose first is the leader."""
import signal
import time
from contextlib import contextmanager
from typing import NamedTuple

from blackbox.history import BURST_KEY, Call, Outage
from harness.processes import signal_unit

NETWORK_FAULTS = ["isolate", "cut outgoing", "cut incoming", "cut one link", "cut all links"]
PROCESS_FAULTS = ["freeze", "kill", "burst"]
KINDS = [*NETWORK_FAULTS, *PROCESS_FAULTS, "strand"]
ISOLATIONS_MAX = 30
BURST_PUTS, BURST_TIMEOUTS = (200, 1000), (0.3, 2, 10)  # at each victim; seconds
CANCEL_SECONDS = 0.2  # A member gets this long to notice that a call has ended.


class Step(NamedTuple):
    faults: list[tuple[str, list[int]]]
    seconds: float
    calm_seconds: float


def schedule(random, size):
    """Every kind occurs in each round, but a single voter has no network. Some network faults coincide with a process fault."""
    def fault(kind):
        hits_all = kind == "cut all links" or kind == "kill" and random.random() < 0.2
        count = 2 if kind == "cut one link" else 1 if kind == "strand" else size if hits_all else random.randint(1, max(1, size // 2))
        return kind, random.sample(range(size), count)

    kinds = KINDS if size > 1 else PROCESS_FAULTS
    for kind in random.sample(kinds, len(kinds)):
        faults = [fault(kind)]
        if kind in NETWORK_FAULTS and random.random() < 0.2:
            faults.append(fault(random.choice(PROCESS_FAULTS)))
        yield Step(faults, random.uniform(0.3, 7 if random.random() < 0.15 else 2.5), random.uniform(0.3, 2))


def burst(played, victims):
    random = played.random
    timeout = random.choice(BURST_TIMEOUTS)
    ends = [played.api.begin(Call("put", key=BURST_KEY, value=str(random.getrandbits(64))), name, timeout)
            for name in victims for _ in range(random.randint(*BURST_PUTS))]
    yield
    for await_end in ends:
        await_end()


def isolate_dispensable(played, victim):
    """Tries again if the cut finds the victim with writes that only it has, since the others must then wait for it."""
    cluster = played.cluster
    others = [name for name in cluster.clients if name != victim]
    for _ in range(ISOLATIONS_MAX):
        played.wait(lambda: cluster.has_leader(victim), lambda: f"{victim} to know a leader")
        played.wait(cluster.is_witness_released, lambda: "the release of the witness")
        cuts = cluster.links.cut([victim])
        if not cluster.witness:
            return cuts
        played.wait(lambda: any(map(cluster.is_leader, others)) or any(map(cluster.waits_for_holder, others)), lambda: f"a leader without {victim}")
        if any(map(cluster.is_leader, others)):
            return cuts
        cluster.links.heal(cuts)
    raise AssertionError(f"the others waited for {victim} after each of {ISOLATIONS_MAX} cuts")


def strand(played, victim):
    """Isolates a member until it has no leader, and until a user has given up an Unlock there and has locked again."""
    cluster, history = played.cluster, played.history
    cuts = isolate_dispensable(played, victim)
    played.wait(lambda: cluster.has_leader(victim) is False, lambda: f"{victim} to lose its leader")
    outage = Outage(victim, time.monotonic())
    history.outages.append(outage)
    yield
    played.wait(lambda: any(call.start > outage.start for call in history.relocks()), lambda: f"a lock after an Unlock at {victim}")
    outage.end = time.monotonic()
    played.wait(lambda: cluster.has_leader(victim) is False, lambda: f"{victim} to confirm that it has no leader")
    time.sleep(CANCEL_SECONDS)
    cluster.links.heal(cuts)


@contextmanager
def impose(played, kind, victims):
    cluster = played.cluster
    others = [name for name in cluster.nodes if name not in victims]
    if kind == "burst":
        yield from burst(played, victims)
    elif kind == "strand":
        yield from strand(played, *victims)
    elif kind == "kill":
        for name in victims:
            cluster.kill_unit(name)
        yield
        for name in victims:
            cluster.run_member(name, wait=False)
    elif kind == "freeze":
        for name in victims:
            signal_unit(cluster.nodes[name], signal.SIGSTOP)
        yield
        for name in victims:
            signal_unit(cluster.nodes[name], signal.SIGCONT)
    else:
        senders, receivers, one_way = {"isolate": (victims, others, False), "cut outgoing": (victims, others, True),
                                       "cut incoming": (others, victims, True), "cut one link": (victims[:1], victims[1:], False),
                                       "cut all links": (victims, victims, False)}[kind]
        cuts = cluster.links.cut(senders, receivers, one_way)
        yield
        cluster.links.heal(cuts)
