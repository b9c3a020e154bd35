"""The packages on a bare Debian 12 with systemd as its first process. It takes some minutes."""
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from harness.cluster import BUILD, SLOW_DISK, wait_for
from harness.writer import KvctlShell, Writer
from manual.pages import procedures
from packages.machine import Machine
from security.fixture import OLDER

NODES = ("n1", "n2", "n3")
PORTS = dict(zip(NODES, (4370, 4380, 4390)))
ENDPOINTS = "--endpoints " + ",".join(f"tcp://127.0.0.1:{port}" for port in PORTS.values())


def repack_as_older(package, directory):
    """With the programs of 6039fd6. Its kvd neither feeds a watchdog nor reloads, so its units do not ask for that."""
    tree = directory / package.stem
    subprocess.run(["dpkg-deb", "--raw-extract", package, tree], check=True)
    for program in (tree / "usr/bin").glob("kv[dc]*"):
        shutil.copy(OLDER / program.name, program)
    for unit in tree.glob("usr/lib/systemd/system/kvd*"):
        unit.write_text(re.sub(r"(?m)^(WatchdogSec|ExecReload)=.*\n", "", unit.read_text()))
    (directory / "debian").mkdir(exist_ok=True)
    (directory / "debian/control").touch()
    libraries = subprocess.check_output(["dpkg-shlibdeps", "-O", *tree.glob("usr/bin/*")], cwd=directory, text=True).strip().partition("=")[2]
    control = tree / "DEBIAN/control"
    control.write_text(control.read_text().replace(package.stem.split("_")[1], "0.3.0").replace("Depends: ", f"Depends: {libraries}, "))
    (tree / "DEBIAN/md5sums").unlink()
    subprocess.run(["dpkg-deb", "-Znone", "--build", tree, directory / f"older-{package.name}"], check=True, stdout=subprocess.DEVNULL)
    return directory / f"older-{package.name}"


