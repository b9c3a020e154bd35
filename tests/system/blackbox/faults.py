"""The faults of a round. The seed alone decides the schedule; a victim is a position in the list of members, whose first is the leader."""
import signal
from contextlib import contextmanager
from typing import NamedTuple

from harness.processes import signal_unit

NETWORK_FAULTS = ["isolate", "cut outgoing", "cut incoming", "cut one link", "cut all links"]
PROCESS_FAULTS = ["freeze", "kill"]


class Step(NamedTuple):
    faults: list[tuple[str, list[int]]]
    seconds: float
    calm_seconds: float


def schedule(random, size):
    """Every kind occurs in each round. Some network faults coincide with a process fault."""
    def fault(kind):
        hits_all = kind == "cut all links" or kind == "kill" and random.random() < 0.2
        count = 2 if kind == "cut one link" else size if hits_all else random.randint(1, size // 2)
        return kind, random.sample(range(size), count)

    kinds = NETWORK_FAULTS + PROCESS_FAULTS
    for kind in random.sample(kinds, len(kinds)):
        faults = [fault(kind)]
        if kind in NETWORK_FAULTS and random.random() < 0.2:
            faults.append(fault(random.choice(PROCESS_FAULTS)))
        yield Step(faults, random.uniform(0.3, 7 if random.random() < 0.15 else 2.5), random.uniform(0.3, 2))


@contextmanager
def impose(cluster, kind, victims):
    others = [name for name in cluster.ports if name not in victims]
    if kind == "kill":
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
