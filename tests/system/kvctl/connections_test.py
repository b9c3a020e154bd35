"""kvctl connects wherever etcdctl does, for as long as etcdctl does."""
import socket
import struct
import subprocess
import threading
import unittest
from contextlib import suppress

from etcd_member.fixture import MemberCase
from harness.certificates import issue_authority, issue_host
from harness.cluster import PATIENCE, read_line
from harness.conditions import HOST
from kvctl.client_url import USERS, ClientUrlCase, certificate
from security.namespaces import can_make_namespaces


class Shells:
    def open_shell(self, command):
        shell = self.enterContext(subprocess.Popen(["bash", "-c", f"exec {command} repl"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                                   stderr=subprocess.STDOUT, cwd=self.dir, env=self.env, bufsize=0))
        self.addCleanup(shell.kill)

        def run(line):
            shell.stdin.write(line.encode() + b"\n")
            return read_line(shell.stdout).decode().strip()
        return run


class Certificates(Shells, ClientUrlCase):
    def test_a_connection_follows_the_user_of_its_certificate(self):
        self.bootstrap(["m1"])
        shell = self.open_shell(self.kvctl("", "alice"))
        watches = {"kvctl": self.kvctl("watch app/k", "alice"), "etcdctl": f"etcdctl --endpoints {self.url()} {certificate('alice')} watch app/k"}
        for name, command in watches.items():
            self.background(name, command)
            self.eventually(self.kvctl("put app/k early") + f"; grep -q early {name}.log")
        self.assertEqual(shell("put app/k v"), "OK")
        self.add_users()
        self.assertEqual(shell("put app/k late"), "OK")
        for name in watches:
            self.wait_for_log(name, "late")
        self.sh(self.kvctl("user grant-role alice root"))
        self.assertEqual(shell("put other v"), "OK")
        self.sh(self.kvctl("user revoke-role alice root"))
        self.assertIn("may not write", shell("put other v"))

    def test_unix_sockets(self):
        issue_host(self, "server", "DNS:localhost,IP:127.0.0.1")
        self.bootstrap(["m1"], f"--listen-client-urls={self.url()},unix://plain:0,unixs://localhost:0")
        for flags in ("unix://plain:0", "unix://$PWD/plain:0", f"unixs://localhost:0 {certificate('root')}"):
            self.assertEqual([self.sh(f"{tool} --endpoints {flags} put k v") for tool in ("kvctl", "etcdctl")], ["OK\n"] * 2)
        for flags in ("unix:plain:0", f"unix://$PWD/localhost:0 {certificate('root')}"):  # etcdctl 3.4 lacks these forms.
            self.sh(f"kvctl --endpoints {flags} put k v")

    def test_only_a_plain_yes_skips_the_verification(self):
        self.bootstrap(["m1"])
        issue_authority(self, "other")
        command = self.kvctl("put k v").replace("ca.crt", "other.crt")
        self.sh(f"ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true {command}")
        for refused in (f"ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true {command} --insecure-skip-tls-verify=false",
                        f"ETCDCTL_INSECURE_SKIP_TLS_VERIFY=trusted-only {command}"):
            self.says(refused, 4, "its certificate is not trusted")

    def test_a_port_of_any_number_is_found_by_the_variables(self):
        self.bootstrap(["m1"])
        self.sh(f"ETCDCTL_CACERT=ca.crt ETCDCTL_CERT=root.crt ETCDCTL_KEY=root.key kvctl --endpoints {HOST}:{self.ports['m1']} put k v")

    @unittest.skipUnless(can_make_namespaces(), "a name server of its own needs root")
    def test_discovery_by_srv_records(self):
        self.bootstrap(["m1"])
        server = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        server.bind(("127.0.79.53", 53))
        target = struct.pack("!HHH", 0, 0, self.ports["m1"]) + b"\x09localhost\0"

        def answer_queries():
            with suppress(OSError):
                while True:
                    query, sender = server.recvfrom(512)
                    question = query[12:query.index(b"\0", 12) + 5]
                    records = [b"\xc0\x0c" + struct.pack("!HHIH", 33, 1, 60, len(target)) + target] * question.startswith(b"\x10_etcd-client-ssl")
                    server.sendto(query[:2] + struct.pack("!HHHHH", 0x8580, 1, len(records), 0, 0) + question + b"".join(records), sender)

        threading.Thread(target=answer_queries, daemon=True).start()
        (self.dir / "resolv.conf").write_text("nameserver 127.0.79.53\n")

        def succeeds(command):
            return self.attempt(f"unshare --mount sh -c 'mount --bind resolv.conf /etc/resolv.conf && {command} {certificate('root')} put k v'").returncode == 0

        for names, expected in (("DNS:localhost", [True, True, False]), ("DNS:example.test", [False, False, True])):
            self.stop("m1")
            issue_host(self, "server", names)
            self.run_member("m1")
            commands = ("kvctl -d example.test", "ETCDCTL_DISCOVERY_SRV=example.test kvctl", "kvctl -d example.test --insecure-discovery=false")
            self.assertEqual(list(map(succeeds, commands)), expected)


class Passwords(Shells, MemberCase):
    def begin(self, *flags):
        self.bootstrap(["m1"], *flags)
        self.kvctl = f"kvctl --endpoints http://{HOST}:{self.ports['m1']} --user root:secret"
        for command in USERS[:2]:
            self.ctl("m1", command)

    def test_child_commands_outlive_a_token_without_seeing_the_password(self):
        self.begin("--auth-token=jwt,priv-key=unused,sign-method=HS256,ttl=1s")
        self.ctl("m1", "auth enable")
        (self.dir / "job").write_text(f"""
            while curl -sf -H "Authorization: $KVBUS_TOKEN" -d '{{"key":"aw=="}}' http://{HOST}:{self.ports['m1']}/v3/kv/range; do sleep 0.1; done
            env > environment
            kvctl lock inner -- kvctl put seen yes""")
        self.sh(f"{self.kvctl} lock outer -- sh job")
        self.assertEqual(self.sh(f"{self.kvctl} get seen --print-value-only"), "yes\n")
        self.assertNotIn("secret", (self.dir / "environment").read_text())

    def test_mixed_forms_of_endpoints_and_a_name_with_a_colon(self):
        self.begin()
        for command in ("user add a:b --new-user-password p:q", "user grant-role a:b root", "auth enable"):
            self.ctl("m1", command)
        address = f"{HOST}:{self.ports['m1']}"
        for endpoints in (f"HTTP://{address}", f"{HOST}:1,http://{address}"):
            self.sh(f"ETCDCTL_USER=a:b ETCDCTL_PASSWORD=p:q kvctl --endpoints {endpoints} put k v")

    def test_a_login_waits_for_a_member_that_starts(self):
        self.begin()
        self.ctl("m1", "auth enable")
        self.stop("m1")
        self.says(f"{self.kvctl} --dial-timeout 100ms put k v", 2, "cannot log in")
        with socket.create_server(("127.0.0.1", self.ports["m1"])) as listener:
            listener.settimeout(PATIENCE)
            put = self.background("put", f"{self.kvctl} --dial-timeout 60s put k v")
            listener.accept()[0].close()
        self.run_member("m1")
        self.assertEqual((put.wait(PATIENCE), self.log("put")), (0, "OK\n"))

    def test_a_login_from_before_auth_enable_is_made_up_for(self):
        self.begin()
        shell = self.open_shell(self.kvctl)
        self.background("watch", f"{self.kvctl} watch k")
        self.eventually(f"{self.kvctl} put k early; grep -q early watch.log")
        self.assertEqual(shell("put k v"), "OK")
        self.ctl("m1", "auth enable")
        self.assertEqual(shell("put k late"), "OK")
        self.wait_for_log("watch", "late")

    def test_a_setting_that_asks_for_tls_is_honoured_or_refused(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(PATIENCE)
            address = f"127.0.0.1:{listener.getsockname()[1]}"
            variables = "ETCDCTL_INSECURE_TRANSPORT=false ETCDCTL_USER=root:secret"
            self.says(f"{variables} kvctl --endpoints http://{address} get k", 128, "ETCDCTL_INSECURE_TRANSPORT=false asks for TLS")
            self.says(f"kvctl --insecure-transport=false --endpoints http://{address} get k", 128, "--insecure-transport=false asks for TLS")
            self.background("kvctl", f"env {variables} ETCDCTL_ENDPOINTS={address} kvctl get k")
            with listener.accept()[0] as connection:
                self.assertEqual(connection.recv(1), b"\x16")
