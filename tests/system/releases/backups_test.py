"""Upgrading the servers stops nobody's backups, and an old node refuses to start from such a backup."""
from etcd_api.fixture import EtcdCase, events_of
from harness.cluster import BUILD

CONTENTS = "kvctl get '' --prefix -w json | jq -c '[.header.revision, .kvs]'; kvctl lease list"


class Oldest(EtcdCase):
    old, has_keys = BUILD / "older/build/bin", False

    def setUp(self):
        if not (self.old / "kvd").exists():
            self.skipTest("the old release is not built; ctest -R build_ builds it")
        super().setUp()

    def restore(self, kvctl):
        self.sh(f"rm -r n1.data; {kvctl} snapshot restore old.kvb --data-dir n1.data")

    def check_backup(self, writes):
        self.start_all(self.configure(keys=self.has_keys))
        self.sh(f"sed -i '/etcd/,$d' n1/kvd.toml; {writes}; {self.old}/kvctl snapshot save old.kvb")
        self.sh(f"{self.old}/kvctl snapshot status old.kvb; kvctl snapshot verify old.kvb")
        contents = self.sh(CONTENTS)
        self.stop("n1")
        for kvctl in ("kvctl", self.old / "kvctl"):
            self.restore(kvctl)
            self.assertEqual(self.attempt(f"{self.old}/kvd --config n1/kvd.toml --data-dir n1.data").returncode, 4)
            self.restore(kvctl)
            self.start("n1")
            self.restart("n1")
            self.assertEqual(self.sh(CONTENTS), contents)
            self.stop("n1")

    def test_an_empty_cluster(self):
        self.check_backup("true")

    def test_history_leases_and_a_value_of_a_later_level(self):
        self.check_backup("kvctl put k 1; kvctl put k 2 --lease $(kvctl lease grant 600 | cut -d' ' -f2);"
                          "head -c 1400000 /dev/urandom | kvctl put large -")


class Previous(Oldest):
    old, has_keys = BUILD / "previous/build/bin", True

    def test_scheduled_backups_of_a_cluster_with_logins(self):
        self.serve_with_users().add_user("system:app", b"app").Put(key=b"app/k")
        self.sh(f"{self.old}/kvctl snapshot rotate backups; kvctl snapshot verify backups/*.kvb")

    def test_either_kvetcd_serves_users_during_an_upgrade(self):
        self.start_all(self.configure(3, keys=True), kvd=self.old / "kvd")
        self.sh("kvctl user add kvetcd; kvctl user grant-role kvetcd gateway; for n in n?; do cp kvetcd.key $n; done;"
                "kvctl user passwd root --interactive=false", b"pw\n")
        self.start_kvetcd("n1")
        self.background("n2.etcd", f"{self.old}/kvetcd --config n2/kvd.toml")
        self.wait_for_log("n2.etcd", " serves")
        clients = [self.client(name).log_in("root") for name in ("n1", "n2")]
        watches = [self.begin_watch(client, key=b"k") for client in clients]
        for name in self.ports:
            self.restart(name)
            for client in clients:
                client.Put(key=b"k")
                client.Txn(success=[dict(request_range=dict(key=b"k", serializable=True))])
                client.Snapshot()
                self.assertIsInstance(client.with_token(None).attempt("Put", key=b"k"), str)
                self.assertEqual([events_of(watch.next()) for watch in watches], [["PUT k"]] * 2)