@mock.patch("harness.cluster.PATIENCE", 90)
class UnderSystemd(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for flags in ([], ["-D", "KVBUS_WHOLE=ON"]):
            subprocess.run(["cpack", "--config", BUILD / "CPackConfig.cmake", "-B", cls.dir, *flags], check=True, stdout=subprocess.DEVNULL)

    def property(self, unit, name):
        return self.machine.sh(f"systemctl show {unit} --value -p {name}")

    def await_health(self):
        wait_for(lambda: self.machine.attempt(f"./kvctl {ENDPOINTS} endpoint health").returncode == 0, self.machine.journal)

    def await_restart(self, name, restarts):
        wait_for(lambda: self.property(f"kvd@{name}", "NRestarts") == str(restarts), self.machine.journal)
        self.await_health()

    def leader(self):
        return next(name for name in NODES if self.property(f"kvd@{name}", "StatusText").startswith("leader"))

    def levels(self, kvctl):
        fields = self.machine.sh(f"{kvctl} {ENDPOINTS} endpoint status -w fields")
        return [int(level) for level in re.findall(r'"Level" : (\d+)', fields)]

    def test_from_the_oldest_release_to_a_purge(self):
        if not (OLDER / "kvd").exists():
            self.skipTest("ctest -R build_older_release builds the older release")
        machine = self.machine = Machine(self)
        machine.fetch_dependencies(*self.dir.glob("*_*.deb"))
        older = [repack_as_older(next(self.dir.glob(f"kvbus-{part}_*.deb")), self.dir) for part in ("server", "client")]
        machine.fetch_dependencies(*older)
        for file in (BUILD / "bin/kvctl", BUILD / "bin/kvbench", SLOW_DISK):
            shutil.copy(file, machine.root / "root")
        machine.boot()
        machine.sh("apt-get install -y --no-install-recommends ./older-*.deb; ! systemctl is-active 'kv*'")
        cluster = ",".join(f"{name}=tcp://127.0.0.1:{port + 1}" for name, port in PORTS.items())
        for name, port in PORTS.items():
            (machine.root / f"etc/kvbus/{name}.toml").write_text(
                f'name = "{name}"\ndata-dir = "/var/lib/kvbus/{name}"\ninitial-cluster = "{cluster}"\n'
                f'listen-client = "tcp://127.0.0.1:{port}"\nlisten-peer = "tcp://127.0.0.1:{port + 1}"\n')
        machine.sh("systemctl enable --now kvd@n1 kvd@n2 kvd@n3")
        self.await_health()
        self.upgrade_under_load()
        self.supervise()
        self.back_up()

        machine.sh("systemctl stop 'kvd@*'")
        self.assertEqual({(self.property(f"kvd@{name}", "Result"), self.property(f"kvd@{name}", "ExecMainStatus")) for name in NODES}, {("success", "0")})
        data = "find /var/lib/kvbus* /etc/kvbus -type f -print0 | sort -z | xargs -0 md5sum"
        before = machine.sh(data)
        machine.sh("apt-get remove -y 'kvbus-*' 'libkvbus*'; apt-get purge -y 'kvbus-*' 'libkvbus*'")
        self.assertEqual(machine.sh(data), before)
        self.assertEqual(machine.sh("find /usr /etc/systemd/system/*.wants -name '*kvbus*' -o -name 'kvd*' -o -name 'kvetcd*' -o -name 'kvctl*'"), "")

    def upgrade_under_load(self):
        machine = self.machine
        self.assertEqual(self.levels("./kvctl"), [1, 1, 1])
        pids = [self.property(f"kvd@{name}", "MainPID") for name in NODES]
        machine.sh(f"systemd-run -u load /root/kvbench put {ENDPOINTS} --rate 2000 --keys 1000 --seconds 900")
        shell = self.enterContext(KvctlShell(machine.command(f"exec ./kvctl {ENDPOINTS} --command-timeout 30s repl")))
        shell.run("incr count", "1")
        increments = Writer(self, lambda number: shell.run("incr count", str(number + 2)))
        machine.sh("apt-get install -y --no-install-recommends ./kvbus-*.deb ./libkvbus0*.deb")
        self.assertEqual([self.property(f"kvd@{name}", "MainPID") for name in NODES], pids)
        for name in NODES:
            machine.sh(f"systemctl restart kvd@{name}")
            self.await_health()
        wait_for(lambda: min(self.levels("kvctl")) > 1, machine.journal)
        machine.sh(f"systemctl restart kvd@{self.leader()}")
        self.await_health()
        count = len(increments.finish())
        shell.communicate()
        machine.sh("systemctl is-active load; systemctl stop load; journalctl -g 'is to stop, and hands over'")
        print(f"upgrade: {count} increments, the longest took {increments.longest * 1000:.0f} ms")
        self.assertLess(increments.longest, 1)
        machine.sh("apt-get install -y --no-install-recommends ./libkvbus-dev*.deb; ! systemctl is-active kvetcd")

    def supervise(self):
        machine = self.machine
        machine.sh(f"cp {SLOW_DISK.name} /opt; mkdir /run/systemd/system/kvd@.service.d")
        (Path(f"/proc/{machine.init}/root") / "run/systemd/system/kvd@.service.d/stall.conf").write_text(
            f"[Service]\nEnvironment=LD_PRELOAD=/opt/{SLOW_DISK.name} KVBUS_TEST_LOOP_STALL=/opt/%i.stall\n")
        machine.sh("systemctl daemon-reload; echo 'archive-dir = \"/var/lib/kvbus-archive/n1\"' >> /etc/kvbus/n1.toml")
        for name in NODES:
            machine.sh(f"systemctl kill -s KILL kvd@{name}")
            self.await_restart(name, 1)
        leader = self.leader()
        begun = time.monotonic()
        machine.sh(f"touch /opt/{leader}.stall")
        wait_for(lambda: machine.attempt(f"journalctl -u kvd@{leader} -g 'Watchdog timeout'").returncode == 0, machine.journal)
        print(f"a loop that stands still is ended after {time.monotonic() - begun:.0f} s")
        machine.sh(f"rm /opt/{leader}.stall")
        self.await_restart(leader, 2)
        self.assertEqual(sorted(self.property(f"kvd@{name}", "NRestarts") for name in NODES), ["1", "1", "2"])
        wait_for(lambda: re.fullmatch(r"follower of n\d in term \d+", self.property(f"kvd@{leader}", "StatusText")), machine.journal)
        self.assertRegex(machine.sh(f"cat /proc/{self.property('kvd@n1', 'MainPID')}/status"), r"CapBnd:\s+0+\n(.*\n)*Seccomp:\s+2")
        self.assertNotIn('"MemoryLimit" : 0', machine.sh("kvctl endpoint status -w fields"))
        machine.sh("echo 'max-txn-ops = 7' >> /etc/kvbus/n2.toml; systemctl reload kvd@n2")
        wait_for(lambda: "/etc/kvbus/n2.toml:6" in machine.sh("kvctl config max-txn-ops"), machine.journal)

    def back_up(self):
        self.machine.sh("echo ARCHIVE=/var/lib/kvbus-archive/n1 > /etc/kvbus/backup.env; systemctl enable --now kvbus-backup.timer;"
                        "systemctl start kvbus-backup; kvctl put k v; systemctl start kvbus-backup")
        wait_for(lambda: self.machine.attempt("journalctl -u kvbus-backup -g '^The archive'").returncode == 0, self.machine.journal)

    def test_the_readme_from_a_bare_debian(self):
        """Three machines are played by one. Each has the package installed in the same way."""
        machine = self.machine = Machine(self)
        begun = time.monotonic()
        machine.fetch_dependencies(self.dir / "kvbus.deb")
        machine.boot()
        commands = ["apt-get install -y ./kvbus.deb", *(command.text for command in procedures()["run-several-members-on-one-host"])]
        for command in commands:
            answer = machine.sh(command.replace("sudo ", ""))
        print(f"{len(commands)} commands, {time.monotonic() - begun:.0f} s")
        self.assertEqual(answer, "OK")
        self.assertEqual(machine.sh("systemctl is-enabled kvd@n1 kvd@n2 kvd@n3").split(), ["enabled"] * 3)

        # The network of this namespace is nobody else's.
        page = "exec 3<>/dev/tcp/127.0.0.1/4372; printf 'GET %s HTTP/1.0\\r\\n\\r\\n' {} >&3; read -r _ status _ <&3; echo $status"
        machine.sh("echo 'listen-http = \"0.0.0.0:4372\"' >> /etc/kvbus/n1.toml; systemctl restart kvd@n1")
        self.assertEqual([machine.sh(page.format(path)) for path in ("/", "/metrics", "/livez")], ["403", "403", "200"])
        machine.sh("echo 'http-public = true' >> /etc/kvbus/n1.toml; systemctl reload kvd@n1")
        wait_for(lambda: machine.sh(page.format("/metrics")) == "200", machine.journal)
        machine.sh("cp /etc/kvbus/n1.key /etc/kvbus/kvd.key; systemctl start kvbus-backup; ls /var/lib/kvbus-backup/*.kvb")
        machine.sh("printf 'URL=/var/lib/copy\\nRECIPIENT=%s\\n' $(kvctl offsite keygen offsite.key) >/etc/kvbus/offsite.env; mkdir /etc/systemd/system/kvbus-offsite.service.d; "
                   "printf '[Service]\\nStateDirectory=copy\\n' >/etc/systemd/system/kvbus-offsite.service.d/copy.conf; systemctl enable --now kvbus-offsite")
        wait_for(lambda: machine.attempt("kvctl snapshot verify /var/lib/copy --identity offsite.key").returncode == 0, machine.journal)
        machine.sh("apt-get remove -y kvbus; ! systemctl is-active 'kvd*'; ls /var/lib/kvbus/n1/DURABLE")
