"""The dry run and the cutover check every member of both clusters, and exit status 0 means that kvbus answers."""
import signal
from concurrent.futures import ThreadPoolExecutor

import grpc

from harness.cluster import PATIENCE
from migration.fixture import FINISHED, MigrationCase


class Members(MigrationCase):
    def refuses(self, text, flags=""):
        self.says(self.migrate(f"--dry-run {flags}"), 1, text)
        self.refuses_cutover(text, flags)

    def refuses_cutover(self, text, flags=""):
        done = self.attempt(self.cutover(flags))
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr.decode(), text)
        self.assertNotIn("blocking writes", done.stderr.decode())

    def restart_member(self, name, *flags):
        self.kill(name)
        self.run_member(name, "--initial-cluster-state=migration", *flags)

    def test_members_of_etcd_that_advertise_no_usable_url(self):
        self.start_etcd(3, f"--advertise-client-urls={self.url('m1')}")
        self.start_kvbus()
        self.assertIn(f"etcd's member m3: voter, answers at {self.url('m3')}", self.sh(self.migrate("--dry-run 2>&1")))
        self.names = ["m1", "m2"]
        self.refuses("these members of etcd have stopped: m3")
        self.says(self.stopping_by("true", "--assume-stopped m3 --timeout 1ms"), 1, "m3 listens at")

    def test_a_dead_member_of_etcd_must_be_named(self):
        self.start_both(3)
        self.kill("e3")
        del self.etcd_commands["e3"]
        self.eventually(f"etcdctl --endpoints {self.url('m1')} put second key")
        self.refuses("pass --assume-stopped m3")
        self.refuses("etcd has no member m4", "--assume-stopped m4")
        self.cut_over("--assume-stopped m3")

    def test_a_learner_of_etcd_3_6_at_the_head_of_from(self):
        class Learner(grpc.GenericRpcHandler):
            def service(self, _):
                return grpc.unary_unary_rpc_method_handler(
                    lambda _, call: call.abort(grpc.StatusCode.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"))

        self.start_both()
        server = grpc.server(ThreadPoolExecutor(1), [Learner()])
        server.add_insecure_port(f"127.0.0.1:{self.port_of('learner')}")
        server.start()
        self.addCleanup(server.stop, None)
        self.names.insert(0, "learner")
        self.says(self.migrate("--dry-run"), 0, "kvbus can take this data")

    def test_a_learner_of_etcd_must_stop_but_needs_no_replacement(self):
        self.start_both()
        peer = self.peer_url("m2")
        self.ctl("m1", f"member add m2 --learner --peer-urls {peer}")
        self.refuses("pass --assume-stopped")
        self.spawn("e2", ["etcd", *self.flags_of("m2"), f"--advertise-client-urls={self.url('m2')}", f"--initial-advertise-peer-urls={peer}",
                          f"--initial-cluster=m1={self.etcd_peers['m1']},m2={peer}", "--initial-cluster-state=existing"], "ready to serve")
        self.await_stop_request()
        self.kill("e1")
        self.wait_for_log("cutover", f"stop: m2 answers at {self.url('m2')}\n")
        self.kill("e2")
        self.await_exit("cutover", 0, FINISHED)

    def test_fewer_voters(self):
        self.start_etcd(3)
        self.names = ["m1"]
        self.start_kvbus()
        self.refuses("etcd has 3 voting members, and kvbus has 1")
        self.cut_over("--allow-fewer-voters")

    def test_a_learner_of_kvbus_is_no_voter_but_must_run(self):
        self.start_etcd(2)
        self.names = ["m1"]
        self.start_kvbus()
        self.sh(self.natively(f"member add m2 --learner --peer-urls tcp://127.0.0.1:{self.port_of('m2') + 1}"))
        self.says(self.migrate("--dry-run"), 1, "etcd has 2 voting members, and kvbus has 1")
        self.refuses_cutover("kvbus's member m2 does not answer", "--allow-fewer-voters")

    def test_a_member_of_kvbus_that_has_just_died(self):
        self.start_both(3)
        self.kill("m3")
        self.refuses_cutover("kvbus's member m3 does not answer")

    def test_an_alarm_of_another_member(self):
        self.start_both(3)
        self.env["KVD_DISK_FREE_MIN"] = str(2 * int(self.sh("df -B1 --output=avail . | tail -1")))
        self.restart_member("m3")
        self.says(self.migrate("--dry-run"), 1, "kvbus's member m3 has the alarm NOSPACE")

    def test_a_lower_quota_of_another_member(self):
        self.start_both(3)
        self.restart_member("m3", "--quota-backend-bytes=2097152")
        for key in "ab":
            self.put(key, "v" * 1_100_000, node="m1")
        self.refuses_cutover("(may hold|quota of) 2 MiB")

    def test_leases_count_towards_the_quota(self):
        self.start_etcd()
        self.start_kvbus("--quota-backend-bytes=2097152")
        for key in "ab":
            self.put(key, "v" * 990_000, node="m1")
        self.says(self.migrate("--dry-run"), 0, "take 95 % of it, or 95 % with their history, so kvbus will compact")
        self.call("kv/compaction", {"revision": 3, "physical": True}, node="m1")
        self.says(self.migrate("--dry-run"), 0, "take 95 % of it; raise")
        for _ in range(80):
            self.call("lease/grant", {"TTL": 600}, node="m1")
        self.refuses("take 96 % of it")

    def test_an_address_that_the_host_lacks(self):
        member = self.run_member("m1", *self.first_start("m1", ["m1"]), "--initial-cluster-state=migration",
                                 "--listen-client-urls=http://192.0.2.1:2379", wait=False)
        self.assertNotEqual(member.wait(PATIENCE), 0)
        self.assertIn("cannot listen on 192.0.2.1:2379", self.log("m1"))
        self.assertNotIn("ready to serve", self.log("m1"))

    def test_a_client_url_that_another_program_holds(self):
        self.start_etcd()
        url = self.start_proxy("unused")
        self.start_kvbus(f"--advertise-client-urls={url}")
        self.refuses("another program listens there")
        self.cut_over(f"--skip-client-urls {url}")

    def test_a_member_that_does_not_answer_afterwards(self):
        self.start_both(3)
        self.await_stop_request("--timeout 10s")
        self.nodes["cutover"].send_signal(signal.SIGSTOP)
        self.stop("m3")
        for name in self.etcd_commands:
            self.kill(name)
        self.nodes["cutover"].send_signal(signal.SIGCONT)
        self.await_exit("cutover", 1, f"the final check has failed: the server at {self.url('m3')}")
        self.says(self.migrate("--cutover"), 1, "m3 does not answer")
        self.run_member("m3")
        self.says(self.migrate("--cutover"), 0, "finished before")

    def test_the_advice_agrees_when_both_sides_are_down(self):
        self.start_both()
        advice = "use --open-without-etcd instead of --cutover"
        pids = [self.nodes["m1"].pid, self.nodes["e1"].pid]
        self.says(self.stopping_by("kill -KILL " + " ".join(map(str, pids)), "--timeout 3s"), 1, advice)
        self.assertEqual(self.nodes["m1"].wait(PATIENCE), -signal.SIGKILL)
        self.restart_member("m1")
        self.says(self.migrate("--cutover"), 1, advice)
        self.sh(self.migrate("--open-without-etcd"))
        self.put("second", "key", node="m1")
