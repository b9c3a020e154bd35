"""Each configuration of the table starts, forms one cluster and passes its check."""
import sys

from etcd_deployments.configurations import CONFIGURATIONS
from etcd_deployments.fixture import DeploymentCase, by_flags, by_variables, for_host

IN_SECTIONS = ("cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls")
JOURNAL = """
import os, socket
os.makedirs("run/systemd/journal")
journal = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
journal.bind("run/systemd/journal/socket")
print("listens", flush=True)
while True:
    os.write(1, journal.recv(1 << 16))
"""


def as_yaml(settings):
    text, sections = "", {"client": "", "peer": ""}
    for name, value in (setting.split("=", 1) for setting in settings.split()):
        if (key := name.removeprefix("peer-")) in IN_SECTIONS:
            sections["client" if key == name else "peer"] += f"  {key}: {value}\n"
        else:
            text += f"{name}: {value}\n"
    return text + "".join(f"{side}-transport-security:\n{lines}" for side, lines in sections.items() if lines)


class Configurations(DeploymentCase):
    needs_reference = False

    def command(self, host, form, settings):
        if form == "file":
            (self.dir / f"m{host}.yml").write_text(as_yaml(for_host(settings, host)))
            return by_flags("config-file=m#.yml")
        if form == "words":
            return [word for flag in by_flags(settings) for word in flag.split("=", 1)]
        return {"flags": by_flags, "variables": by_variables}[form](settings)

    def starts(self, configuration):
        self.client_url, self.peer_url, hosts = configuration.client_url, configuration.peer_url, configuration.hosts
        settings = configuration.filled(self.initial_cluster(hosts))
        self.sh(self.on(1, configuration.preparation))
        if "systemd/journal" in settings:
            self.spawn("journal", [sys.executable, "-c", JOURNAL], "listens")
        for host in hosts:
            self.launch(host, self.command(host, configuration.form, settings))
        self.assert_one_cluster(hosts)
        for host in hosts:
            self.await_check(host, configuration.check.format(client=self.client_url, etcdctl=self.etcdctl([host], "")))


for deployment, row in CONFIGURATIONS.items():
    setattr(Configurations, f"test_{deployment}", lambda self, row=row: self.starts(row))
