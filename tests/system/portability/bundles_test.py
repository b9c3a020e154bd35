"""The tarball works wherever it is unpacked, and the image holds all that a node needs."""
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.cluster import BUILD
from harness.ports import reserve_ports
from operating.fixture import SOURCE
from security.fixture import SecureCase


class Bundles(SecureCase):
    @classmethod
    def setUpClass(cls):
        cls.made = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        done = subprocess.run([SOURCE / "deploy/bundle/make_bundles.sh", BUILD, cls.made], capture_output=True, text=True)
        assert (done.returncode, done.stderr) == (0, ""), done.stderr

    def assert_licenses(self, prefix, *libraries):
        docs = prefix / "share/doc/kvbus"
        for pattern in ("LICENSE", "third-party/common-licenses/GPL-2", *(f"third-party/{name}*.copyright" for name in libraries)):
            self.assertTrue([file for file in docs.glob(pattern) if file.stat().st_size > 100], pattern)

    def test_three_nodes_from_the_tarball(self):
        prefix = self.dir / "any place"
        self.sh(f"tar -xf {self.made}/kvbus.tar.gz; mv kvbus-* '{prefix}'; ln -s '{prefix}/bin/kvd' kvd")
        self.env["PATH"] = f"{prefix}/bin:/usr/bin:/bin"
        from_host = re.findall(rf"(\S+)\.so\S* => (?!{re.escape(str(prefix))})", self.sh(f"ldd '{prefix}'/bin/*"))
        self.assertLessEqual(set(from_host), {"libc", "libm", "libdl", "librt", "libpthread", "libresolv"})
        self.assert_licenses(prefix, "librocksdb", "libzmq5", "libcli11", "libkrb5")
        names = ["n1", "n2", "n3"]
        self.sh("kvctl keys create " + " ".join(map(self.place, names)))
        self.start_all(names, kvd=self.dir / "kvd")
        self.sh("kvctl put k v; kvetcd --version; kvbench --version")
        self.stop("n1")
        self.assertEqual(self.sh("kvctl get k"), "k\nv\n")

    @unittest.skipUnless(os.geteuid() == 0, "chroot takes root")
    def test_a_node_from_the_image(self):
        config = json.loads(self.sh(f"skopeo inspect --config docker-archive:{self.made}/kvbus-docker.tar"))["config"]
        self.sh(f"skopeo copy oci-archive:{self.made}/kvbus-oci.tar oci:layout:it; umoci raw unpack --image layout:it root")
        self.assert_licenses(self.dir / "root/usr", "librocksdb", "libc6")
        user, group = config["User"].split(":")
        self.assertNotEqual(int(user), 0)
        inside = ["unshare", "--mount", "sh", "-c", 'mount --rbind /proc root/proc && mount --rbind /dev root/dev && exec "$@"', "sh",
                  "unshare", "--root=root", f"--wd={config['WorkingDir']}", f"--setuid={user}", f"--setgid={group}"]
        port = reserve_ports(2)
        endpoint = f"tcp://127.0.0.1:{port}"
        for start in ("1", "2"):
            self.nodes["n1"] = subprocess.Popen([*inside, *config["Entrypoint"], f"--listen-client={endpoint}",
                                                 f"--listen-peer=tcp://127.0.0.1:{port + 1}"], cwd=self.dir, env=self.env)
            self.eventually(f"kvctl --endpoints {endpoint} get starts")
            counted = subprocess.check_output([*inside, "kvctl", "--endpoints", endpoint, "incr", "starts"], cwd=self.dir, env=self.env, text=True)
            self.assertEqual(counted.strip(), start)
            self.stop_all()
        (volume,) = config["Volumes"]
        self.assertEqual(Path(f"{self.dir}/root{volume}/n1.kvbus/CURRENT").stat().st_uid, int(user))

        self.spawn("etcd", [*inside, "/usr/local/bin/etcd", f"--listen-client-urls=http://127.0.0.1:{port}",
                            f"--listen-peer-urls=http://127.0.0.1:{port + 1}"], "ready to serve")
        self.sh(f"curl -f 127.0.0.1:{port}/readyz")
