"""Two members and a witness, and two sites, lose members."""
import shutil

import grpc

from conditions.forms import KvbusEtcdForm, kvctl_at
from etcd_api.grpc_client import PATHS
from harness.cluster import wait_for
from harness.conditions import HOST
from witness.fixture import assert_waits_for, await_finding, await_release, count_keys, found_with_witness, leader_first, put


class TwoMembers(KvbusEtcdForm):
    def setUp(self):
        super().setUp()
        found_with_witness(self)

    def test_each_of_the_three_may_fail(self):
        for position in range(3):
            order = [*leader_first(self), "w"]
            victim = order[position]
            survivor = next(name for name in order if name != victim)
            self.kill(victim)
            put(self, survivor, b"k%d" % position)
            self.start_members(victim)
            await_release(self)
        self.assertEqual([count_keys(self, name) for name in self.names], [3, 3])

    def test_the_price_is_stated_but_etcds_health_checks_pass(self):
        leader, follower = leader_first(self)
        members = self.client(leader).MemberList()["members"]
        self.assertEqual({member["name"]: len(member.get("clientURLs", ())) for member in members}, {"n1": 1, "n2": 1, "w": 0})
        self.assertRegex(self.sh(f"{kvctl_at(self, leader)} member list"), r"(?m)^\w+, witness, w, .*, , false$")
        self.assertEqual(self.sh(f"kvctl --endpoints http://{HOST}:{self.ports[leader]} endpoint health --cluster").count("is healthy"), 2)
        self.eventually(f"kvctl --endpoints http://{HOST}:{self.ports[leader]} doctor | grep '2 members and the witness answer'")
        self.assertIn("not supported for learner", self.client("w").attempt("Range", key=b"a", serializable=True))
        for release, code in (("3.5", grpc.StatusCode.UNAVAILABLE), ("3.6", grpc.StatusCode.FAILED_PRECONDITION)):
            with self.assertRaises(grpc.RpcError) as refusal:
                self.client("w").channel.unary_unary(PATHS["Put"][0])(b"", metadata=[("client-api-version", release)])
            self.assertEqual(refusal.exception.code(), code)

        self.kill(follower)
        put(self, leader, b"a")
        await_finding(self, leader, f"may be only on the disk of {leader}")
        for name in (leader, "w"):
            self.await_metric(name, 'kvbus_alarm{type="WITNESS"}', lambda value: value == 1)
            self.await_metric(name, "kvbus_witness_stands_in", lambda value: value == 1)
            self.assertEqual([self.page(name, path)[0] for path in ("/health", "/readyz", "/livez")], [200] * 3)
            self.assertNotIn("alarms", self.client(name).Alarm())
        self.sh(f"{kvctl_at(self, leader)} endpoint health")

    def test_the_cluster_waits_for_the_member_with_the_newest_writes(self):
        first, second = leader_first(self)
        self.kill(second)
        put(self, first, b"a")
        self.kill(first)
        self.kill("w")
        for name in ("w", second):
            self.run_member(name, wait=False)
        assert_waits_for(self, first, second)
        self.start_members(first)
        self.assertEqual(count_keys(self, second), 1)

    def restart_witness_without_disk(self):
        self.kill("w")
        shutil.rmtree(self.dir / "w.etcd")
        self.run_member("w", *self.first_start("w", self.ports), "--initial-witness=w", wait=False)

    def test_a_witness_without_its_disk_votes_only_after_all_have_confirmed_the_leader(self):
        first, second = leader_first(self)
        self.kill(second)
        put(self, first, b"a")
        self.restart_witness_without_disk()
        wait_for(lambda: "cannot vote yet" in self.page("w", "/readyz")[1], self.logs)
        self.kill(first)
        self.run_member(second, wait=False)
        self.wait_for_log(second, "has no leader for", self.log_starts[second])
        self.start_members(first)
        self.await_ready("w")
        await_release(self)
        self.kill(first)
        self.assertEqual(count_keys(self, second), 1)

    def test_a_dead_member_can_be_removed_beside_a_witness_without_its_disk(self):
        first, second = leader_first(self)
        self.kill(second)
        put(self, first, b"a")
        self.restart_witness_without_disk()
        await_finding(self, first, "the witness w has an empty data directory")
        self.sh(f"{kvctl_at(self, first)} member remove {second}")
        self.await_ready("w")
        put(self, first, b"b")

    def test_an_old_copy_of_the_witness_leads_to_histories_that_refuse_each_other(self):
        first, second = leader_first(self)
        self.kill("w")
        self.sh("cp -a w.etcd old.etcd")
        self.start_members("w")
        self.kill(second)
        for key in (b"a", b"b"):  # A member stores that an entry is committed with the next one.
            put(self, first, key)
        self.stop_all()
        self.sh("rm -r w.etcd; mv old.etcd w.etcd")
        self.start_members("w", second)
        put(self, second, b"b")
        self.run_member(first, wait=False)
        for name in self.names:
            self.wait_for_log(name, "alarm SPLIT", self.log_starts[name])


class TwoSites(KvbusEtcdForm):
    def test_either_site_may_fail(self):
        found_with_witness(self, 4)
        for site, survivor in ((["n1", "n2"], "n3"), (["n3", "n4"], "n1")):
            for name in site:
                self.kill(name)
            put(self, survivor, survivor.encode())
            self.start_members(*site)
            await_release(self)
        self.assertEqual([count_keys(self, name) for name in self.names], [2] * 4)
