"""An upgrade from release 0.23.1 with the level held, and the way back for all members."""
import json

from conditions.forms import KvbusEtcdForm, KvdForm, answer, status_of
from etcd_api.fixture import EtcdCase, with_kvetcd
from harness.cluster import BUILD, KVD, wait_for

OLD_KVD = BUILD / "soaked/build/bin/kvd"
OLD_LEVEL = 16


class OldRelease:
    def setUp(self):
        if not OLD_KVD.exists():
            self.skipTest("release 0.23.1 is not built; ctest -R build_soaked_release builds it")
        super().setUp()
        self.kvd = OLD_KVD


class Soak(OldRelease):
    def figures(self, figure):
        return {status_of(self, name)[figure] for name in self.ports}

    def switch_all(self, kvd):
        """After each restart, all members take writes, and a change of members."""
        for name in self.ports:
            self.stop_member(name)
            self.kvd = kvd
            self.start_members(name)
            for client in map(self.client, self.ports):
                for _ in range(15):
                    key = b"k%05d" % len(self.written)
                    self.assertIsInstance(answer(self, client, "Put", key=key, value=bytes(20_000), lease=7), dict)
                    self.written.append(key)
                self.assertIn("member not found", answer(self, client, "MemberPromote", ID=12345))

    def test_all_members_go_back_and_later_forward(self):
        self.env["KVD_SNAPSHOT_LOG_BYTES"] = "1MiB"
        self.found_cluster(3)
        self.written = []
        wait_for(lambda: self.figures("level") == {OLD_LEVEL}, self.logs)
        self.client("n1").LeaseGrant(ID=7, TTL=3600)
        self.env.update(KVD_HOLD_LEVEL=str(OLD_LEVEL), KVD_DISK_HISTORY="on")
        self.switch_all(KVD)
        self.switch_all(KVD)
        self.assertEqual(self.figures("level"), {OLD_LEVEL})
        self.assertGreater(min(self.figures("readsLevel")), OLD_LEVEL)
        self.assertEqual(self.client("n1").Downgrade(action="ENABLE", version="0.23")["version"], "3.6")

        self.switch_all(OLD_KVD)
        self.assertEqual(self.figures("version"), {"0.23.1"})
        for name in self.ports:
            self.assertEqual(answer(self, self.client(name), "Range", key=b"k", range_end=b"l", count_only=True)["count"], str(len(self.written)))

        del self.env["KVD_HOLD_LEVEL"]
        self.switch_all(KVD)
        wait_for(lambda: self.figures("level") == self.figures("readsLevel"), self.logs)
        self.assertIn("restore a backup", self.client("n1").attempt("Downgrade", version="0.23"))
        self.assertNotIn("alarms", self.client("n1").Alarm())


class Kvd(Soak, KvdForm):
    pass


class KvbusEtcd(Soak, KvbusEtcdForm):
    pass


class NewGateway(OldRelease, EtcdCase):
    @with_kvetcd
    def test_it_saves_the_snapshot_of_an_old_node(self):
        self.needs_etcd()
        self.start_all(self.configure())
        self.kvd = KVD
        self.start_kvetcd("n1")
        self.put("key", "value")
        status = json.loads(self.sh("etcdctl snapshot save s.db >&2; etcdctl snapshot status s.db -w json"))
        self.assertEqual(status["revision"], 2)
