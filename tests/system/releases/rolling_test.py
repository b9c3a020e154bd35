"""A rolling upgrade from release 0.18.1 under load, with a rollback before the cluster level rises."""
import threading
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor

from conditions.forms import KvbusEtcdForm, KvdForm, answer, is_retriable, kvctl_at, status_of
from etcd_api.fixture import revision_of
from harness.cluster import BUILD, KVD, PATIENCE, wait_for

OLD_KVD = BUILD / "recent/build/bin/kvd"
LOAD = dict(key=b"load/", range_end=b"load0")
HOLDER, WAITER, TTL = 1, 2, 3600
PAUSE_SECONDS = 0.02


class Rolling:
    release = "recent"  # of build_older.sh

    def setUp(self):
        self.kvd = self.old_kvd = BUILD / self.release / "build/bin/kvd"
        if not self.kvd.with_name("kvbus-etcd").exists():
            self.skipTest(f"the old release is not built; ctest -R build_{self.release}_release builds it")
        super().setUp()
        self.found_cluster(3)
        self.clients = {name: self.client(name) for name in self.ports}
        self.written, self.watched = ({name: [] for name in self.ports} for _ in range(2))
        self.pool = ThreadPoolExecutor(2 * len(self.ports) + 1)
        self.stop_writing, self.stop_watching = threading.Event(), threading.Event()
        self.addCleanup(self.stop_writing.set)
        self.addCleanup(self.stop_watching.set)

    def ask(self, member, method, **fields):
        reply = answer(self, self.clients[member], method, **fields)
        self.assertIsInstance(reply, dict, f"{method} at {member}{self.logs()}")
        return reply

    def write(self, name):
        while not self.stop_writing.wait(PAUSE_SECONDS):
            key = f"load/{name}/{len(self.written[name])}".encode()
            self.ask(name, "Txn", compare=[dict(key=key, target="VERSION", version=0)], success=[dict(request_put=dict(key=key))])
            self.assertEqual(self.ask(name, "Range", key=key).get("count"), "1")
            self.written[name].append(key)

    def follow(self, name, revision):
        """Resumes after the last event when its member restarts, as etcd's clients do."""
        while not self.stop_watching.wait(PAUSE_SECONDS):
            watch = self.clients[name].watch(**LOAD, start_revision=revision + 1)
            while not self.stop_watching.is_set() and not isinstance(reply := watch.next(PAUSE_SECONDS) or {}, str):
                self.assertNotIn("canceled", reply)
                for event in reply.get("events", []):
                    self.watched[name].append(event["kv"])
                    revision = int(event["kv"]["mod_revision"])
            watch.close()

    def wait_for_lock(self):
        while is_retriable(reply := self.clients["n2"].attempt("Lock", TTL, name=b"lock", lease=WAITER)) and not self.stop_watching.wait(PAUSE_SECONDS):
            pass
        return reply

    def first_in_queue(self, name):
        return self.ask(name, "Range", key=b"lock/", range_end=b"lock0", sort_target="CREATE", sort_order="ASCEND")["kvs"][0]

    def check_clients(self):
        """Every member takes writes, feeds its watch and renews the lease, and the lock keeps its holder."""
        goals = [(items, len(items) + 5) for items in (*self.written.values(), *self.watched.values())]

        def has_advanced():
            for task in (*self.writers, *self.watchers, self.waiter):
                if task.done():
                    self.fail(f"a client has ended early: {task.result()}")
            return all(len(items) >= goal for items, goal in goals)
        wait_for(has_advanced, lambda: f"writes and events at every member{self.logs()}")
        for name in self.clients:
            self.assertEqual(self.ask(name, "LeaseKeepAlive", ID=HOLDER).get("TTL"), str(TTL))
            self.assertEqual(self.first_in_queue(name), self.held)

    def levels(self):
        return {status_of(self, name)["level"] for name in self.ports}

    def wait_for_level(self):
        level = status_of(self, "n1")["readsLevel"]
        wait_for(lambda: self.levels() == {level}, lambda: f"level {level}, now {self.levels()}{self.logs()}")
        return level

    def switch(self, name, kvd):
        self.stop_member(name)
        self.kvd = kvd
        self.start_members(name)
        self.check_clients()

    def lead(self, name):
        self.eventually(f"{kvctl_at(self, name)} move-leader {name}")
        self.check_clients()

    def test_writes_watches_a_lease_and_a_lock_survive(self):
        old_level = self.wait_for_level()
        for lease in (HOLDER, WAITER):
            self.ask("n1", "LeaseGrant", ID=lease, TTL=TTL)
        locked = self.ask("n1", "Lock", name=b"lock", lease=HOLDER)
        self.held = self.first_in_queue("n1")
        self.waiter = self.pool.submit(self.wait_for_lock)
        self.watchers = [self.pool.submit(self.follow, name, revision_of(locked)) for name in self.ports]
        self.writers = [self.pool.submit(self.write, name) for name in self.ports]
        self.check_clients()

        # Each release leads the other, and the old one reads what the new one wrote as the leader.
        for kvd in (KVD, self.old_kvd, KVD):
            for name in ("n1", "n2"):
                self.switch(name, kvd)
                self.lead(name)
                self.assertEqual(self.levels(), {old_level})
        self.switch("n3", KVD)
        new_level = self.wait_for_level()
        self.switch("n2", KVD)
        self.join_cluster("n4")
        self.check_clients()

        self.stop_writing.set()
        for writer in self.writers:
            writer.result()
        self.clients["n4"] = self.client("n4")
        stored = self.ask("n4", "Range", **LOAD, sort_target="MOD", sort_order="ASCEND")["kvs"]
        self.assertCountEqual([b64decode(kv["key"]) for kv in stored], sum(self.written.values(), []))
        for name, events in self.watched.items():
            wait_for(lambda: stored[-1] in events, lambda: f"the last event at {name}{self.logs()}")
            self.assertEqual(events, stored)
        self.ask("n3", "LeaseRevoke", ID=HOLDER)
        self.assertEqual(self.waiter.result(PATIENCE)["key"], self.first_in_queue("n1")["key"])
        self.assertNotIn("alarms", self.ask("n1", "Alarm"))
        self.assertGreater(new_level, old_level)


class Kvd(Rolling, KvdForm):
    has_kvetcd = True  # Release 0.18.1 has no serve-etcd.


class KvbusEtcd(Rolling, KvbusEtcdForm):
    pass


class SocketDirectory(KvbusEtcdForm):
    def test_the_old_kvbus_etcd_runs_the_new_kvd_and_kvetcd(self):
        if not OLD_KVD.exists():
            self.skipTest("release 0.18.1 is not built; ctest -R build_recent_release builds it")
        self.sh(f"cp {OLD_KVD.with_name('kvbus-etcd')} .; ln -s {KVD} {KVD.with_name('kvetcd')} .")
        self.kvd = self.dir / "kvd"
        self.found_cluster(2)
        self.join_cluster("n3")
        self.assertEqual(self.put("key", "value", node="n3"), 2)
        self.assertIn(status_of(self, "n3")["version"], self.sh("kvd --version"))
