"""A cluster that lives through many rounds. Each round has its own keys and history, so memory stays bounded."""
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack, contextmanager
from functools import partial
from random import Random

import grpc

from blackbox.api import ALL_KEYS, Api
from blackbox.clients import LONG_TTL, ROLES, User
from blackbox.coverage import shortfall
from blackbox.faults import impose, schedule
from blackbox.history import NO_LEASE, OK, UNKNOWN, Call, History
from blackbox.recorder import Recorder
from conditions.forms import KvbusEtcdForm, answer
from etcd_api.fixture import revision_of
from etcd_api.grpc_client import MESSAGES, PATHS
from harness.cluster import PATIENCE

HANG_SECONDS = 5 * PATIENCE
POLL_SECONDS = 0.2


class FaultyCluster(KvbusEtcdForm):
    partitions = True
    witness = None

    def flags_of(self, name):
        roles = [f"--initial-witness={self.witness}", f"--witness={name == self.witness}"] if self.witness else []
        return [*super().flags_of(name), "--watch-progress-notify-interval=300ms", *roles]

    def found_cluster(self, count):
        self.env |= {"KVD_SNAPSHOT_LOG_BYTES": "1MiB", "KVD_SNAPSHOT_LOG_KEPT": "0"}
        super().found_cluster(count)
        self.clients = {name: self.client(name) for name in self.ports if name != self.witness}

    @property
    def voters(self):
        return list(self.ports)

    def etcd_status(self, name, timeout):
        """Returns None if the member does not answer."""
        try:
            return MESSAGES["StatusReply"].FromString(self.clients[name].channel.unary_unary(PATHS["Status"][0])(b"", timeout=timeout))
        except grpc.RpcError:
            return None

    def is_leader(self, name):
        """Only a guess, for the choice of victims."""
        status = self.etcd_status(name, POLL_SECONDS) if name != self.witness else None
        return status is not None and status.leader == status.header.member_id

    def is_witness_released(self):
        return not self.witness or (self.metric(self.witness, "kvbus_raft_has_leader") == 1 and self.metric(self.witness, "kvbus_witness_stands_in") == 0)

    def waits_for_holder(self, name):
        return self.has_leader(name) is False and self.metric(name, 'kvbus_alarm{type="WITNESS"}') == 1

    def has_leader(self, name):
        """Returns None if the member does not answer."""
        status = self.etcd_status(name, PATIENCE)
        return None if status is None else status.leader != 0


class Round:
    def __init__(self, cluster, seed, number):
        self.cluster, self.seed, self.faults, self.tasks = cluster, f"{seed}/{number}", [], []
        self.random = Random(f"{self.seed}/faults")
        self.users, self._recordings = [], []
        self.history = History(revision_of(self.answer("Range", **ALL_KEYS, count_only=True)))
        self.api = Api({name: client.channel for name, client in cluster.clients.items()}, f"{number:09}/", self.history)
        self.recorder = Recorder(self.api)

    def run(self):
        with self.recording(), self.running_users():
            self.impose_faults()

    def answer(self, method, **fields):
        return answer(self.cluster, next(iter(self.cluster.clients.values())), method, **fields)

    def start_task(self, function, *arguments):
        """An exception of the task fails the round."""
        thread = ThreadPoolExecutor(1)
        self.tasks.append(task := thread.submit(function, *arguments))
        thread.shutdown(wait=False)
        return task

    def record(self, member):
        self._recordings.append(self.start_task(self.recorder.record, member))

    @contextmanager
    def recording(self):
        """Afterwards the history is complete, and no lease is left."""
        with ExitStack() as cleanup:
            cleanup.callback(wait, self._recordings)
            cleanup.callback(self.recorder.stop)
            for name in self.cluster.clients:
                self.record(name)
            self.answer("DeleteRange", key=b"\0", range_end=self.api.prefix)  # the earlier rounds' keys
            self.synchronize()
            yield
            self.end_leases()
            self.synchronize()
        self.check_alive()
        alarms = self.answer("Alarm")
        assert list(alarms) == ["header"], f"the cluster has an alarm: {alarms}"

    @contextmanager
    def running(self, functions):
        """Runs each function in a task until the block ends, which sets the event that is its argument."""
        stopped = threading.Event()
        tasks = [self.start_task(function, stopped) for function in functions]
        try:
            yield
        finally:
            stopped.set()
            wait(tasks)
        for task in tasks:
            task.result()

    def running_users(self):
        self.users = [User(self.recorder, Random(f"{self.seed}/{index}")) for index in range(len(ROLES))]
        return self.running(partial(user.run, role) for user, role in zip(self.users, ROLES))

    def impose_faults(self):
        """Returns when the users have done enough."""
        size = len(self.cluster.voters)
        for step in schedule(Random(self.seed), size):
            self.disturb(step)
        while lacking := shortfall(self.history, can_strand=size > 1):
            for user in self.users:
                user.become_patient()
            self.wait(lambda: shortfall(self.history, can_strand=size > 1) != lacking, lambda: f"the round to do enough; it lacks {lacking}")

    def check_tasks(self):
        for task in self.tasks:
            if task.done():
                task.result()

    def check_alive(self):
        self.check_tasks()
        for name, process in self.cluster.nodes.items():
            assert process.poll() is None, f"{name} has exited with status {process.returncode}"

    def wait(self, condition, what):
        deadline = time.monotonic() + HANG_SECONDS
        while not condition():
            self.check_alive()
            assert time.monotonic() < deadline, f"waited in vain for {what()}"
            time.sleep(POLL_SECONDS)

    def note(self, event):
        self.faults.append(f"{time.monotonic():.3f} ({time.strftime('%T', time.gmtime())} UTC): {event}")

    def disturb(self, step):
        members = sorted(self.cluster.voters, key=self.cluster.is_leader, reverse=True)
        self.check_alive()
        with ExitStack() as active:
            for kind, positions in step.faults:
                victims = [members[position] for position in positions]
                if kind in ("burst", "strand"):  # A witness has no clients.
                    victims = [name if name in self.cluster.clients else members[0] for name in victims]
                self.note(f"{kind} {victims} for {step.seconds:.1f} s")
                active.enter_context(impose(self, kind, victims))
            time.sleep(step.seconds)
        time.sleep(step.calm_seconds)

    def insist(self, call, member=None):
        attempts = []

        def is_answered():
            attempts.append(self.api.send(call, member or self.api.members[0], PATIENCE))
            return attempts[-1].outcome != UNKNOWN
        self.wait(is_answered, lambda: f"an answer to {attempts[-1]}")
        return attempts[-1]

    def end_leases(self):
        revoked = {call.lease for call in self.history.select("revoke", outcomes=(OK, NO_LEASE))}
        for grant in self.history.select("grant", outcomes=(OK, UNKNOWN)):
            if grant.ttl == LONG_TTL and grant.lease not in revoked:
                self.insist(Call("revoke", lease=grant.lease))
        self.wait(lambda: not any(kv.lease for kv in self.insist(Call("get")).kvs), lambda: "the short leases to expire")

    def synchronize(self):
        """Without faults, every member must write, read, and bring its watch up to date."""
        for name in self.cluster.clients:
            self.insist(Call("put", key="data/last", value=name), name)
            revision = self.insist(Call("get"), name).revision
        self.wait(lambda: all(self.recorder.reached.get(name, 0) >= revision for name in self.cluster.clients),
                  lambda: f"revision {revision} on all watches: {self.recorder.reached}")
