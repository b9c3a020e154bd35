"""Runs the commands of the manual as written, and compares their output with the pages."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from etcd_api.fixture import DEBIANS
from harness.cluster import BUILD, wait_for
from manual.hosts import Hosts
from manual.pages import SOURCE, procedures

INSTALL, BOOTSTRAP = "install-the-debian-package", "bootstrap-three-nodes"
PLACEHOLDERS = {"BACKUP_FILE": "today.kvb", "TIME": "$(date -Iseconds -d 1sec)", "NUMBER": r"$(kvctl user get root | grep -m1 -oP '^Key \K\d+')"}


class Procedures(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cpack", "--config", BUILD / "CPackConfig.cmake", "-B", cls.dir, "-D", "KVBUS_WHOLE=ON"], check=True, stdout=subprocess.DEVNULL)

    def boot(self, nodes, *files):
        self.hosts, self.exports = Hosts(self, nodes, [self.dir / "kvbus.deb", shutil.which("etcdctl") or DEBIANS / "etcdctl", *files]), ""
        self.sh(0, "mv etcdctl /usr/bin")

    def boot_and_install(self, nodes, *files):
        self.boot(nodes, *files)
        self.follow(INSTALL, everywhere=range(nodes + 1))

    def sh(self, host, script):
        status, output = self.hosts.run(host, script)
        self.assertEqual(status, 0, f"{script}\n{output}{self.hosts.journals() if status else ''}")
        return output

    def follow(self, *anchors, everywhere=(1, 2, 3)):
        for anchor in anchors:
            for command in procedures()[anchor]:
                for host in {"$": [0], "all#": everywhere, "each#": everywhere}.get(command.prompt) or [int(command.prompt[1])]:
                    self.type(host, command)

    def type(self, host, command):
        script, results = self.exports + command.text, []
        for placeholder, value in PLACEHOLDERS.items():
            script = script.replace(placeholder, value)
        if command.text.startswith("export "):
            self.exports = script + "\n"
        if is_job := script.endswith("&"):
            self.sh(host, f"exec >job.out 2>&1\n{script}")
            script = "cat job.out"

        def passes():
            results[:] = self.hosts.run(host, script)
            return command.accepts(*results)

        def report():
            return f"{command} on host {host}: exit status {results[0]}\n{results[1]}{self.hosts.journals()}"

        if command.is_check or is_job:
            wait_for(passes, report)
        elif not passes():
            self.fail(report())

    def test_tour(self):
        programs = self.dir / "build/bin"
        programs.mkdir(parents=True)
        for name in ("kvd", "kvetcd", "kvctl"):
            shutil.copy(BUILD / "bin" / name, programs)
        self.boot(0, programs.parent)
        self.follow("a-short-tour")

    def test_tarball(self):
        subprocess.run([SOURCE / "deploy/bundle/make_bundles.sh", BUILD, self.dir], check=True, stdout=subprocess.DEVNULL)
        self.boot(1, self.dir / "kvbus.tar.gz")
        self.follow("install-the-tarball")

    def test_one_host(self):
        self.boot_and_install(0)
        self.follow("run-several-nodes-on-one-host")

    def test_users_and_rotation(self):
        self.boot_and_install(3)
        self.follow(BOOTSTRAP, "add-a-user-and-a-role", "passwords-and-token-expiry", "rotate-a-users-credential", "rotate-a-nodes-credential",
                    "rotate-the-clusters-credential", "recover-from-a-lost-root-credential", "replace-all-credentials-of-nodes-and-root", "set-up-kvetcd")

    def test_backups_and_disasters(self):
        self.boot_and_install(3)
        self.follow(BOOTSTRAP, "take-a-backup", "schedule-backups")
        self.sh(1, "kvctl put greeting overwritten; until grep -rq overwritten /var/lib/kvbus-archive; do sleep 0.1; done")
        self.follow("point-in-time-recovery")
        self.sh(1, "grep -q overwritten moment.kvb")
        self.follow("restore-a-backup", "replace-a-lost-or-damaged-disk", "repair-data-corruption")
        for host in (2, 3):
            self.sh(host, "systemctl stop kvd")
        self.follow("recover-from-quorum-loss")

    def test_members(self):
        self.boot_and_install(4)
        self.follow(BOOTSTRAP, "add-a-node", "replace-a-node", "leadership-transfer", "remove-a-node")

    def test_upgrade_and_enabling_authentication(self):
        previous = BUILD / "previous/build/bin/kvd"
        if not previous.exists():
            self.skipTest("ctest -R build_previous_release builds the previous release")
        self.boot_and_install(3, previous)
        self.sh(0, "kvctl keys create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 && rm .config/kvbus/kvctl.key")
        for host in (1, 2, 3):
            self.sh(0, f"sed -i /^require-keys/d n{host}/kvd.toml && scp n{host}/kvd.toml root@10.0.0.{host}:/etc/kvbus/ && rm -r n{host}")
            self.sh(host, "mv kvd /usr/bin && sed -i '/^Package: kvbus$/,/^$/s/^Version: .*/Version: 0.12.5/' /var/lib/dpkg/status")
        for host in (1, 2, 3):
            self.sh(host, "systemctl start --no-block kvd")
        self.exports = "export KVCTL_ENDPOINTS=10.0.0.1:4370,10.0.0.2:4370,10.0.0.3:4370\n"
        self.sh(0, self.exports + "kvctl --dial-timeout 30s --command-timeout 30s put greeting hello")
        self.follow("rolling-upgrade")
        self.exports = ""
        self.follow("enable-authentication-on-a-running-cluster")
        self.assertEqual(self.sh(0, "kvctl get greeting --print-value-only"), "hello\n")
