"""The programs work when they are started through a bundled dynamic loader, and start each other through it."""
import re
import shutil
import subprocess
from pathlib import Path

from harness.cluster import KVCTL, KVD, ClusterCase, wait_for
from harness.ports import reserve_ports


class BundledLoader(ClusterCase):
    def setUp(self):
        super().setUp()
        libraries = self.sh(f"mkdir lib; ldd {KVD}")
        shutil.copy(re.search(r"/\S+/libzmq\S+", libraries)[0], self.dir / "lib")
        self.loader = [shutil.copy(re.search(r"/\S+/ld-\S+", libraries)[0], self.dir / "lib"), "--library-path", "lib"]

    def test_kvd_gets_its_own_arguments(self):
        kvd = " ".join([*self.loader, str(KVD)])
        self.assertIn("node seven is good", self.sh(f"{kvd} --name seven --check-config"))
        self.assertEqual(self.sh(f"{kvd} --version"), self.sh(f"{KVD} --version"))

    def test_children_use_the_bundled_libraries(self):
        port = reserve_ports(4)
        dev = self.nodes["dev"] = subprocess.Popen([*self.loader, KVD, "dev", "--nodes=1", "--etcd", f"--base-port={port}", "--data-dir=data"],
                                                   cwd=self.dir, env=self.env, stdout=subprocess.DEVNULL)
        self.eventually(f"kvctl --endpoints tcp://127.0.0.1:{port} put k v")
        def children():
            return [Path(f"/proc/{pid}/maps").read_text() for pid in Path(f"/proc/{dev.pid}/task/{dev.pid}/children").read_text().split()]
        wait_for(lambda: [f"{self.dir}/lib/libzmq" in maps for maps in children()] == [True], children)
        self.stop("dev")
        self.sh(f"PATH= {' '.join(self.loader)} {KVCTL} cluster recover data/n1 --dry-run")
