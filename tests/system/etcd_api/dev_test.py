"""`kvd dev --etcd` runs one process for each member, as README's tour shows."""
import re

from harness.cluster import PATIENCE, ClusterCase
from harness.ports import reserve_ports
from harness.processes import unit_of


class Dev(ClusterCase):
    def setUp(self):
        super().setUp()
        self.port = reserve_ports(24)
        self.env["KVCTL_COMMAND_TIMEOUT"] = self.env["KVCTL_DIAL_TIMEOUT"] = f"{PATIENCE}s"

    def start_dev(self, *flags):
        """Returns the URLs of etcd's API."""
        known = self.log_length("dev")
        dev = self.spawn("dev", ["kvd", "dev", "--etcd", f"--base-port={self.port}", "--data-dir=data", *flags], "etcdctl", is_member=True)
        members = re.findall(r"(?m)^  n\d  (http://\S+)  pid (\d+)$", self.log("dev")[known:])
        self.assertEqual([url for url, _ in members], [f"http://127.0.0.1:{self.port + offset}" for offset in (3, 13, 23)])
        self.assertCountEqual(unit_of(dev)[1:], [int(pid) for _, pid in members])
        return [url for url, _ in members]

    def test_kvctl_works_at_each_port_of_the_api(self):
        for count, url in enumerate(self.start_dev(), 1):
            self.eventually(f"kvctl --endpoints {url} get visits")
            self.assertEqual(self.sh(f"kvctl --endpoints {url} incr visits"), f"{count}\n")
        self.stop("dev")
        self.assertNotIn("kvetcd", self.log("dev"))

    def test_with_keys_the_api_needs_a_login_also_after_a_restart(self):
        self.start_dev("--keys")
        self.sh("kvctl --keys data/root.key user passwd root --interactive=false", b"word\n")
        self.stop("dev")
        for url in self.start_dev("--keys"):
            self.eventually(f"kvctl --endpoints {url} --user root:word put greeting hello")
            self.assertNotEqual(self.attempt(f"kvctl --endpoints {url} get greeting").returncode, 0)
        self.stop("dev")
