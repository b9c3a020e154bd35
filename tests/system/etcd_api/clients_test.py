"""Three of etcd's clients use leases, transactions, elections and watches through ten kill -9 of the leader and of a client's member."""
import json
import threading

import etcd3
import etcd3gw

from etcd_api.fixture import EtcdCase, b64, text_of
from etcd_api.go_program import finish_go_program, start_go_program
from harness.cluster import wait_for

LEASE_SECONDS = 20


class ByGrpc:
    name = "python3-etcd3"

    def __init__(self, port):
        self.client = etcd3.client("127.0.0.1", port, timeout=10, grpc_options=[("grpc.max_reconnect_backoff_ms", 200)])
        self.lease = self.client.lease(LEASE_SECONDS)

    def renew(self):
        return self.lease.refresh()[0].TTL

    def put_at_version(self, key, version, value, is_leased=False):
        parts = self.client.transactions
        return self.client.transaction([parts.version(key) == version], [parts.put(key, value, self.lease if is_leased else None)], [])[0]

    def events(self, key, revision):
        """This client does not resume a watch, with etcd either."""
        for event in self.client.watch(key, start_revision=revision)[0]:
            yield event.mod_revision, event.value.decode()


class ByJson:
    name = "python3-etcd3gw"

    def __init__(self, port):
        self.client = etcd3gw.Etcd3Client("127.0.0.1", port, timeout=10, api_path="/v3/")
        self.lease = self.client.lease(LEASE_SECONDS)

    def renew(self):
        return self.lease.refresh()

    def put_at_version(self, key, version, value, is_leased=False):
        put = {"key": b64(key), "value": b64(value), "lease": self.lease.id if is_leased else 0}
        return self.client.transaction({"compare": [{"key": b64(key), "target": "VERSION", "result": "EQUAL", "version": version}],
                                        "success": [{"request_put": put}]}).get("succeeded", False)

    def events(self, key, revision):
        """The client's own watch does not tell its program of a lost connection, so this reads the stream as it does."""
        request = {"create_request": {"key": b64(key), "start_revision": revision}}
        with self.client.session.post(self.client.get_url("/watch"), json=request, stream=True) as response:
            for chunk in response.iter_content(chunk_size=None):
                for event in json.loads(chunk)["result"].get("events", []):
                    yield int(event["kv"]["mod_revision"]), text_of(event["kv"]["value"])


class Program:
    """Counts by transactions, watches that, renews a lease, and races the other programs for one office after the other."""

    def __init__(self, client, leaders):
        self.client, self.leaders, self.key = client, leaders, f"{client.name}/counter"
        self.version, self.terms, self.seen, self.next_revision, self.faults = 0, 0, [], 1, []
        self.office, self.stopping = 0, threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=(step,), daemon=True) for step in (self.work, self.follow)]
        for thread in self.threads:
            thread.start()

    def repeat(self, step):
        while not self.stopping.is_set():
            try:
                step()
            except Exception:  # its member is down
                self.stopping.wait(0.02)

    def work(self):
        self.client.put_at_version(self.key, self.version, str(self.version + 1))
        self.version += 1  # if not by this try, then by one whose answer was lost
        if self.client.renew() != LEASE_SECONDS:
            self.faults.append("the lease has ended")
        office = f"office/{self.office}"
        if self.client.put_at_version(office, 0, self.client.name, is_leased=True):
            self.terms += 1
            if self.leaders.setdefault(office, self) is not self:
                self.faults.append("there are two leaders")
        self.office = max(self.office + 1, len(self.leaders))

    def follow(self):
        for revision, value in self.client.events(self.key, self.next_revision):
            self.seen.append(int(value))
            self.next_revision = revision + 1


class Clients(EtcdCase):
    def test_ten_kills(self):
        self.serve(3)
        start_go_program(self, "survive")
        leaders = {}
        programs = [Program(ByGrpc(self.ports["n1"]), leaders), Program(ByJson(self.ports["n2"]), leaders)]
        def all_go_on():
            marks = [len(program.seen) + 100 for program in programs]
            wait_for(lambda: all(len(program.seen) > mark for program, mark in zip(programs, marks)), self.logs)
        for number in range(10):
            all_go_on()
            victims = {self.leader(), f"n{number % 3 + 1}"}
            for name in victims:
                self.kill(name)
            self.start_all(victims)
        all_go_on()
        finish_go_program(self)
        for program in programs:
            version = program.version
            wait_for(lambda: len(program.seen) >= version, self.logs)
            program.stopping.set()
            program.threads[0].join()
            self.assertEqual(program.seen[:version], list(range(1, version + 1)))
            self.assertEqual(program.faults, [])
            self.assertGreater(program.terms, 0)
            print(f"{program.client.name}: {version} transactions, each event once and in order; {program.terms} offices held alone; the lease lives")
