"""Debian's etcd.service and /etc/default/etcd, on a bare Debian 12 with systemd, after only the binary is exchanged."""
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from harness.cluster import BUILD, wait_for
from packages.machine import Machine

CTL = "etcdctl --endpoints 127.0.0.1:12379"
DEFAULTS = """
ETCD_LISTEN_CLIENT_URLS="http://127.0.0.1:12379"
ETCD_ADVERTISE_CLIENT_URLS="http://127.0.0.1:12379"
ETCD_SNAPSHOT_COUNT="10000"
DAEMON_ARGS="--auto-compaction-retention=1"
"""


@mock.patch("harness.cluster.PATIENCE", 90)
class DebiansUnit(unittest.TestCase):
    def test_only_the_binary_is_exchanged(self):
        packages = Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cpack", "--config", BUILD / "CPackConfig.cmake", "-B", packages, "-D", "KVBUS_WHOLE=ON"], check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["apt-get", "-qq", "download", "etcd-server", "etcd-client"], cwd=packages, check=True, stderr=subprocess.DEVNULL)
        machine = Machine(self)
        machine.fetch_dependencies(*packages.glob("*.deb"))
        (machine.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        machine.boot()
        machine.sh(f"apt-get install -y --no-install-recommends ./*.deb; echo '{DEFAULTS}' >> /etc/default/etcd; systemctl restart etcd")
        machine.sh(f"{CTL} put key value; systemctl stop etcd")

        machine.sh("dpkg-divert --rename --divert /usr/bin/etcd.original /usr/bin/etcd; ln -s kvbus-etcd /usr/bin/etcd; systemctl start etcd")
        self.assertIn("takes over from etcd", machine.sh("journalctl --sync; journalctl -u etcd -o cat"))
        self.assertEqual(machine.sh(f"{CTL} get key; systemctl status etcd | grep -cE '[0-9] /usr/bin/(etcd|kv)'"), "key\nvalue\n1")
        self.assertIn("leader", machine.sh("systemctl show etcd --value -p StatusText"))

        machine.sh("systemctl kill --signal KILL etcd")
        wait_for(lambda: machine.sh("systemctl show etcd --value -p NRestarts -p ActiveState").split() == ["1", "active"], machine.journal)
        self.assertEqual(machine.sh(f"{CTL} get key; systemctl stop etcd; systemctl show etcd --value -p Result"), "key\nvalue\nsuccess")
