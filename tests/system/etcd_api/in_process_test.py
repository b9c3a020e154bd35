"""kvd serves its section [etcd] itself, with serve-etcd."""
from etcd_api.fixture import EtcdCase
from harness.cluster import SERVES_ETCD, wait_for


class InProcess(EtcdCase):
    def test_three_nodes_serve_without_a_kvetcd(self):
        names = self.configure(3, settings="serve-etcd = true\n", section="api-threads = 2\n")
        self.start_all(names)
        self.assertEqual([self.put("key", name, node=name) for name in names], [2, 3, 4])
        self.assertEqual(self.sh("kvctl get key --print-value-only"), "n3\n")
        self.assertNotIn("alarms", self.client().Alarm())
        self.assertRegex(self.sh("kvctl config"), r"api-threads\W+2")
        self.assertRegex(self.sh("kvctl client list"), r"n1 +\| 1000000\d{3} ")  # the gRPC client above
        self.says("kvetcd --config n1/kvd.toml", 3, "kvd serves the section [etcd] itself")
        self.stop_all()

    def test_with_keys_a_caller_has_the_rights_that_it_has_at_a_kvetcd(self):
        self.start_all(self.configure(keys=True))
        self.says("kvd --config n1/kvd.toml --serve-etcd --check-config", 3, "needs a gateway-key")
        self.sh("kvctl user add kvetcd; kvctl user grant-role kvetcd gateway; mv kvetcd.key n1; echo pw | kvctl user passwd root --interactive=false")
        self.stop("n1")
        self.says("kvd --config n1/kvd.toml --data-dir n1.data --serve-etcd --gateway-key .config/kvbus/kvctl.key", 3, "may do everything")
        self.start("n1", "--serve-etcd")
        self.wait_for_log("n1", SERVES_ETCD)
        self.assertIn("user name is empty", self.client().attempt("Put", key=b"key"))
        root = self.client().log_in("root")
        root.Put(key=b"key")

        self.sh("kvctl user delete kvetcd")
        wait_for(lambda: isinstance(root.attempt("Put", key=b"key"), str), self.logs)
        self.wait_for_log("n1", "install a valid key there, and restart kvd")
        self.sh("kvctl put key 'the node goes on'")
        self.stop("n1")

    def test_settings_are_checked_and_none_goes_without_effect(self):
        self.configure(settings="serve-etcd = true\n", section="max-lerners = 2\n")
        self.says("kvd --config n1/kvd.toml --check-config", 128, "did you mean 'max-learners'")
        self.says("kvd --client-cert-auth --check-config", 3, "add --serve-etcd")
        self.says("KVD_API_THREADS=0 kvd --serve-etcd --check-config", 3, "KVD_API_THREADS: api-threads: is a number from 1 to 64")
        self.says("ulimit -n 256; kvd --serve-etcd --api-threads 64 --check-config", 3, "256 open files allows at most 4")
        self.says("kvd --serve-etcd --listen-client-urls https://127.0.0.1:1 --cert-file a --key-file b --check-config", 3, "cert-file a: No such file")
