"""What the server of kvctl ui lets through, without a browser."""
import http.client
import json
from urllib.parse import urlsplit

from console.fixture import ConsoleCase, start_console
from etcd_api.fixture import b64
from harness.cluster import PATIENCE

WRITES = ("save", "delete", "revert", "planDeletion", "deleteFolder")
READS = ("state", "list", "sizes", "search", "get", "time", "history", "plan", "leases", "locks", "members", "export", "decode", "diff")
ARGUMENTS = {"key": b64("secret"), "value": b64("new"), "text": b64("sec"), "modified": 2, "revision": 2, "base": 2, "last": 2}


class Server(ConsoleCase):
    def setUp(self):
        super().setUp()
        self.found_cluster(1)
        self.sh("kvctl put secret hidden")

    def request(self, address, path, body=None, **headers):
        connection = http.client.HTTPConnection("127.0.0.1", urlsplit(address).port, timeout=PATIENCE)
        self.addCleanup(connection.close)
        connection.request("GET" if body is None else "POST", path, body, headers)
        return connection.getresponse()

    def post(self, address, name, arguments=ARGUMENTS, **headers):
        return self.request(address, f"/api/{name}", f"{urlsplit(address).fragment}\n{json.dumps(arguments)}",
                            **{"Origin": f"http://{urlsplit(address).netloc}"} | headers)

    def test_each_call_needs_the_token_and_the_consoles_own_origin(self):
        address, other = start_console(self), start_console(self)
        bare = address.partition("#")[0]
        for name in READS + WRITES:
            for wrong in (bare, address[:-1], f"{bare}#{urlsplit(other).fragment}"):
                self.assertEqual(self.post(wrong, name).status, 401)
            for header in ({"Host": "rebound.invalid"}, {"Origin": "http://other.invalid"}, {"Origin": "null"}, {"Origin": ""},
                           {"Origin": f"http://{urlsplit(other).netloc}"}):
                self.assertEqual(self.post(address, name, **header).status, 403, header)
            self.assertEqual(self.request(address, f"/api/{name}").status, 404)
        self.assertEqual(self.stored(), {b"secret": (b"hidden", 1)})
        self.assertEqual(json.load(self.post(address, "get"))["record"]["value"], b64("hidden"))
        page = self.request(address, "/")
        self.assertRegex(page.headers["Content-Security-Policy"], "default-src 'self'.*frame-ancestors 'none'")
        self.assertNotIn(urlsplit(address).fragment.encode(), page.read())

    def test_read_only_refuses_each_write(self):
        address = start_console(self, "--read-only")
        self.assertEqual({name: self.post(address, name).status for name in READS + WRITES}, dict.fromkeys(READS, 200) | dict.fromkeys(WRITES, 403))
        self.assertEqual(self.stored(), {b"secret": (b"hidden", 1)})

    def test_a_user_has_only_its_own_permissions(self):
        address = start_console(self, "--keys alice.key")
        for name in ("get", "history", "plan", *WRITES):
            self.assertEqual(json.load(self.post(address, name)).get("code"), "permission_denied", name)
        for name in READS:
            self.assertNotIn(b64("secret").encode(), self.post(address, name).read(), name)

    def test_a_keys_history_has_all_its_lives_and_a_folders_can_be_narrowed(self):
        self.sh("kvctl put other 1; kvctl del secret; kvctl put secret a; kvctl del other; kvctl put secret b")
        address = start_console(self)

        def changes(**arguments):
            found, last = [], 7
            while last:
                reply = json.load(self.post(address, "history", {"last": last, **arguments}))
                found += [(each["revision"], each["events"][0]["kind"]) for each in reply["revisions"]]
                last = reply.get("next")
            return found
        self.assertEqual(changes(key=b64("secret")), [(7, "changed"), (5, "created"), (4, "deleted"), (2, "created")])
        self.assertEqual(changes(prefix=True, deletions=True), [(6, "deleted"), (4, "deleted")])
        self.assertEqual(changes(prefix=True, text=b64("THE")), [(6, "deleted"), (3, "created")])
        self.sh("kvctl compaction 6")
        self.assertEqual(changes(key=b64("secret")), [(7, "changed")])

    def test_a_folder_is_exported_in_pages_and_deleted_only_as_listed(self):
        self.store({b"app/%d" % number: b"\xff" for number in range(1100)})
        address, folder, lines, after = start_console(self, "--keys alice.key"), {"key": b64("app/")}, "", ""
        while reply := json.load(self.post(address, "export", {"after": after})):
            lines, after = lines + reply["lines"], reply["last"]
        self.assertEqual(lines, self.sh("kvctl export app/ --text"))
        plan = json.load(self.post(address, "planDeletion", folder))
        self.assertEqual((plan["count"], plan.get("hasLeases")), (1100, None))
        self.sh("kvctl put app/late v")
        for arguments, code in (({"base": plan["base"], **folder}, "compare_failed"), ({"base": plan["base"] + 1}, "invalid_argument"),
                                ({"base": plan["base"] + 1, **folder}, None)):
            self.assertEqual(json.load(self.post(address, "deleteFolder", arguments)).get("code"), code)
            self.assertEqual(len(self.stored()), 1102 if code else 1)

    def test_bad_arguments_are_refused(self):
        address = start_console(self)
        for arguments in ([], {"key": "no base64!"}, {"revision": -1}, {"revision": 1.5}):
            self.assertEqual(self.post(address, "get", arguments).status, 400, arguments)
        for name in READS + WRITES:
            for number in (0, 2**64 - 1):
                arguments = dict.fromkeys(("revision", "base", "last", "since", "skip", "known", "modified"), number)
                self.assertEqual(self.post(address, name, arguments).status, 200, name)
