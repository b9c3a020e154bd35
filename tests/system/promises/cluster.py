"""The cluster of one round. It runs in a process with a mount namespace of its own."""
import re
from collections import defaultdict

from blackbox.rounds import FaultyCluster
from conditions.forms import KvbusEtcdForm, answer, readiness
from harness.cluster import PATIENCE, REMOVED_STATUSES, wait_for
from harness.conditions import HOST

DEFAULT_HEARTBEAT_MS = 50


def successor_of(name):
    return f"{name}b"


class DrawnCluster(FaultyCluster):
    """The choices fill in its attributes before start(). As under a configuration management, a member has the same flags at each start."""

    def prepare(self, plan, programs, older_programs):
        self.older_programs = older_programs
        self.env["PATH"] = f"{programs}:{self.env['PATH']}"
        self.founders = [f"n{number}" for number in range(1, plan.members + 1)] + ["w"] * plan.has_witness
        self.witness = "w" if plan.has_witness else None
        self.learners, self.clients = [], {}
        self.leaving = None  # This member may be removed at any moment, and then serves no more.
        self.programs = defaultdict(lambda: programs)
        self.flags, self.variables, self.preloads = defaultdict(list), defaultdict(list), defaultdict(list)
        self.heartbeat_ms, self.megabits = DEFAULT_HEARTBEAT_MS, None
        self._voters, self._first_flags = list(self.founders), {}

    @property
    def voters(self):
        return list(self._voters)

    @property
    def voters_with_data(self):
        return [name for name in self._voters if name != self.witness]

    @property
    def members(self):
        return [*self._voters, *self.learners]

    @property
    def election_seconds(self):
        return self.heartbeat_ms / 100

    def reserve_machines(self, with_successors):
        """The limits must also cover the machines that will replace the first ones."""
        self.machines = self.members + [successor_of(name) for name in self.members if with_successors]
        for name in self.machines:
            self.port_of(name)

    def flags_of(self, name):
        is_slow = self.heartbeat_ms != DEFAULT_HEARTBEAT_MS
        timing = [f"--heartbeat-interval={self.heartbeat_ms}", f"--election-timeout={10 * self.heartbeat_ms}"] * is_slow
        return [*KvbusEtcdForm.flags_of(self, name), "--watch-progress-notify-interval=300ms", "--max-learners=2",
                *timing, *self._first_flags[name], *self.flags[name]]

    def run_member(self, name, *flags, wait=False):
        self.kvd = self.programs[name] / "kvd"
        preloads = ":".join(map(str, self.preloads[name]))
        return super().run_member(name, *flags, wait=wait, prefix=["env", f"LD_PRELOAD={preloads}", *self.variables[name]])

    def start(self):
        for name in self.founders:
            self._first_flags[name] = [*self.first_start(name, self.founders), *["--initial-witness=w"] * bool(self.witness)]
            self.run_member(name)
        for name in self.founders:
            self.await_ready(name)
        self.clients = {name: self.client(name) for name in self.voters_with_data}
        learners, self.learners = self.learners, []
        for name in learners:
            self.join(name)
            self.learners.append(name)
            self.clients[name] = self.client(name)

    @property
    def endpoints(self):
        return ",".join(f"http://{HOST}:{self.ports[name]}" for name in self.clients)

    def kvctl(self, command):
        return self.attempt(f"kvctl --command-timeout {PATIENCE}s --dial-timeout {PATIENCE}s --endpoints {self.endpoints} {command}")

    def join(self, name):
        """Starts a new member as a learner."""
        def is_added():
            reply = answer(self, self.clients[self.voters_with_data[0]], "MemberAdd", peerURLs=[self.peer_url(name)], isLearner=True)
            return isinstance(reply, dict) or "already exists" in reply
        wait_for(is_added, lambda: f"the cluster to add {name}")
        self._first_flags[name] = [*self.first_start(name, [*self.members, name]), "--initial-cluster-state=existing"]
        self.run_member(name)

    def exchange(self, old, new):
        """Notes that the cluster has replaced the member. Other threads read these collections, so they are replaced as a whole."""
        self._voters, self.learners = ([new if name == old else name for name in names] for names in (self._voters, self.learners))
        if old == self.witness:
            self.witness = new
        else:
            self.clients = {name: client for name, client in self.clients.items() if name != old} | {new: self.client(new)}
        status = self.nodes[old].wait(PATIENCE)
        del self.nodes[old]
        assert status in REMOVED_STATUSES, f"{old} has exited with status {status} after its removal"

    def crash(self, name):
        self.kill_unit(name)
        del self.nodes[name]

    def log_since_start(self, name):
        return self.log(name)[self.log_starts[name]:]

    def has_begun(self, name):
        """Whether the member listens to its peers, or asks them to let it join."""
        return bool(re.search("listens to the other members| to join", self.log_since_start(name)))

    def is_ready(self, name):
        """A learner is never ready, and has no use for that."""
        return name in self.learners or readiness(self, name)[0] == 200

    def metrics(self, name):
        """Those without labels. They may be a second old."""
        samples = re.findall(r"(?m)^kvbus_(\w+) (\S+)$", self.page(name, "/metrics")[1])
        return defaultdict(float, {sample: float(value) for sample, value in samples})

    def leader_first(self, names):
        return sorted(names, key=self.is_leader, reverse=True)
