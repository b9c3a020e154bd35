"""A cutover with a round trip of one second to etcd, and later to the client URL of kvbus."""
from migration.fixture import MigrationCase


class Distance(MigrationCase):
    def test_no_write_is_lost(self):
        far = self.start_proxy(delay=0.5)
        self.start_etcd(1, f"--advertise-client-urls={far}")
        self.start_kvbus(f"--advertise-client-urls={far}")
        self.call("lease/grant", {"TTL": 600}, node="m1")
        self.put("first", "key", node="m1")
        expected = self.contents()
        print(self.sh(self.cutover("2>&1").replace(self.url("m1"), far)))
        self.assertEqual(self.contents(), expected)
        self.put("second", "key", node="m1")
