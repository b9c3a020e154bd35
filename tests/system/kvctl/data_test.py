"""Moving data loses nothing, however a file was saved."""
import json
import random
import shutil
import urllib.request
from base64 import b64decode, b64encode

from .fixture import KvctlCase
from harness.cluster import reserve_ports, wait_for

HOUR_MS = 3_600_000
LEASES = {1000 + number: HOUR_MS * (number + 1) for number in range(5)}


def random_records():
    """key: (value, lease, hours to live)"""
    dice = random.Random(21)
    odd = [b"", b"-", b"++", b"name", b"\r\n", b"\xef\xbb\xbf", b'"kvs":[', b"\\", b"\0", "Zürich→東京".encode()]
    records = {}
    while len(records) < 10_000:
        key, value = (dice.choice(odd) + dice.randbytes(dice.choice([0, 1, 3, 40])) for _ in range(2))
        if key:
            records[key] = (value, *dice.choice([(0, 0), (dice.choice(list(LEASES)), 0), (0, dice.randint(1, 99))]))
    return records


def in_batches(records):
    items = list(records.items())
    return [items[first:first + 100] for first in range(0, len(items), 100)]


def quoted(data):
    return '"' + "".join(f"\\x{byte:02x}" for byte in data) + '"'


class RandomData(KvctlCase):
    records = random_records()

    def assert_holds(self, records, flags=""):
        kvs = json.loads(self.sh(f"kvctl {flags} get '' --prefix -w json"))["kvs"]
        found = {b64decode(kv["key"]): (b64decode(kv.get("value", "")), kv.get("lease", 0),
                                        round(kv.get("ttl_ms", 0) / HOUR_MS)) for kv in kvs}
        self.assertEqual(sorted(found.items() ^ records.items())[:4], [])
        script = "".join(f"lease timetolive {lease:x}\n" for lease in LEASES).encode()
        leases = map(json.loads, self.sh(f"kvctl {flags} -w json repl", script).splitlines())
        self.assertEqual({lease["id"]: lease["granted-ttl"] * 1000 for lease in leases}, LEASES)

    def clear(self):
        self.sh("kvctl del --prefix ''; kvctl lease list | sed '1d; s/^/lease revoke /' | kvctl repl")

    def grant_leases(self):
        self.sh("kvctl repl", "".join(f"lease grant {ms}ms --id {id:x}\n" for id, ms in LEASES.items()).encode())

    def test_put_get_export_import_and_snapshot(self):
        self.grant_leases()
        script = ""
        for batch in in_batches(self.records):
            script += "txn\n\n"
            for key, (value, lease, hours) in batch:
                life = f"--ttl {hours}h" if hours else f"--lease {lease:x}"
                script += f"put {life} -- {quoted(key)} {quoted(value)}\n"
            script += "\n\n"
        self.sh("kvctl repl", script.encode())
        self.assert_holds(self.records)
        for export in ["export ''", "export '' --text | jq -s ."]:
            lines = self.sh("kvctl " + export)
            self.clear()
            self.assertEqual(self.sh("kvctl import", lines), b"10000\n")
            self.assert_holds(self.records)
        self.sh("kvctl snapshot save all.kvb; kvctl snapshot restore all.kvb --data-dir restored.data")
        self.assert_holds(self.records, "--endpoints " + self.start_node("restored")[1])

    def test_from_etcd(self):
        etcd = shutil.which("etcd", path=self.env["PATH"]) or self.skipTest("no etcd; ctest -R fetch_etcd fetches it")
        port = reserve_ports(2)
        url, peer = (f"http://127.0.0.1:{port + number}" for number in range(2))
        self.cluster.spawn("etcd", [etcd, f"--data-dir={self.dir}/etcd", f"--listen-client-urls={url}",
                          f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}",
                          f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"])
        get = f"etcdctl --endpoints {url} get '' --prefix -w json"
        wait_for(lambda: self.attempt(get).returncode == 0, lambda: "etcd")

        def post(path, body):
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            opener.open(f"{url}/v3/{path}", json.dumps(body).encode()).close()

        for lease, ms in LEASES.items():
            post("lease/grant", {"ID": lease, "TTL": ms // 1000})
        for batch in in_batches(self.records):
            puts = [{"key": b64encode(key).decode(), "value": b64encode(value).decode(), "lease": lease}
                    for key, (value, lease, _) in batch]
            post("kv/txn", {"success": [{"request_put": put} for put in puts]})
        self.says(f"{get} | kvctl import", 0, "lost their lease")
        for through in ["jq -c '.kvs[]'", "cat"]:
            self.clear()
            self.grant_leases()
            self.sh(f"{get} | {through} | kvctl import")
            self.assert_holds({key: (value, lease, 0) for key, (value, lease, _) in self.records.items()})


class Data(KvctlCase):
    def test_keys_without_their_values_empty_nothing(self):
        self.sh("kvctl put a 1; kvctl put b 2; kvctl get a c --keys-only -w json > f")
        self.says("kvctl import f", 3, "--keys-only")
        self.assertEqual(self.sh("kvctl get a c"), b"a\n1\nb\n2\n")

    def test_import_says_how_far_it_came(self):
        self.says("kvctl import", 3, 'line 1: it has no "value" (base64) or "value_text"; nothing was imported', b'{"key_text":"a"}')
        self.says("kvctl import --limit 1", 3, "keys imported so far: 1.", b'{"key_text":"a","value":""}{}')

    def test_a_waiter_whose_key_is_deleted_says_so(self):
        self.sh("kvctl put job/holder v")
        waiter = self.start("kvctl lock job true")
        self.cluster.eventually("kvctl ls job/ | grep -v holder")
        self.sh("kvctl del --prefix job/")
        self.assertIn(b'the wait for "job", or its key was deleted', waiter.stderr.read())
        self.assertEqual(waiter.wait(), 4)

    def test_a_past_value_gets_no_later_time_to_live(self):
        revision = int(self.sh("kvctl put k good -w json | jq .header.revision"))
        self.says(f"kvctl put k brief --ttl 1h; kvctl export k --rev {revision} > f", 0, "put again")
        self.assertNotIn(b"ttl", self.sh("cat f"))

    def test_export_tells_of_a_lease_that_has_ended(self):
        self.sh("kvctl lease grant 3600 --id e0d")
        revision = int(self.sh("kvctl put k v --lease e0d -w json | jq .header.revision"))
        self.says(f"kvctl lease revoke e0d; kvctl export k --rev {revision}", 0, "--no-ttl")

    def test_time_to_live_is_shown_and_imported(self):
        self.sh("kvctl put --ttl 1h k v; kvctl export k > f; kvctl del k; kvctl import f")
        for form, text in [("json", rb'"ttl_ms":3\d{6}\b'), ("fields", rb'"TTL" : 3\d{3}\b'), ("table", rb" 3\d{3}s ")]:
            self.assertRegex(self.sh(f"kvctl get k -w {form}"), text)
        self.assertNotIn(b"ttl", self.sh("kvctl import --no-ttl f; kvctl get k -w json"))

    def test_export_tells_of_times_that_it_cannot_know(self):
        self.says("r=$(kvctl put --ttl 1h k v -w json | jq .header.revision); kvctl del k; kvctl export k --rev $r",
                  0, "if they had a time to live")

    def test_get_reads_more_than_a_reply_holds(self):
        values = [bytes([65 + number * 7 % 20]) * 1_000_000 for number in range(20)]
        for number, value in enumerate(values):
            self.sh(f"kvctl put mb/{number:02}", value)
        for flags, expected in [("", values), ("--limit 18", values[:18]), ("--order DESCEND", values[::-1]),
                                ("--sort-by VALUE --limit 19", sorted(values)[:19])]:
            self.assertTrue(self.sh(f"kvctl get --prefix mb/ --print-value-only {flags}").split() == expected, flags)
        self.assertTrue(self.sh("kvctl get --prefix mb/ --limit 17 -w json").endswith(b'"more":true,"count":20}\n'))

    def test_a_value_comes_back_byte_for_byte(self):
        for value in [b"", b"\xff\xfea\0\r\0\n\0", random.Random(9).randbytes(1 << 20)]:
            self.sh("tee a | kvctl put k --file -; kvctl get k --file b; cmp a b; kvctl get k --file - | cmp a", value)
        self.says("kvctl get missing --file b", 4, 'there is no "missing"')
        self.says("kvctl get --prefix k --file b", 128, "one KEY")
        self.says("cmp a b; kvctl get k --file /dev/full", 1, "No space left")

    def test_the_longest_line_of_export_is_imported(self):
        self.sh("kvctl put k; kvctl export k --text > f; kvctl del k; kvctl import f", bytes(1 << 20))
        self.assertTrue(self.value("k") == bytes(1 << 20))

    def test_text_that_happens_to_be_base64_is_warned_of(self):
        self.says("kvctl import", 0, 'text goes under "key_text"', b'{"key":"name","value":"test"}')

    def test_a_value_that_is_left_out_is_empty(self):
        self.sh("kvctl put k ''; kvctl get k -w jsonl > f; kvctl put k v; kvctl import f")
        self.assertEqual(self.sh("kvctl get k"), b"k\n\n")

    def test_empty_input_is_the_same_both_ways(self):
        script = "kvctl export k > f; kvctl import f; kvctl get k -w json | kvctl import; kvctl put k < f; kvctl get k"
        self.assertEqual(self.sh(script), b"0\n0\nOK\nk\n\n")
        self.says("kvctl put k $UNSET < /dev/null", 128, "no VALUE")

    def test_a_backup_replaces_the_last_one(self):
        self.says("kvctl snapshot save b.kvb; kvctl put k v; kvctl snapshot save b.kvb", 3, "--overwrite")
        self.sh("kvctl snapshot save b.kvb --overwrite")
        self.says(f"kvctl --endpoints 127.0.0.1:{reserve_ports(1)} snapshot save b.kvb --overwrite", 2, "Error")
        self.assertEqual(self.sh("kvctl snapshot verify b.kvb -w json | jq .totalKey"), b"1\n")


class SavedFiles(KvctlCase):
    def assert_read_however_saved(self, command, text):
        for encoding, mark, end in [("utf-8", "\ufeff", "\r\n"), ("utf-8", "", "\r"), ("utf-16-le", "\ufeff", "\r\n"),
                                    ("utf-16-be", "", "\n"), ("utf-32-le", "\ufeff", "\n")]:
            with self.subTest(encoding=encoding, end=end, text=text):
                saved = (mark + text.replace("\n", end)).encode(encoding)
                out = self.sh(f"kvctl {command} >&2; kvctl del --prefix '' --prev-kv", saved)
                self.assertEqual(out.decode(), "2\na\n上ü\r\n\nb\n}\n")

    def test_import(self):
        records = [{"key_text": "a", "value_text": "上ü\r\n"}, {"key_text": "b", "value_text": "}"}]
        for values, indent in [(records, None), (records, 2), ([records], 2), ([{"kvs": records, "count": 2}], 2)]:
            text = "".join(json.dumps(value, indent=indent, ensure_ascii=False) + "\n" for value in values)
            self.assert_read_however_saved("import", text)

    def test_txn(self):
        self.assert_read_however_saved("txn", 'mod("a") = "0"\n\nput a "上ü\\r\\n"\nput b }\n\n\n')

    def test_script(self):
        self.assert_read_however_saved("repl", 'txn\n\nput a "上ü\\r\\n"\n\n\nput b }\n')

    def test_refusals_name_their_cause(self):
        good = b'{"key_text":"a","value_text":"1"}'
        for text, cause in [(b"[" + good, "cut off"), (good + b"\n" + good[:-1], "line 2"),
                            (b'{"kvs":[' + good + b"]", "cut off"), (b"key,value\n", "key_text"),
                            (good.replace(b"1", b"\xfc"), "save the file as UTF-8"),
                            (good.decode().encode("utf-16")[:-1], "UTF-16"),
                            (b'{"key_text":"a","Value":"1","version":1}', '"value"'),
                            (b'{"type":"DELETE","key_text":"a","mod_revision":3}', "removal"),
                            (good + b'\n{"key":"","value":""}', "line 2: its key"),
                            (good[:-1] + b',"ttl_ms":-1}', "ttl_ms"), (good[:-1] + b',"x":1e999}', "too large")]:
            with self.subTest(text):
                self.says("kvctl import", 3, cause, text)
        self.assertEqual(self.sh("kvctl get a"), b"")
