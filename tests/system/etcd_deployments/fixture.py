"""Emulated hosts on which the command `etcd` is kvbus-etcd or, with KVBUS_TEST_SERVER=etcd, etcd 3.5 as the control."""
import json
import os
import shlex
import unittest
import uuid

from etcd_api.fixture import EtcdCase
from etcd_member.fixture import KVBUS_ETCD
from harness.certificates import issue_authority, issue_host
from harness.cluster import wait_for
from migration.fixture import reference_etcd
from security.namespaces import LIBC, Namespaces, can_make_namespaces

IS_CONTROL = os.environ.get("KVBUS_TEST_SERVER") == "etcd"
CLONE_NEWNS = 0x20000
HOSTS, THREE = (1, 2, 3, 4), (1, 2, 3)
CLIENT_TLS = "cert-file=tls.crt key-file=tls.key trusted-ca-file=ca.crt client-cert-auth=true"
PEER_FILES = "peer-cert-file=tls.crt peer-key-file=tls.key peer-trusted-ca-file=ca.crt"
TLS = f"{CLIENT_TLS} {PEER_FILES} peer-client-cert-auth=true"
CURL = "curl -gfsS -m 10 --cacert ca.crt --cert tls.crt --key tls.key"


def for_host(text, host):
    """In settings and URLs, # stands for the number of the host."""
    return text.replace("#", str(host))


def for_hosts(text, hosts):
    return ",".join(for_host(text, host) for host in hosts)


def by_flags(settings):
    """The command for `settings`, which are words of the form NAME=VALUE."""
    return ["etcd", *(f"--{setting}" for setting in settings.split())]


def by_variables(settings):
    pairs = (setting.split("=", 1) for setting in settings.split())
    return ["env", *(f"ETCD_{name.upper().replace('-', '_')}={value}" for name, value in pairs), "etcd"]


def printed_variables(output):
    """The variables that `member add` prints, as NAME=VALUE."""
    return [word for word in shlex.split(output) if word.startswith("ETCD_")]


@unittest.skipUnless(os.geteuid() == 0 and can_make_namespaces(), "emulated hosts need root and network namespaces")
class DeploymentCase(EtcdCase):
    """Host N has the address 10.0.0.N and the name mN.test. It runs the process mN, whose data directory is dataN."""
    client_url, peer_url = "https://10.0.0.#:2379", "https://10.0.0.#:2380"
    needs_reference = True  # otherwise Debian's etcdctl 3.4 will do

    def setUp(self):
        super().setUp()
        if self.needs_reference or IS_CONTROL:
            self.env["PATH"] = f"{reference_etcd()}:{self.env['PATH']}"
        self.needs_etcd()
        if not IS_CONTROL:
            self.sh(f"mkdir bin; ln -s {KVBUS_ETCD} bin/etcd")
            self.env["PATH"] = f"{self.dir}/bin:{self.env['PATH']}"
        self.env["TMPDIR"] = str(self.dir)
        self.network = self.enterContext(Namespaces(len(HOSTS)))
        assert LIBC.unshare(CLONE_NEWNS) == 0
        (self.dir / "hosts").write_text("127.0.0.1 localhost\n" + "".join(f"10.0.0.{host} m{host}.test\n" for host in HOSTS))
        self.sh("mount --make-rprivate /; echo 'hosts: files' >nsswitch.conf; mkdir run")
        for path in ("/etc/hosts", "/etc/nsswitch.conf", "/run"):
            self.sh(f"mount -n --bind {os.path.basename(path)} {path}")
            self.addCleanup(self.sh, f"umount -nl {path}")
        issue_authority(self, "ca")
        issue_host(self, "tls", "IP:127.0.0.1,DNS:localhost," + for_hosts("IP:10.0.0.#,DNS:m#.test", HOSTS))

    def stop_all(self):
        for name in self.nodes:
            self.kill_unit(name)

    def on(self, host, script):
        return shlex.join([*self.network.on(host), "bash", "-eo", "pipefail", "-c", for_host(script, host)])

    def succeeds(self, script):
        return self.attempt(script).returncode == 0

    def launch(self, host, command):
        self.spawn(f"m{host}", [*self.network.on(host), *(for_host(word, host) for word in command)], is_member=not IS_CONTROL)

    def has_exited(self, host):
        """The caller judges an exit."""
        if has_exited := self.nodes[f"m{host}"].poll() is not None:
            self.nodes[f"m{host}"].wait()
        return has_exited

    def survives_until(self, host, script):
        """Waits until the script succeeds on the host, or its server exits."""
        script = self.on(host, script)
        wait_for(lambda: self.has_exited(host) or self.succeeds(script), lambda: f"{self.attempt(script)}{self.logs()}")
        return not self.has_exited(host)

    def await_check(self, host, script):
        self.assertTrue(self.survives_until(host, script), f"m{host} has exited:\n{self.log(f'm{host}')[-1500:]}")

    def lose(self, *hosts):
        """The hosts crash, and lose their disks."""
        for host in hosts:
            self.kill_unit(f"m{host}")
            self.sh(f"rm -r data{host}")

    def etcdctl(self, hosts, command, url=None):
        url = url or self.client_url
        credentials = "--cacert ca.crt --cert tls.crt --key tls.key" * url.startswith("https")
        return f"etcdctl --endpoints {for_hosts(url, hosts)} {credentials} {command}"

    def initial_cluster(self, hosts):
        return for_hosts(",".join(f"m#={url}" for url in self.peer_url.split(",")), hosts)

    def member_id(self, host, via):
        """Looks for the peer URL in the list of members, as scripts do. Returns None if it is absent."""
        lines = self.sh(self.etcdctl(via, "member list")).splitlines()
        return next((line.split(",")[0] for line in lines if for_host(self.peer_url, host) in line), None)

    def change_members(self, via, command):
        """etcd refuses a change until its members have been connected for 5 s."""
        attempts = []

        def is_decided():
            attempts.append(self.attempt(self.etcdctl(via, f"member {command}")))
            return b"unhealthy cluster" not in attempts[-1].stderr

        wait_for(is_decided, self.logs)
        self.assertEqual(attempts[-1].returncode, 0, f"{attempts[-1]}{self.logs()}")
        return attempts[-1].stdout.decode()

    def add_member(self, host, via):
        return printed_variables(self.change_members(via, for_host(f"add m# --peer-urls={self.peer_url}", host)))

    def remove_member(self, host, via):
        self.change_members(via, f"remove {self.member_id(host, via)}")

    def restore(self, host, hosts, token, flags="", tool="etcdutl"):
        self.sh(for_host(f"{tool} snapshot restore snapshot.db --name m# --data-dir data# --initial-cluster {self.initial_cluster(hosts)} "
                         f"--initial-cluster-token {token} --initial-advertise-peer-urls {self.peer_url} {flags}", host))

    def assert_one_cluster(self, hosts, keys=()):
        """These hosts are all the members, and each reads the writes of the others. `keys` are all the keys below app/."""
        mark = uuid.uuid4()
        for host in hosts:
            self.await_check(host, self.etcdctl([host], f"put {mark}/# #"))
        for host in hosts:
            def ask(command):
                return self.sh(self.on(host, self.etcdctl([host], f"--dial-timeout 30s --command-timeout 30s {command}")))

            self.assertEqual(ask(f"get {mark} --prefix --print-value-only").split(), list(map(str, hosts)))
            self.assertEqual(ask("get app/ --prefix --keys-only").split(), list(keys))
            self.assertEqual(len(json.loads(ask("member list -w json"))["members"]), len(hosts))
