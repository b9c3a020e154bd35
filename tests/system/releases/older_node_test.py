"""This release's kvctl with a node of the oldest release."""
from harness.cluster import BUILD
from kvctl.fixture import KvctlCase


class OlderNode(KvctlCase):
    def test_an_older_node_is_read_without_times(self):
        older = BUILD / "older/build/bin/kvd"
        if not older.exists():
            self.skipTest("no older release; ctest -R build_older_release builds it")
        kvctl = "kvctl --endpoints " + self.start_node("older", kvd=older)[1]
        self.assertIn(b'"dg=="', self.sh(f"{kvctl} put --ttl 1h k v; {kvctl} get k -w json"))
        self.says(f"{kvctl} export k | grep dg==", 0, "too old")
