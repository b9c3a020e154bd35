"""The steps of public guides and tools for maintenance, on kvbus-etcd and, as a control, on etcd."""
import json
from pathlib import Path

from backups.fixture import restore, save_and_go_on
from etcd_api.go_program import build_go_program
from etcd_member.fixture import NAMES, READY, MemberCase
from harness.cluster import wait_for
from harness.conditions import HOST


class OnKvbus(MemberCase):
    def status(self, name):
        return json.loads(self.ctl(name, "endpoint status -w json"))[0]["Status"]

    def assert_serves(self, name, keys):
        self.put(name, "", node=name)
        self.assertEqual(self.keys(name), sorted([name, *keys]))
        self.ctl(name, "endpoint health --cluster")

    def test_etcd_defrag_with_a_rule(self):
        """ahrtr/etcd-defrag: compact, and defragment each member that has free space, the leader last and after a transfer."""
        self.bootstrap_three()
        for number in range(40):
            self.m1.Put(key=b"key", value=bytes([number]) * (1 << 20))
        self.ctl("m1", "endpoint health --cluster")
        self.assertEqual(self.ctl("m1", "alarm list"), "")
        before = {name: self.status(name)["dbSize"] for name in NAMES}
        self.ctl("m1", f"compact --physical {self.status('m1')['header']['revision']}")
        for name in reversed(NAMES):
            # bbolt frees pages only with later writes.
            wait_for(lambda: self.put("key", "", node="m1") and self.status(name)["dbSizeInUse"] < before[name] / 4, self.logs)
            if name == "m1":
                self.ctl("m1", f"move-leader {self.members('m1')['m2']['ID']:x}")
            status = self.status(name)
            if status["dbSize"] - status["dbSizeInUse"] > 5 << 20:
                self.ctl(name, "defrag")
            self.assertLess(self.status(name)["dbSize"], before[name] / 4)
        self.assert_serves("m1", ["key"])

    def test_auger_reads_the_history_from_a_stopped_member(self):
        """etcd-io/auger, "Access data directly from db file"."""
        self.bootstrap(["m1"])
        for command in ("put /registry/a one", "put /registry/a two", "put /registry/b three", "del /registry/b"):
            self.ctl("m1", command)
        self.stop("m1")
        program = build_go_program(Path(__file__).with_name("read_database.go"))
        self.assertEqual(self.sh(f"{program} m1.etcd/member/snap/db").splitlines(),
                         ["/registry/a 1 one", "/registry/a 2 two", "/registry/b 1 three", "/registry/b 0 "])

    def test_purging_the_state_of_a_member(self):
        """etcd's guide "Data corruption": move the directory snap away, and start with the state `existing`."""
        self.bootstrap_three()
        self.put("before", "", node="m3")
        self.stop("m3")
        self.sh("cp -a m3.etcd backup; mv m3.etcd/member/snap purged")
        self.put("meanwhile", "", node="m1")
        self.run_member("m3", *self.first_start("m3", NAMES), "--initial-cluster-state=existing")
        self.assert_serves("m3", ["before", "meanwhile"])

    def test_an_offline_defragmentation_and_a_copy_after_it(self):
        """The README of etcdutl."""
        save_and_go_on(self)
        self.sh("etcdutl defrag --data-dir m1.etcd; cp m1.etcd/member/snap/db copy.db")
        self.run_member("m1")
        self.assert_serves("m1", ["later", "saved"])
        restore(self, "m2", ["m2"], "--skip-hash-check", "copy.db")
        self.run_member("m2")
        self.assert_serves("m2", ["later", "saved"])

    def test_hypershift_replaces_a_member_whose_volume_is_deleted(self):
        """openshift/hypershift, "Single node recovery": the new pod removes its former member, and adds itself under the same name."""
        self.bootstrap_three()
        self.put("before", "", node="m3")
        self.kill("m3")
        self.sh("rm -r m3.etcd")
        ctl = f"etcdctl --endpoints {HOST}:{self.ports['m1']}"
        self.eventually(f"{ctl} member remove {self.members('m1')['m3']['ID']:x}")
        self.eventually(f"{ctl} member add m3 --peer-urls {self.peer_url('m3')}")
        self.run_member("m3", *self.first_start("m3", NAMES), "--initial-cluster-state=existing")
        self.assert_serves("m3", ["before"])


class OnEtcd(OnKvbus):
    def run_member(self, name, *flags, wait=True):
        self.log_starts[name] = self.log_length(name)
        self.spawn(name, ["etcd", *self.flags_of(name), f"--advertise-client-urls=http://{HOST}:{self.port_of(name)}", *flags], READY * wait)
