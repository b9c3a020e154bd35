"""The tarball works wherever it is unpacked, and the images hold all that a node or a member needs."""
import json
import os
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.cluster import BUILD, ClusterCase
from harness.ports import reserve_ports
from kvd.fixture import SOURCE


class Bundles(ClusterCase):
    @classmethod
    def setUpClass(cls):
        cls.made = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        done = subprocess.run([SOURCE / "deploy/bundle/make_bundles.sh", BUILD, cls.made], capture_output=True, text=True)
        assert (done.returncode, done.stderr) == (0, ""), done.stderr

    def assert_licenses(self, prefix, *libraries):
        docs = prefix / "share/doc/kvbus"
        for pattern in ("LICENSE", "third-party/common-licenses/GPL-2", *(f"third-party/{name}*.copyright" for name in libraries)):
            self.assertTrue([file for file in docs.glob(pattern) if file.stat().st_size > 100], pattern)

    def unpack(self, image):
        """Unpacks it into `root`. Returns its settings, and the prefix that runs a command by them."""
        config = json.loads(self.sh(f"skopeo inspect --config docker-archive:{self.made}/{image}-docker.tar"))["config"]
        self.sh(f"skopeo copy oci-archive:{self.made}/{image}-oci.tar oci:layout:it; umoci raw unpack --image layout:it root")
        self.assert_licenses(self.dir / "root/usr", "librocksdb", "libc6", "etcd", "golang-1", "golang-google-grpc")
        user, group = config["User"].split(":")
        return config, ["unshare", "--mount", "sh", "-c", 'mount --rbind /proc root/proc && mount --rbind /dev root/dev && exec "$@"', "sh",
                        "env", "-i", *config["Env"], "unshare", "--root=root", f"--wd={config['WorkingDir']}", f"--setuid={user}", f"--setgid={group}"]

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
        config, inside = self.unpack("kvbus")
        user = config["User"].partition(":")[0]
        self.assertNotEqual(int(user), 0)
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
        self.sh(f"{shlex.join(inside)} etcdctl --endpoints 127.0.0.1:{port} endpoint health")

    @unittest.skipUnless(os.geteuid() == 0, "chroot takes root")
    def test_backup_and_restore_in_the_image_that_replaces_etcds(self):
        config, inside = self.unpack("kvbus-etcd")
        self.assertNotIn("Entrypoint", config)
        self.sh("install -d -o root -m 700 root/var/lib/etcd")  # as kubeadm makes it
        port = reserve_ports(2)
        client, peer = (f"http://localhost:{number}" for number in (port, port + 1))
        member = ["--name=m1", "--data-dir=/var/lib/etcd", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=m1={peer}"]
        etcd = [*inside, *config["Cmd"], *member, f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}"]
        etcdctl = shlex.join([*inside, "/usr/local/bin/etcdctl", "--endpoints", client])
        etcdutl = shlex.join([*inside, "/usr/local/bin/etcdutl"])

        self.spawn("first", etcd, "ready to serve")
        self.sh(f"{etcdctl} endpoint health --cluster; {etcdctl} put k saved; {etcdctl} snapshot save /tmp/backup.db; {etcdctl} put k later")
        self.assertEqual(json.loads(self.sh(f"{etcdutl} snapshot status /tmp/backup.db -w json"))["revision"], 2)
        self.stop("first")

        self.sh(f"{etcdutl} defrag --data-dir /var/lib/etcd")
        self.spawn("defragmented", etcd, "ready to serve")
        self.assertEqual(self.sh(f"{etcdctl} get k"), "k\nlater\n")
        self.stop("defragmented")

        # etcdutl restores only into an empty directory.
        self.sh(f"rm -r root/var/lib/etcd/member; {etcdutl} snapshot restore /tmp/backup.db {shlex.join(member)} --bump-revision 1000 --mark-compacted")
        self.spawn("restored", etcd, "ready to serve")
        self.assertEqual(self.sh(f"{etcdctl} get k"), "k\nsaved\n")
        self.assertEqual(json.loads(self.sh(f"{etcdctl} put k new -w json"))["header"]["revision"], 1003)
        self.assertIn(b"has been compacted", self.attempt(f"{etcdctl} get k --rev 1001").stderr)
