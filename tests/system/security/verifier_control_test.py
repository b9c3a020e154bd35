"""etcd and etcdctl judge the table of certificates as kvbus does, except where SECURITY.md says otherwise."""
from migration.fixture import reference_etcd
from security.certificate_table import CLIENT, PEER, SERVER, TableCase

ONLY_BY_ETCD = {"RSA of 1,024 bits"}


class Control(TableCase):
    def test_etcd_and_etcdctl(self):
        programs, request = reference_etcd(), b"GET /version HTTP/1.1\r\nHost: m1\r\n\r\n"
        self.start_server(programs / "etcd", f"--initial-cluster=m1=https://127.0.0.1:{self.port_of('m1') + 1}")
        accepted = {"client port": self.accepted_at(self.ports["m1"], request), "incoming peer": self.accepted_at(self.ports["m1"] + 1, request)}
        self.kill("m1")
        self.sh("rm -r m1.etcd")
        accepted["outgoing peer"] = self.accepted_by_member(programs / "etcd")
        self.kill("m1")
        accepted["etcdctl"] = self.accepted_by_command(f"{programs}/etcdctl --cacert ca.crt --endpoints URL get k")
        for user, role in zip(accepted, (CLIENT, PEER, SERVER, SERVER)):
            with self.subTest(user):
                self.assertEqual(accepted[user], self.expected(role) | ONLY_BY_ETCD)
