"""A valid value for every setting of both programs, and the three ways to give it."""
import json
import re

from etcd_member.fixture import MemberCase
from harness.certificates import issue_authority, issue_host, revoke
from harness.cluster import KVD
from harness.conditions import HOST
from harness.ports import reserve_ports

FOUNDING = ["--initial-witness=w", "--initial-cluster-token=token"]
# These values differ from the defaults, and both programs show them as they are written.
COMMON = {
    "io-threads": "2", "log-level": "debug", "log-format": "json", "http-public": "true", "audit": "writes", "audit-file": "audit.log",
    "initial-cluster-token": "token", "no-auto-promote": "true", "witness": "false", "initial-witness": "w", "leader-priority": "3", "hold-level": "99",
    "heartbeat-interval": "60ms", "election-timeout": "900ms", "leader-timeout": "400ms", "request-timeout": "7s", "disk-free-min": "32MiB",
    "memory-budget": "2GiB", "memory-limit": "1GiB", "max-request-bytes": "2000000", "max-txn-ops": "200", "history-bytes": "64MiB",
    "history-min-age": "1m", "history-revisions": "5000", "history-age": "3h", "disk-history": "720h,1GiB", "disk-history-skip": "/a/,/b/",
    "snapshot-log-bytes": "8MiB", "snapshot-log-percent": "70", "snapshot-log-kept": "2MiB", "archive-dir": "archive", "archive-age": "24h",
    "enable-grpc-gateway": "false", "cert-file": "host.crt", "key-file": "host.key", "auto-tls": "false", "trusted-ca-file": "ca.crt",
    "client-cert-auth": "true", "client-cert-allowed-hostname": "localhost", "client-crl-file": "crl.pem",
    "cipher-suites": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "tls-min-version": "TLS1.2", "tls-max-version": "TLS1.2",
    "anonymous-discovery": "false", "watch-progress-notify-interval": "5000ms", "max-concurrent-streams": "500", "max-learners": "2",
    "strict-reconfig-check": "false", "quota-backend-bytes": "900000000", "max-reply-memory": "32MiB", "api-threads": "2", "await-migration": "false"}
OF_ETCD = {
    "initial-cluster-state": "existing", "force-new-cluster": "false", "force-new-cluster-bump-amount": "5", "auto-compaction-mode": "revision",
    "auto-compaction-retention": "1000", "log-outputs": "stderr", "logger": "zap", "export-db-timeout": "9s", "auth-token": "simple", "auth-token-ttl": "600",
    "peer-cert-file": "host.crt", "peer-key-file": "host.key", "peer-client-cert-file": "host.crt", "peer-client-key-file": "host.key",
    "peer-trusted-ca-file": "ca.crt", "peer-client-cert-auth": "true", "peer-crl-file": "crl.pem", "peer-cert-allowed-cn": "host",
    "peer-skip-client-san-verification": "true", "peer-auto-tls": "false", "ca-file": "ca.crt", "peer-ca-file": "ca.crt"}
# etcd's file has these flags in sections, under other names.
CLIENT_KEYS = {name: name for name in ("cert-file", "key-file", "client-cert-auth", "ca-file", "trusted-ca-file", "auto-tls")} | {
    "client-cert-allowed-hostname": "allowed-hostname"}
PEER_KEYS = {f"peer-{name}": name for name in ("cert-file", "key-file", "client-cert-file", "client-key-file", "client-cert-auth", "ca-file", "trusted-ca-file",
                                               "auto-tls", "skip-client-san-verification")} | {
    "peer-cert-allowed-cn": "allowed-cn", "peer-cert-allowed-hostname": "allowed-hostname"}


def variable(prefix, name):
    return prefix + name.upper().replace("-", "_")


def flags_in(help_text):
    return {name for line in re.findall(r"(?m)^  (?:-h, ?)?--.*?(?=  |$)", help_text) for name in re.findall(r"--([\w-]+)", line)}


def url(scheme="http"):
    return f"{scheme}://{HOST}:{reserve_ports(1)}"


