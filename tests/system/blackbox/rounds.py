"""A cluster that lives through many rounds. Each round has its own keys and history, so memory stays bounded."""
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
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
        self.history = History(revision_of(answer(cluster, cluster.clients["n1"], "Range", **ALL_KEYS, count_only=True)))
        self.api = Api({name: client.channel for name, client in cluster.clients.items()}, f"{number:09}/", self.history)
        self.recorder = Recorder(self.api)

    def run(self):
        stopped = threading.Event()
        with ThreadPoolExecutor(len(ROLES) + len(self.cluster.ports)) as pool, ExitStack() as cleanup:
            cleanup.callback(self.recorder.stop)
            cleanup.callback(stopped.set)
            self.tasks += [pool.submit(self.recorder.record, name) for name in self.cluster.clients]
            answer(self.cluster, self.cluster.clients["n1"], "DeleteRange", key=b"\0", range_end=self.api.prefix)  # the earlier rounds' keys
            self.synchronize()
            users = [User(self.recorder, Random(f"{self.seed}/{index}"), stopped) for index in range(len(ROLES))]
            load = [pool.submit(user.run, role) for user, role in zip(users, ROLES)]
            self.tasks += load
            for step in schedule(Random(self.seed), len(self.cluster.ports)):
                self.disturb(step)
            while lacking := shortfall(self.history):
                for user in users:
                    user.become_patient()
                self.wait(lambda: shortfall(self.history) != lacking, lambda: f"the round to do enough; it lacks {lacking}")
            stopped.set()
            for task in load:
                task.result()
            self.end_leases()
            self.synchronize()
        self.check_alive()
        alarms = answer(self.cluster, self.cluster.clients["n1"], "Alarm")
        assert list(alarms) == ["header"], f"the cluster has an alarm: {alarms}"

    def check_alive(self):
        for task in self.tasks:
            if task.done():
                task.result()
        for name, process in self.cluster.nodes.items():
            assert process.poll() is None, f"{name} has exited with status {process.returncode}"

    def wait(self, condition, what):
        deadline = time.monotonic() + HANG_SECONDS
        while not condition():
            self.check_alive()
            assert time.monotonic() < deadline, f"waited in vain for {what()}"
            time.sleep(POLL_SECONDS)

    def disturb(self, step):
        members = sorted(self.cluster.ports, key=self.cluster.is_leader, reverse=True)
        self.check_alive()
        with ExitStack() as active:
            for kind, positions in step.faults:
                victims = [members[position] for position in positions]
                if kind in ("burst", "strand"):  # A witness has no clients.
                    victims = [name if name in self.cluster.clients else members[0] for name in victims]
                self.faults.append(f"{time.monotonic():.3f} ({time.strftime('%T', time.gmtime())} UTC): {kind} {victims} for {step.seconds:.1f} s")
                active.enter_context(impose(self, kind, victims))
            time.sleep(step.seconds)
        time.sleep(step.calm_seconds)

    def insist(self, call, member="n1"):
        attempts = []

        def is_answered():
            attempts.append(self.api.send(call, member, PATIENCE))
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
        self.wait(lambda: min(self.recorder.reached.values()) >= revision, lambda: f"revision {revision} on all watches: {self.recorder.reached}")
