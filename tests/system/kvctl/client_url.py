"""Members with TLS and client certificates, as kubeadm sets them up, and kvctl at their client URLs."""

from etcd_api.fixture import urls_at
from etcd_member.fixture import MemberCase
from harness.certificates import issue_authority, issue_host
from harness.conditions import HOST

USERS = ("user add root:secret", "user grant-role root root", "role add app", "role grant-permission app --prefix readwrite app/",
         "user add alice:pw", "user grant-role alice app", "auth enable")


def certificate(name):
    return f"--cacert ca.crt --cert {name}.crt --key {name}.key"


class ClientUrlCase(MemberCase):
    def setUp(self):
        super().setUp()
        issue_authority(self, "ca")
        for name in ("server", "root", "alice"):
            issue_host(self, name)

    def url(self, name="m1"):
        return f"https://{HOST}:{self.port_of(name)}"

    def flags_of(self, name):
        return [*super().flags_of(name), f"--listen-client-urls={urls_at(self.port_of(name), 'https')}", f"--advertise-client-urls={self.url(name)}",
                "--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth"]

    def kvctl(self, command, user="root", member="m1"):
        """Returns the command line."""
        return f"kvctl --endpoints {self.url(member)} {certificate(user)} {command}"

    def add_users(self):
        for command in USERS:
            self.sh(self.kvctl(command))

    def findings(self, start=None):
        """The findings of doctor, each as "KIND: TEXT"."""
        return "\n".join(f"{each['kind']}: {each['finding']}" for each in self.doctor_findings(start or self.kvctl("")))
