"""Command lines, files and variables give a member the same settings as in release 0.28.5."""
from harness.cluster import BUILD
from harness.conditions import HOST
from settings.fixture import COMMON, SettingsCase, url

OLD_PROGRAM = BUILD / "first_witness/build/bin/kvbus-etcd"
# That release showed these as the launcher had translated them for kvd, or not at all.
CORRECTED = {"data-dir", "initial-cluster", "initial-cluster-token", "listen-client-urls", "advertise-client-urls", "quota-backend-bytes", "log-format"}


class SameSettings(SettingsCase):
    maxDiff = None

    def setUp(self):
        if not OLD_PROGRAM.exists():
            self.skipTest("release 0.28.5 is not built; ctest -R build_first_witness_release builds it")
        super().setUp()

    def values_of(self, values, form, program=None):
        self.sh("rm -rf m1.etcd archive")
        self.start_etcd_form(values, form, program)
        shown = self.shown(f"http://{HOST}:{self.ports['m1']}", "m1")
        self.stop("m1")
        return {name: value for name, (value, _) in shown.items()}

    def test_given_values_and_defaults_of_kvbus_etcd(self):
        self.port_of("m1")
        peer_url = self.peer_url("m1").replace("http:", "https:")
        every = {name: value for name, value in self.etcds_values().items() if name not in ("initial-witness", "new-addresses")} | {
            "listen-peer-urls": peer_url, "initial-advertise-peer-urls": peer_url, "initial-cluster": f"m1={peer_url}", "initial-cluster-state": "new",
            "hold-level": "18"}
        least = {name: every[name] for name in ("name", "listen-client-urls", "listen-peer-urls", "initial-advertise-peer-urls", "socket-dir", "cert-file",
                                                "key-file", "peer-cert-file", "peer-key-file")}
        for values, form in ((every, "flag"), (every, "file"), (every, "KVD_"), (least, "flag")):
            old, new = self.values_of(values, form, OLD_PROGRAM), self.values_of(values, form)
            # That release showed no value for a default of etcd's API.
            compared = {name for name in old if old[name] and name in new} - CORRECTED
            self.assertGreater(len(compared), 50 if values is every else 25)
            self.assertEqual({name: new[name] for name in compared}, {name: old[name] for name in compared}, form)

    def test_given_values_and_defaults_of_kvd(self):
        least = {"listen-client": url("tcp"), "listen-peer": url("tcp")}
        every = {name: value for name, value in COMMON.items() if name not in ("initial-witness", "client-cert-auth")} | least | {
            "hold-level": "18", "serve-etcd": "true", "listen-client-urls": url("https")}

        def values_of(values, form, program):
            self.sh("rm -rf n1.kvbus archive")
            self.start_kvd_form(values, form, program)
            shown = self.shown(least["listen-client"], "n1")
            self.stop("n1")
            return shown
        for values, form in ((every, "flag"), (every, "file"), (every, "variable"), (least, "flag")):
            old, new = values_of(values, form, OLD_PROGRAM.with_name("kvd")), values_of(values, form, self.kvd)
            self.assertGreater(len(old), 40)
            self.assertEqual({name: new[name] for name in old}, old, form)
