"""A witness is added, replaced and removed like any member, and wrong settings lose nothing."""
import re
import shutil

from conditions.forms import KvbusEtcdForm, KvdForm, answer, kvctl_at
from etcd_member.fixture import KVBUS_ETCD
from harness.cluster import KVD, PATIENCE, REMOVED_STATUSES, wait_for
from harness.conditions import HOST
from harness.writer import Writer
from releases.soak_test import OldRelease
from witness.fixture import await_release, count_keys, found_with_witness, put


class Changes:
    def role_of(self, name):
        """Returns the columns STATUS and IS LEARNER, or None."""
        rows = [line.split(", ") for line in self.sh(f"{kvctl_at(self, 'n1')} member list").splitlines()]
        return next(((row[1], row[-1]) for row in rows if row[2] == name), None)

    def replace(self, old, new):
        self.sh(f"{kvctl_at(self, 'n1')} member replace {old} {new}")
        self.assertIsNone(self.role_of(old))
        self.assertIn(self.nodes.pop(old).wait(60), REMOVED_STATUSES)

    def test_three_members_become_two_and_a_witness_and_three_again(self):
        self.found_cluster(3)
        clients = [self.client("n1"), self.client("n2")]
        writer = Writer(self, lambda number: clients[number % 2].Put(key=b"k%06d" % number))
        self.join_witness("w1")
        self.replace("n3", "w1")
        self.assertEqual(self.role_of("w1"), ("witness", "false"))
        writer.await_progress()
        self.join_witness("w2")
        self.eventually(f"({kvctl_at(self, 'n1')} member promote w2 2>&1 || true) | grep 'has a witness already'")
        self.replace("w1", "w2")
        self.join_cluster("n4")
        self.replace("w2", "n4")
        written = len(writer.finish())
        self.assertEqual(answer(self, self.client("n4"), "Range", key=b"k", range_end=b"l", count_only=True)["count"], str(written))

    def test_a_witness_takes_the_place_of_a_dead_member_and_returns_without_its_disk(self):
        self.found_cluster(3)
        self.kill("n3")
        self.join_witness("w")
        self.sh(f"{kvctl_at(self, 'n1')} member replace n3 w")
        self.kill("w")
        self.restart_without_disk("w")
        self.kill("n2")
        self.assertIsInstance(answer(self, self.client("n1"), "Put", key=b"a"), dict)


class KvbusEtcd(Changes, KvbusEtcdForm):
    def join_witness(self, name):
        self.sh(f"kvctl --endpoints http://{HOST}:{self.ports['n1']} member add {name} --force --peer-urls {self.peer_url(name)}")
        self.run_member(name, *self.first_start(name, self.ports), "--initial-cluster-state=existing")

    def restart_without_disk(self, name):
        shutil.rmtree(self.dir / f"{name}.etcd")
        self.run_member(name, *self.first_start(name, self.ports), "--initial-cluster-state=existing")


class Kvd(Changes, KvdForm):
    def join_witness(self, name):
        self.sh(f"kvctl keys add --witness {self.place(name)}")
        self.start(name)

    def restart_without_disk(self, name):
        shutil.rmtree(self.dir / f"{name}.data")
        self.start(name)

    def test_the_witness_remembers_keys_that_are_newer_than_its_file(self):
        self.found_cluster(2)
        self.join_witness("w")
        wait_for(lambda: self.role_of("w") == ("witness", "false"), self.logs)
        for name in ("n1", "n2"):
            self.sh(f"kvctl keys renew {name} --dir new; cp new/{name}/kvd.key {name}")
            self.stop(name)
            self.start_members(name)
        self.eventually("kvctl doctor")
        self.kill("w")
        self.kill("n2")
        self.start("w", wait=False)
        self.assertIsInstance(answer(self, self.client("n1"), "Put", key=b"a"), dict)

    def test_writes_go_on_while_the_clusters_key_is_rotated(self):
        self.sh(f"kvctl keys create --witness w {' '.join(map(self.place, ('n1', 'n2', 'w')))}")
        self.start_all(["n1", "n2", "w"])
        self.sh("kvctl keys renew cluster --dir new")
        for name in ("n1", "n2", "w"):
            self.eventually("kvctl alarm list | (! grep WITNESS)")
            self.stop(name)
            self.eventually(f"kvctl put without-{name} value")
            self.sh(f"cp new/{name}/kvd.key {name}")
            self.start(name)
        self.eventually("kvctl doctor")

    def test_the_witness_follows_a_replacement_of_all_credentials(self):
        places = " ".join(map(self.place, ("n1", "n2", "w")))
        self.sh(f"kvctl keys create --witness w {places}")
        self.start_all(["n1", "n2", "w"])
        self.sh("kvctl put key value; sleep 1")
        self.stop_all()
        self.sh(f"rm .config/kvbus/kvctl.key; kvctl keys create --witness w --dir new {places}; for n in n1 n2 w; do cp new/$n/kvd.key $n; done")
        for name in ("n1", "n2"):
            self.start(name, wait=False)
        wait_for(lambda: "replace-keys" in self.logs(), self.logs)
        fingerprint = re.search(r'replace-keys = "(\w+)"', self.logs())[1]
        for name in ("n1", "n2"):
            self.nodes[name].kill()
            self.nodes.pop(name).wait()
        self.start_all(["n1", "n2", "w"], f"--replace-keys={fingerprint}")
        self.kill("n1")
        self.eventually("kvctl put key other")


