"""Reads, writes, watches, leases, locks, a restart and a join work at every member, under the selected condition.

KVBUS_TEST_MEMBERS is the number of founders. Every write is safe to repeat, and to apply late."""
import itertools
import os
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor

from conditions.forms import KvbusEtcdForm, KvdForm, answer, is_retriable, kvctl_at, readiness, wait_until_ready
from etcd_api.fixture import events_of, revision_of
from harness.cluster import wait_for
from harness.conditions import CONDITION, HOSTS

FOUNDERS = int(os.environ.get("KVBUS_TEST_MEMBERS", 3))
LONG_TTL = 3600
SHORT_TTL = 2 + 6 * CONDITION.round_trip_ms // 1000


class Central:
    def test_every_member_serves(self):
        self.found_cluster(FOUNDERS)
        self.lease_ids, self.written = itertools.count(1), {}
        self.connect_all()
        checks = [self.check_reads_and_writes, self.check_watch, self.check_leases, self.check_lock, self.check_native_api]
        for check in checks:
            self.run_checks([check], self.ports)
        if CONDITION.loses_quorum:
            self.check_refusals_without_quorum()
        if CONDITION.memory_mib:
            self.check_overwrites_beyond_the_memory()

        newcomer = f"n{FOUNDERS + 1}"
        self.surroundings.begin_outage()
        self.join_cluster(newcomer)
        self.connect_all()
        wait_for(lambda: self.voters(newcomer) == set(self.ports), lambda: f"the promotion of {newcomer}{self.logs()}")
        self.run_checks([self.check_earlier_writes], [newcomer])
        self.run_checks(checks, [newcomer])

        for names in (["n1"], list(self.ports)):
            for watch in [self.open_watch(name, key=b"idle") for name in names]:  # An open stream makes a stop take longer.
                self.addCleanup(watch.close)
            for name in names:
                self.stop_member(name)
            self.start_members(*names)
            self.connect_all()
            self.run_checks([self.check_earlier_writes], self.ports)
            self.create("n1", f"data/restart-of-{len(names)}".encode())

    def connect_all(self):
        self.clients = {name: self.client(name, host) for name, host in zip(self.ports, itertools.cycle(HOSTS))}
        for name in self.ports:
            wait_until_ready(self, name)
        self.term = self.current_term()

    def current_term(self):
        return answer(self, self.clients["n1"], "Range", key=b"none")["header"]["raft_term"]

    def run_checks(self, checks, names):
        """The checks run concurrently, since they mostly wait. Under `repeats` that would cut off a majority."""
        self.surroundings.begin_outage()
        with ThreadPoolExecutor(1 if CONDITION.repeats_calls else len(checks) * len(names)) as pool:
            for result in [pool.submit(check, name) for check in checks for name in names]:
                result.result()

    def ask(self, name, method, tolerated=None, /, **fields):
        """The first try must succeed, unless a fault or an election excuses it. Returns None for the error `tolerated`."""
        reply = self.clients[name].attempt(method, **fields)
        if is_retriable(reply) and (CONDITION.has_outages or CONDITION.repeats_calls or self.current_term() != self.term):
            reply = answer(self, self.clients[name], method, **fields)
        if isinstance(reply, dict):
            return reply
        if not (tolerated and tolerated in str(reply)):
            self.fail(f"{method} at {name}: {reply}{self.logs()}")
        return None

    def neighbour(self, name):
        names = list(self.ports)
        return names[names.index(name) - 1]

    def voters(self, name):
        return {member.get("name") for member in self.ask(name, "MemberList")["members"] if "isLearner" not in member}

    def create(self, name, key, value=b"v"):
        self.ask(name, "Txn", compare=[dict(key=key, target="VERSION", version=0)], success=[dict(request_put=dict(key=key, value=value))])
        self.written[key] = value

    def read(self, name, folder):
        """In the order of creation."""
        reply = self.ask(name, "Range", key=folder + b"/", range_end=folder + b"0", sort_target="CREATE", sort_order="ASCEND")
        return {b64decode(kv["key"]): b64decode(kv.get("value", "")) for kv in reply.get("kvs", [])}

    def grant(self, name, ttl):
        lease = next(self.lease_ids)
        self.ask(name, "LeaseGrant", "already exists", ID=lease, TTL=ttl)
        return lease

    def open_watch(self, name, **fields):
        watch = self.clients[name].watch(**fields)
        self.assertIn("created", watch.next())
        return watch

    def check_reads_and_writes(self, name):
        folder, value = f"data/{name}".encode(), os.urandom(20_000)
        self.create(name, folder + b"/key", value)
        for reader in self.ports:
            self.assertEqual(self.read(reader, folder), {folder + b"/key": value})

    def check_earlier_writes(self, name):
        self.assertEqual(self.read(name, b"data"), self.written)

    def check_watch(self, name):
        folder = f"data/watched-at-{name}"
        start = revision_of(self.ask(name, "Range", key=b"none")) + 1
        self.create(name, f"{folder}/0".encode())
        watch = self.open_watch(name, key=f"{folder}/".encode(), range_end=f"{folder}0".encode(), start_revision=start)
        self.assertEqual(events_of(watch.next()), [f"PUT {folder}/0"])
        for number, writer in enumerate([self.neighbour(name), name], 1):
            self.create(writer, f"{folder}/{number}".encode())
            self.assertEqual(events_of(watch.next()), [f"PUT {folder}/{number}"])
        watch.close()

    def check_leases(self, name):
        folder, lease = f"leased/{name}".encode(), self.grant(name, LONG_TTL)
        self.ask(name, "Put", key=folder + b"/long", lease=lease)
        renewed = None

        def renew_a_short_lease():
            """A slow machine may let the lease expire first."""
            nonlocal renewed
            short = self.grant(name, SHORT_TTL)
            is_attached = self.ask(name, "Put", "lease not found", key=folder + b"/short", lease=short)
            renewed = time.monotonic()
            return is_attached and "TTL" in self.ask(name, "LeaseKeepAlive", ID=short)
        wait_for(renew_a_short_lease, lambda: f"a keep-alive at {name}{self.logs()}")
        wait_for(lambda: list(self.read(name, folder)) == [folder + b"/long"], lambda: f"the expiry of a lease{self.logs()}")
        self.assertGreaterEqual(time.monotonic() - renewed, SHORT_TTL)
        self.assertGreater(int(self.ask(name, "LeaseTimeToLive", ID=lease)["TTL"]), 0)
        self.ask(name, "LeaseRevoke", "lease not found", ID=lease)
        if CONDITION.repeats_calls:  # The abandoned grant and put may arrive after the expiry, and then expire again.
            self.assertNotIn(folder + b"/long", self.read(self.neighbour(name), folder))
            wait_for(lambda: not self.read(self.neighbour(name), folder), lambda: f"the expiry of a late grant{self.logs()}")
        else:
            self.assertEqual(self.read(self.neighbour(name), folder), {})

    def check_lock(self, name):
        lock, other = f"lock/{name}".encode(), self.neighbour(name)
        held = b64decode(self.ask(name, "Lock", name=lock, lease=self.grant(name, LONG_TTL))["key"])
        pool = ThreadPoolExecutor(1)
        waiter = pool.submit(self.ask, other, "Lock", name=lock, lease=self.grant(other, LONG_TTL))
        pool.shutdown(wait=False)
        wait_for(lambda: waiter.done() or len(self.read(name, lock)) == 2, lambda: f"a second caller of {lock}{self.logs()}")
        for reader in self.ports:
            self.assertEqual(list(self.read(reader, lock))[:1], [held])
        if waiter.done():
            self.fail(f"{lock} has a second holder: {waiter.result()}")
        self.ask(name, "Unlock", key=held)
        self.assertEqual([b64decode(waiter.result()["key"])], list(self.read(other, lock))[:1])

    def check_native_api(self, name):
        kvctl = kvctl_at(self, name)
        printed = self.sh(f"{kvctl} lock --ttl {LONG_TTL} native-lock/{name} -- {kvctl} put native/{name} v; {kvctl} get native/{name}")
        self.assertEqual(printed.split(), ["OK", f"native/{name}", "v"])

    def check_refusals_without_quorum(self):
        lease = self.grant("n1", LONG_TTL)
        for name in self.ports:
            self.read(name, b"data")
        cuts = self.links.cut(self.ports, self.ports)
        for name, client in self.clients.items():
            for method, fields in dict(Put=dict(key=b"k"), Range=dict(key=b"k"), Lock=dict(name=b"k", lease=lease)).items():
                self.assertTrue(is_retriable(client.attempt(method, 0.3, **fields)), f"{name} answered {method} without a quorum")
            self.assertEqual(client.Range(key=b"data/n1/key", serializable=True)["count"], "1")
            wait_for(lambda: readiness(self, name)[0] == 503, lambda: f"/readyz of {name} to fail")
        self.links.heal(cuts)
        self.connect_all()

    def check_overwrites_beyond_the_memory(self):
        value = os.urandom(1 << 20)
        for name in itertools.islice(itertools.cycle(self.ports), CONDITION.memory_mib * 5 // 4):
            revision = revision_of(self.ask(name, "Put", key=b"large", value=value))
        self.ask("n1", "Compact", revision=revision)


class Kvd(Central, KvdForm):
    pass


class KvbusEtcd(Central, KvbusEtcdForm):
    pass
