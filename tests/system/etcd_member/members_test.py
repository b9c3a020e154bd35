"""Bootstrap, runtime reconfiguration, the quota and disaster recovery, by the steps of etcd's documentation."""
import json
import re
import select
import socket
import socketserver
import threading
from contextlib import suppress

from etcd_api.fixture import b64
from etcd_member.fixture import READY, MemberCase
from harness.cluster import PATIENCE, wait_for


class Members(MemberCase):
    def add(self, name, *options):
        """Returns the variables that etcdctl prints for the new member."""
        printed = self.ctl("m1", f"member add {name} --peer-urls {self.peer_url(name)} {' '.join(options)}")
        return ["env", *(line.replace('"', "") for line in printed.splitlines() if line.startswith("ETCD_"))]

    def test_a_majority_bootstraps_with_all_features_and_restarts_without_the_initial_flags(self):
        self.bootstrap(["m1", "m2"], absent=["m3"])
        self.assertEqual([self.page(name, "/readyz")[0] for name in ("m1", "m2")], [200, 200])
        self.put("large", "v" * 1_400_000, node="m2")
        self.run_member("m3", *self.first_start("m3", ["m1", "m2", "m3"]))
        self.stop_all()
        self.start_members(*self.ports)
        self.assertEqual(len(self.ctl("m3", "get large --print-value-only")), 1_400_000)
        self.assertEqual({name: member["peerURLs"] for name, member in self.members("m1").items()},
                         {name: [self.peer_url(name)] for name in self.ports})

    def test_a_learner_joins_is_promoted_and_is_removed(self):
        self.bootstrap(["m1"])
        self.put("key", "value", node="m1")
        variables = self.add("m2", "--learner")
        self.run_member("m2", prefix=variables)
        self.await_metric("m2", "etcd_server_is_learner", bool)
        self.assertEqual((self.page("m2", "/livez")[0], self.page("m2", "/readyz")[0]), (200, 503))
        number = f"{self.members('m1')['m2']['ID']:x}"
        self.eventually(f"etcdctl --endpoints 127.0.0.1:{self.ports['m1']} member promote {number}")
        wait_for(lambda: self.page("m2", "/readyz")[0] == 200, self.logs)
        self.stop("m2")
        member = self.run_member("m2", prefix=variables)
        self.assertEqual(self.ctl("m2", "get key"), "key\nvalue")

        self.run_member("m3", prefix=self.add("m3"))
        wait_for(lambda: "isLearner" not in self.members("m1")["m3"], self.logs)
        self.ctl("m1", f"member remove {number}")
        self.assertEqual(member.wait(PATIENCE), 0)
        self.assertIn("was removed from its cluster", self.log("m2"))
        self.put("key", "new", node="m3")

    def test_no_member_is_added_while_the_quorum_has_no_spare_vote(self):
        self.bootstrap(["m1", "m2"], absent=["m3"])

        def is_refused():
            """m3 counts as active until it has been silent for a while."""
            done = self.attempt(f"etcdctl --endpoints 127.0.0.1:{self.ports['m1']} member add m4 --learner --peer-urls {self.peer_url('m4')}")
            if done.returncode == 0:
                self.ctl("m1", f"member remove {done.stdout.split()[1].decode()}")
            return b"unhealthy cluster" in done.stderr
        wait_for(is_refused, self.logs)
        self.assertEqual(len(json.loads(self.ctl("m1", "member list -w json"))["members"]), 3)

    def test_only_member_update_moves_a_member(self):
        names = ["m1", "m2", "m3"]
        self.bootstrap(names)
        self.stop("m3")
        self.run_member("m3", "--name=renamed", "--data-dir=m3.etcd", "--initial-advertise-peer-urls=http://127.0.0.1:1")
        self.put("key", "stale flags", node="m3")
        self.assertEqual(self.members("m3")["m3"]["peerURLs"], [self.peer_url("m3")])
        self.stop("m3")
        del self.ports["m3"]
        self.ctl("m1", f"member update {self.members('m1')['m3']['ID']:x} --peer-urls {self.peer_url('m3')}")
        self.run_member("m3")
        self.stop("m1")
        self.eventually(f"etcdctl --endpoints 127.0.0.1:{self.ports['m3']} put key moved")
        self.assertEqual(self.members("m3")["m3"]["peerURLs"], [self.peer_url("m3")])

    def test_a_founder_is_live_while_it_waits_for_the_others(self):
        self.run_member("m1", *self.first_start("m1", ["m1", "m2", "m3"]), wait=False)
        wait_for(lambda: self.page("m1", "/livez")[0] == 200, self.logs)
        self.assertEqual(self.page("m1", "/readyz")[0], 503)
        self.assertNotIn(READY, self.log("m1"))

    def joiner_endpoint(self, name):
        """A Unix socket whose clients reach the peer port as a node that joins does."""
        def relay(client, *_):
            with socket.create_connection(("127.0.0.1", self.ports[name] + 1)) as member, suppress(OSError):
                member.sendall(b"kvbus joiner\n")
                member.recv(len("kvbus ok\n"), socket.MSG_WAITALL)
                while data := (source := select.select([client, member], [], [])[0][0]).recv(65536):
                    (member if source is client else client).sendall(data)
        server = self.enterContext(socketserver.ThreadingUnixStreamServer(str(self.dir / "joiner"), relay))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f"ipc://{self.dir}/joiner"

    def test_nobody_joins_without_member_add(self):
        self.bootstrap(["m1"])
        stranger = self.run_member("m2", *self.first_start("m2", ["m1", "m2"]), "--initial-cluster-state=existing", wait=False)
        self.assertNotEqual(stranger.wait(PATIENCE), 0)
        self.assertIn("run 'etcdctl member add'", self.log("m2"))
        joiner = f"kvctl --endpoints {self.joiner_endpoint('m1')}"
        for command in ("get key", "put key value", "snapshot save all.kvb", "user add mallory",
                        "member add m2 --peer-urls tcp://127.0.0.1:1", "member update m1 --peer-urls tcp://127.0.0.1:1", "member remove m1"):
            done = self.attempt(f"{joiner} {command}")
            self.assertIn(b"only admits a member that was announced", done.stderr, command)
        self.assertEqual(list(self.members("m1")), ["m1"])

        # A member that starts asks who leads, and where that log begins. The status has nothing else.
        self.put("key", "value", node="m1")
        status = json.loads(self.sh(f"{joiner} endpoint status -w json"))[0]["Status"]
        self.assertEqual([status.pop(name) for name in ("level", "readsLevel")], [1, 1])  # These are the defaults.
        self.assertEqual({name for name, value in status.items() if value and value != "0"}, {"header", "leader", "raftTerm", "role"})

    def test_force_new_cluster_keeps_the_data_and_takes_new_members(self):
        names = ["m1", "m2", "m3"]
        self.bootstrap(names)
        self.stop("m3")  # Otherwise m1 need not be among the members that have stored the write.
        revision = self.put("key", "value", node="m1")
        self.assertEqual(self.ctl("m1", "get key"), "key\nvalue")
        self.stop_all()
        self.run_member("m1", *self.first_start("m1", names), "--force-new-cluster")
        self.assertEqual((list(self.members("m1")), self.put("other", "value", node="m1")), (["m1"], revision + 1))
        self.stop("m1")
        self.run_member("m1", *self.first_start("m1", names))
        self.sh("rm -r m2.etcd")
        self.run_member("m2", prefix=self.add("m2"))
        self.assertEqual(self.ctl("m2", "get key"), "key\nvalue")

    def test_the_quota_raises_an_alarm_that_every_member_lists(self):
        names = ["m1", "m2"]
        self.bootstrap(names, "--quota-backend-bytes=4194304")
        statuses = [self.open("kv/put", {"key": b64(f"key{number}"), "value": b64("v" * 500_000)}, node="m1").status for number in range(12)]
        self.assertEqual((statuses[0], statuses[-1]), (200, 429))
        wait_for(lambda: len(re.findall("alarm:NOSPACE", self.ctl("m2", "alarm list"))) == 2, self.logs)
        self.assertIn("NOSPACE", self.page("m2", "/health")[1])
        revision = json.loads(self.ctl("m1", "del key --prefix -w json"))["header"]["revision"]
        self.ctl("m1", f"compact {revision}")
        self.ctl_fails("m1", f"compact {revision}", "has been compacted")
        self.ctl("m1", "defrag")
        self.ctl("m1", "alarm disarm")
        self.eventually(f"etcdctl --endpoints 127.0.0.1:{self.ports['m2']} put key value")