class Restore(KvbusEtcdForm):
    def test_the_witness_joins_members_that_were_restored_from_etcds_format(self):
        found_with_witness(self)
        put(self, "n1", b"a")
        self.ctl("n1", "snapshot save s.db; kvctl snapshot convert s.db old.kvb")
        self.stop_all()
        self.sh("rm -r *.etcd; for n in n1 n2; do kvctl snapshot restore old.kvb --data-dir $n.etcd; done")
        self.bootstrap(self.names, "--initial-witness=w", absent=["w"])
        self.run_member("w", *self.first_start("w", self.ports), "--initial-cluster-state=existing")
        self.await_metric("n1", "kvbus_cluster_level", lambda level: level >= 19)
        await_release(self)
        self.kill("n1")
        self.assertEqual(count_keys(self, "n2"), 1)


class Settings(KvbusEtcdForm):
    def refusal(self, name, *flags):
        start = self.attempt(" ".join([str(KVBUS_ETCD), *self.flags_of(name), *flags]))
        self.assertGreater(start.returncode, 0, start.stderr)
        return start.stderr.decode()

    def test_a_witness_by_variable_attempts_no_export(self):
        found_with_witness(self)
        self.stop("w")
        flags = [flag for flag in self.flags_of("w") if flag != "--witness"]
        self.spawn("w", ["env", "KVD_WITNESS=true", KVBUS_ETCD, *flags], is_member=True)
        self.await_metric("w", "kvbus_raft_has_leader", bool)
        self.stop("w")
        self.assertNotIn("member/snap/db", self.log("w"))

    def test_the_setting_with_etcds_prefix_is_refused(self):
        self.env["ETCD_WITNESS"] = "true"
        member = self.run_member("n1", wait=False)
        self.assertGreater(member.wait(PATIENCE), 0)
        self.assertIn("KVBUS_WITNESS", self.log("n1"))

    def test_initial_witness_counts_only_at_the_first_start(self):
        """The witness has been replaced by one of another name, and only initial-cluster was rewritten."""
        found_with_witness(self)
        put(self, "n1", b"a")
        self.stop("n2")
        self.run_member("n2", *self.first_start("n2", ["n1", "n2", "w2"]), "--initial-witness=w")
        self.assertEqual(count_keys(self, "n2"), 1)

    def test_a_directory_keeps_its_role(self):
        found_with_witness(self)
        put(self, "n1", b"a")
        self.stop_all()
        self.assertIn("start it with --witness", self.refusal("w", "--witness=false"))
        self.assertIn("is the directory of a member with data", self.refusal("n1", "--witness"))
        self.assertIn("a witness holds no data", self.refusal("w", "--force-new-cluster"))
        self.assertIn("is that of a witness", self.refusal("w", "--witness=false", "--force-new-cluster"))
        self.start_members("n1", "n2", "w")
        self.assertEqual(count_keys(self, "n2"), 1)

    def test_a_founder_needs_both_settings(self):
        founders = self.first_start("w", ["n1", "n2", "w"])
        self.assertIn("--initial-witness w on all members", self.refusal("w", *founders))
        self.assertIn("start it with --witness", self.refusal("w", *founders, "--initial-witness=w", "--witness=false"))
        self.assertIn("is not a name in --initial-cluster", self.refusal("w", *founders, "--initial-witness=x"))
        self.assertIn("needs two other members", self.refusal("w", *self.first_start("w", ["n1", "w"]), "--initial-witness=w"))
        self.bootstrap(["n1", "n2", "w"], "--initial-witness=w")


class OlderRelease(OldRelease, KvbusEtcdForm):
    def test_the_witness_waits_for_the_upgrade(self):
        self.found_cluster(3)
        self.kvd = KVD
        for name in ("n1", "n2"):
            self.stop(name)
            self.start_members(name)
        answer(self, self.client("n1"), "MemberAdd", peerURLs=[self.peer_url("w")])
        self.run_member("w", *self.first_start("w", ["n1", "w"]), "--initial-cluster-state=existing", wait=False)
        self.wait_for_log("w", "waits for n3: run kvbus 0.28 or later there")
        self.stop("n3")
        self.start_members("n3")
        self.await_ready("w")
