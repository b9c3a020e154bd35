"""The packages for arm64, under qemu. The cross build takes a quarter of an hour."""
import subprocess

from harness.cluster import ClusterCase
from kvd.fixture import SOURCE, with_library

CROSS = SOURCE / "build-arm64"
QEMU = ["qemu-aarch64-static", "-L", str(CROSS / "sysroot")]


class Arm64(ClusterCase):
    def test_the_unit_tests_pass(self):
        with_library("prepare_arm64 && configure arm64 -DKVBUS_TESTS=ON && build arm64 tests_unit").check_returncode()
        for program in sorted(CROSS.glob("bin/unit_*")):
            done = subprocess.run([*QEMU, program, "--gtest_brief=1"], capture_output=True, text=True, errors="replace")
            self.assertEqual(done.returncode, 0, done.stdout[-3000:])
            print(program.name, done.stdout.splitlines()[-1])

    def test_three_nodes_of_the_packages_serve(self):
        subprocess.run([SOURCE / "tools/package", "arm64"], check=True, stdout=subprocess.DEVNULL)
        self.sh(f"for package in {CROSS}/packages/*_arm64.deb; do dpkg-deb -x $package installed; done")
        subprocess.run(["lintian", "--fail-on", "error", *CROSS.glob("packages/*.deb")], check=True)
        self.assertIn("librocksdb", self.sh(f"dpkg-deb --field {CROSS}/packages/kvbus-server_*.deb Depends"))
        names = ["n1", "n2", "n3"]
        kvctl = " ".join([*QEMU, "installed/usr/bin/kvctl"])
        places = [self.place(name) for name in names]
        self.sh(f"{kvctl} keys create " + " ".join(places))
        self.start_all(names, kvd="installed/usr/bin/kvd", prefix=QEMU)
        self.sh(f"{kvctl} put greeting hello; kvbench put --seconds 3 --keys 1000 --key-file .config/kvbus/kvctl.key "
                f"--endpoints tcp://{places[0].partition('=')[2]}")
        self.nodes["n1"].kill()
        self.nodes["n1"].wait()
        self.start("n1", kvd="installed/usr/bin/kvd", prefix=QEMU)
        self.assertEqual(self.sh(f"{kvctl} get greeting"), "greeting\nhello\n")

        self.restart("n2")  # this machine's own kvd takes over the data directory
        self.sh("kvctl put mixed yes; kvctl endpoint hashkv --cluster; kvctl endpoint health --cluster")
