"""Client certificates are judged as etcd judges them, and changed TLS files take effect by themselves."""
import http.client
import ssl

from etcd_api.fixture import ROOT_KEY, EtcdCase
from harness.certificates import AUTHORITY, issue, revoke
from harness.cluster import PATIENCE, wait_for
from security.fixture import add_alice

TLS = 'cert-file = "live/server.crt"\nkey-file = "live/server.key"\ntrusted-ca-file = "trusted.pem"\n'


def etcdctl(name):
    return f"etcdctl --command-timeout {PATIENCE}s --dial-timeout {PATIENCE}s --cacert ca.crt --cert {name}.crt --key {name}.key"


class Certificates(EtcdCase):
    def setUp(self):
        super().setUp()
        issue(self, "ca", issuer=None, extensions=AUTHORITY)
        self.issue_server("first")
        self.sh("ln -s first live; cp ca.crt trusted.pem")

    def issue_server(self, folder, **options):
        (self.dir / folder).mkdir()
        issue(self, f"{folder}/server", f"/CN={folder}", extensions="subjectAltName=IP:127.0.0.1", **options)

    def connect_as(self, name):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.dir / "ca.crt")
        context.load_cert_chain(self.dir / f"{name}.crt", self.dir / f"{name}.key")
        connection = http.client.HTTPSConnection("127.0.0.1", self.ports["n1"], timeout=PATIENCE, context=context)
        self.addCleanup(connection.close)
        return connection

    @staticmethod
    def is_served(connection):
        try:
            connection.request("GET", "/version")
            return b"etcdserver" in connection.getresponse().read()
        except OSError:
            return False

    def admitted(self, *names):
        return [name for name in names if self.is_served(self.connect_as(name))]

    def handshake(self, flags=""):
        return self.attempt(f"openssl s_client -connect 127.0.0.1:{self.ports['n1']} {flags}").stdout.decode()

    def test_the_last_common_name_is_the_user(self):
        self.needs_etcd()
        self.serve(keys=True, scheme="https", section=TLS + ROOT_KEY + "client-cert-auth = true\n")
        add_alice(self)
        issue(self, "root")
        self.sh(f"{etcdctl('root')} user add system:app --no-password; {etcdctl('root')} user grant-role system:app app")
        for subject in ("/CN=root/CN=alice", "/DC=example/CN=Users/CN=alice", "/CN=system:app"):
            issue(self, "client", subject)
            self.sh(f"{etcdctl('client')} put app/k v")
            self.says(f"{etcdctl('client')} put other v", 1, "permission denied")

    def test_a_user_that_is_added_elsewhere_is_noticed_without_a_denial(self):
        self.has_kvetcd = True  # Only a separate kvetcd caches the users of certificates.
        self.needs_etcd()
        self.serve(keys=True, scheme="https", settings='audit = "changes"\n', section=TLS + ROOT_KEY + "client-cert-auth = true\n")
        add_alice(self)
        for name in ("bob", "carol"):
            issue(self, name)
            self.sh(f"{etcdctl(name)} member list")
        self.sh("kvctl user add bob; kvctl user grant-role bob app; kvctl user add carol")
        # Carol's login shows that the API has noticed the change. A denied call of Bob's would have told it too.
        self.eventually(f"{etcdctl('carol')} member list; grep login.*carol n1.log")
        self.sh(f"{etcdctl('bob')} put app/k v")

    def test_revocation_covers_the_chain_and_open_connections_and_nobody_else(self):
        issue(self, "second", issuer=None, extensions=AUTHORITY)
        issue(self, "intermediate", extensions=AUTHORITY)
        for name, issuer in (("a", "ca"), ("b", "second"), ("c", "intermediate")):
            issue(self, name, issuer=issuer)
        self.sh("cat second.crt >>trusted.pem; cat intermediate.crt >>c.crt")
        revoke(self)
        self.serve(scheme="https", section=TLS + 'client-crl-file = "crl.pem"\n')
        self.assertRegex(self.handshake(), r"Acceptable client certificate CA names\n(CN ?= ?(ca|second)\n){2}")
        connections = [self.connect_as(name) for name in "abc"]
        self.assertTrue(all(map(self.is_served, connections)))
        revoke(self, "a", "intermediate")
        wait_for(lambda: self.admitted("a", "b", "c") == ["b"], self.logs)
        self.assertEqual([*map(self.is_served, connections)], [False, True, False])
        self.sh("truncate -s 100 crl.pem")
        self.wait_for_log("n1", "keeps its certificates")
        self.assertEqual(self.admitted("a", "b", "c"), ["b"])

    def test_every_list_of_a_file_counts_also_beside_a_broken_renewal(self):
        revoke(self)
        self.sh("openssl crl -in crl.pem -outform DER -out empty.der; cp crl.pem empty.pem; cp crl.pem lists")
        self.serve(scheme="https", section=TLS + 'client-crl-file = "lists"\n')
        self.sh("cp ca.key live/server.key")
        for number, script in enumerate(("cat empty.der; openssl crl -outform DER", "cat empty.pem; openssl crl -outform DER",
                                         "cat empty.pem; openssl crl -text | sed 's/^/  /; s/$/\\r/'")):
            name = f"client{number}"
            issue(self, name)
            wait_for(lambda: self.admitted(name), self.logs)
            revoke(self, name)
            self.sh(f"({script}) <crl.pem >next; mv next lists")
            wait_for(lambda: not self.admitted(name) and not self.admitted(name), self.logs)

    def test_removing_an_authority_closes_its_connections(self):
        issue(self, "second", issuer=None, extensions=AUTHORITY)
        issue(self, "client")
        self.serve(scheme="https", section=TLS)
        connection = self.connect_as("client")
        self.assertTrue(self.is_served(connection))
        self.sh("cp second.crt trusted.pem")
        self.wait_for_log("n1", "anew")
        self.assertFalse(self.is_served(connection))

    def test_subjects_purposes_and_dates(self):
        no_identifiers = "authorityKeyIdentifier=none\nsubjectKeyIdentifier=none"
        issue(self, "namesake", "/CN=ca", extensions=no_identifiers)
        issue(self, "impostor", "/CN=ca", issuer=None, extensions=no_identifiers)
        issue(self, "expired", "/CN=ca", extensions=no_identifiers, days=0)
        issue(self, "any", extensions="extendedKeyUsage=anyExtendedKeyUsage")
        issue(self, "server", extensions="extendedKeyUsage=serverAuth")
        issue(self, "below-leaf", issuer="any")
        self.sh("cat any.crt >>below-leaf.crt; sleep 1")
        self.serve(scheme="https", section=TLS + 'tls-min-version = "TLS1.3"\n')
        self.assertEqual(self.admitted("namesake", "impostor", "expired", "any", "server", "below-leaf"), ["namesake", "any"])
        self.assertIn("no peer certificate", self.handshake("-tls1_2"))

    def test_a_mounted_secret_is_reloaded_once_it_is_whole(self):
        self.serve(scheme="https", section=TLS)
        self.issue_server("renewed")
        self.sh("mv renewed/server.key key; head -c 50 key >renewed/server.key; ln -sfn renewed live")
        self.wait_for_log("n1", "keeps its certificates")
        self.assertRegex(self.handshake(), "CN ?= ?first")
        self.sh("cp key renewed/server.key")
        wait_for(lambda: "renewed" in self.handshake(), self.logs)

    def test_check_config(self):
        self.configure(scheme="https", section=TLS + 'advertise-client-urls = ["https://a:1", "https://b:1"]\n')
        check = "kvetcd --config n1/kvd.toml --check-config"
        self.sh(check)
        self.says("ETCD_CLIENT_CERT_AUTH=true " + check, 3, "does not read it")
        self.issue_server("old", days=0)
        self.says("ln -sfn old live; sleep 1;" + check, 3, "has expired")