def yaml_of(values):
    def lines(keys, indent):
        return "".join(f"{indent}{key}: '{values[name]}'\n" for name, key in keys.items() if name in values)
    plain = {name: name for name in values if name not in CLIENT_KEYS | PEER_KEYS}
    return f"{lines(plain, '')}client-transport-security:\n{lines(CLIENT_KEYS, '  ')}peer-transport-security:\n{lines(PEER_KEYS, '  ')}"


class SettingsCase(MemberCase):
    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        issue_host(self, "host")
        revoke(self)
        (self.dir / "sockets").mkdir(mode=0o700)

    def needs_etcd(self):
        """kvctl is the only client."""

    def shown(self, endpoint, member):
        """Returns the value and the origin of each setting."""
        command = f"kvctl --endpoints {endpoint} config --all -w json > shown.json; grep -q '\"{member}\"' shown.json"
        self.eventually(f"({command})")
        rows = json.loads((self.dir / "shown.json").read_text())
        return {row["setting"]: (row["value"], row["origin"]) for row in rows if row["node"] == member}

    def found_three(self):
        self.run_member("w", *self.first_start("w", ["m1", "m2", "w"]), *FOUNDING, "--witness", wait=False)
        self.bootstrap(["m1", "m2"], *FOUNDING, absent=["w"])

    def etcds_values(self):
        """For m1 of found_three()."""
        members = ",".join(f"{name}={self.peer_url(name)}" for name in ("m1", "m2", "w"))
        client_url, http_url = f"http://{HOST}:{self.ports['m1']}", url()
        return COMMON | OF_ETCD | {
            "name": "m1", "data-dir": "m1.etcd", "listen-client-urls": f"{client_url},{url('https')}", "listen-client-http-urls": http_url,
            "advertise-client-urls": client_url, "listen-metrics-urls": url(), "listen-peer-urls": self.peer_url("m1"),
            "initial-advertise-peer-urls": self.peer_url("m1"), "initial-cluster": members, "new-addresses": members.replace("http:", "tcp:"),
            "listen-http": url().removeprefix("http://"), "socket-dir": str(self.dir / "sockets"), "hold-level": "20"}

    def start_etcd_form(self, values, form, program=None):
        """Starts m1 with these values, and returns the origin that each must have."""
        own = flags_in(self.sh("kvbus-etcd --help").partition("own settings")[2])
        flags, variables = [], {}
        if form == "flag":
            flags, origins = [f"--{name}={value}" for name, value in values.items()], dict.fromkeys(values, "flag")
        elif form == "file":
            (self.dir / "etcd.yml").write_text(yaml_of(values))
            lines = enumerate(yaml_of(values).splitlines(), 1)
            order = [name for name in values if name not in CLIENT_KEYS | PEER_KEYS] + [name for name in CLIENT_KEYS | PEER_KEYS if name in values]
            flags, origins = ["--config-file=etcd.yml"], dict(zip(order, (f"etcd.yml:{number}" for number, line in lines if not line.endswith(":"))))
        else:
            origins = {name: variable(form if name in own else "ETCD_", name) for name in values}
            variables = {origins[name]: value for name, value in values.items()}
        command = ["env", *map("=".join, variables.items()), program or self.kvd.with_name("kvbus-etcd"), *flags]
        self.spawn("m1", command, is_member=True)
        return origins

    def start_kvd_form(self, values, form, program=KVD):
        """Starts n1 with these values, and returns the origin that each must have."""
        of_api = flags_in(self.sh("kvd --help").partition("Options of the etcd API")[2])
        flags, variables = [], {}
        if form == "flag":
            flags, origins = [f"--{name}={value}" for name, value in values.items()], dict.fromkeys(values, "flag")
        elif form == "file":
            order = [*(name for name in values if name not in of_api), "[etcd]", *(name for name in values if name in of_api)]
            (self.dir / "all.toml").write_text("".join(f'{name} = "{values[name]}"\n' if name in values else f"{name}\n" for name in order))
            flags, origins = ["--config=all.toml"], {name: f"all.toml:{number}" for number, name in enumerate(order, 1)}
        else:
            origins = {name: variable("KVD_", name) for name in values}
            variables = {origins[name]: value for name, value in values.items()}
        self.spawn("n1", ["env", *map("=".join, variables.items()), program, *flags], is_member=True)
        return origins
