"""Every setting of both programs is given by flag, by file and by variable, and `kvctl config` shows its value and its origin."""
from harness.conditions import HOST
from settings.fixture import COMMON, FOUNDING, SettingsCase, flags_in, url


class KvbusEtcd(SettingsCase):
    maxDiff = None

    def shown_at_m1(self):
        return self.shown(f"http://{HOST}:{self.ports['m1']}", "m1")

    def test_each_setting_in_each_form(self):
        self.found_three()
        mapped, _, rest = self.sh("kvbus-etcd --help").partition("Flags without effect:")
        described = flags_in(mapped) | flags_in(rest.partition("own settings")[2])
        self.assertEqual(set(self.shown_at_m1()), described)
        covered = {"config-file"}
        for form in ("flag", "file", "KVBUS_", "KVD_"):
            # etcd refuses these two together.
            for rule in ({"peer-cert-allowed-cn": "host"}, {"peer-cert-allowed-hostname": "localhost"}):
                values = {name: value for name, value in self.etcds_values().items() if name != "peer-cert-allowed-cn"} | rule
                self.stop("m1")
                origins = self.start_etcd_form(values, form)
                shown = self.shown_at_m1()
                self.assertEqual({name: shown[name] for name in values}, {name: (value, origins[name]) for name, value in values.items()}, form)
                self.assertEqual(shown["config-file"], ("etcd.yml", "flag") if form == "file" else ("", "default"))
                covered |= set(values)
        self.assertEqual(covered, described)

    def test_values_are_those_in_force_and_no_default_counts_as_given(self):
        self.run_member("m1", "--quota-backend-bytes=8GiB", "--memory-limit=1GiB", "--max-txn-ops=999999", "--auto-compaction-retention=2",
                        "--discovery-password=secret", *self.first_start("m1", ["m1"]))
        shown = self.shown_at_m1()
        given = {"name", "listen-client-urls", "listen-peer-urls", "listen-metrics-urls", "initial-advertise-peer-urls", "initial-cluster"}
        self.assertEqual({name: row for name, row in shown.items() if row[1] != "default" and name not in given}, {
            "quota-backend-bytes": (str(1 << 30), "flag"), "memory-limit": ("1GiB", "flag"), "max-txn-ops": ("131072", "flag"),
            "auto-compaction-retention": ("2", "flag"), "history-age": ("7200s", "auto-compaction-retention"),
            "discovery-password": ("", "flag, without effect")})
        defaults = {"data-dir": "m1.etcd", "election-timeout": "1000ms", "leader-timeout": "350ms", "max-learners": "1", "export-db-timeout": "20s",
                    "initial-cluster-token": "etcd-cluster", "log-format": "console", "force-new-cluster": "false", "disk-history": "auto"}
        self.assertEqual({name: shown[name][0] for name in defaults}, defaults)


class Kvd(SettingsCase):
    maxDiff = None

    def test_each_setting_in_each_form(self):
        places = {name: self.place(name).partition("=")[2] for name in ("n1", "n2", "w")}
        self.sh("kvctl keys create " + " ".join(map("=".join, places.items())))
        self.start("w", *FOUNDING, "--witness", wait=False)
        self.start_all(["n1", "n2"], *FOUNDING)
        self.sh("kvctl user add kvetcd; kvctl user grant-role kvetcd gateway")
        before = {name: value for name, (value, _) in self.shown(f"tcp://{places['n1']}", "n1").items()}
        client_url = url("https")
        values = COMMON | {name: before[name] for name in ("name", "data-dir", "listen-client", "listen-peer", "keys", "initial-cluster")} | {
            "advertise-client": before["listen-client"], "advertise-peer": before["listen-peer"], "advertise-etcd": client_url, "serve-etcd": "true",
            "listen-http": url().removeprefix("http://"), "listen-plain": url("tcp"), "require-keys": "true", "replace-keys": "0123456789abcdef",
            "join": f"tcp://{places['n2']}", "new-addresses": before["initial-cluster"], "hold-level": "20", "listen-client-urls": client_url,
            "advertise-client-urls": client_url, "listen-metrics-urls": url(), "gateway-key": "kvetcd.key", "root-key": ".config/kvbus/kvctl.key"}
        for form in ("flag", "file", "variable"):
            self.stop("n1")
            origins = self.start_kvd_form(values, form)
            shown = self.shown(f"tcp://{places['n1']}", "n1")
            self.assertEqual({name: shown[name] for name in values}, {name: (value, origins[name]) for name, value in values.items()}, form)
        described = flags_in(self.sh("kvd --help")) - {"help", "version", "config", "check-config"}
        self.assertEqual(set(shown), described)
        self.assertEqual({*values, "socket-dir"}, described)

    def test_the_directory_of_sockets_which_excludes_the_ports(self):
        values = {"socket-dir": str(self.dir / "sockets"), "serve-etcd": "true", "listen-client-urls": url()}
        for form in ("flag", "file", "variable"):
            origins = self.start_kvd_form(values, form)
            self.assertEqual(self.shown(values["listen-client-urls"], "n1")["socket-dir"], (values["socket-dir"], origins["socket-dir"]))
            self.stop("n1")
