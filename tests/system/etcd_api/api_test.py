"""What etcd's own tests do not show: large things, watches that are slow or late, users, TLS files, and settings."""
import hashlib
import http.client
import itertools
import json
import random
import signal
import ssl
import subprocess

from etcd_api.fixture import EtcdCase, b64, prefix, text_of, with_kvetcd
from harness.cluster import KVD, PATIENCE, SERVES_ETCD, read_line, wait_for
from harness.ports import reserve_ports
from security.fixture import add_alice

VALUE_BYTES_MAX = (10 << 20) - (64 << 10)


def create(watched, **fields):
    return {"create_request": watched | fields}


def revisions_of(result):
    return [int(event["kv"]["mod_revision"]) for event in result.get("events", [])]


class Keys(EtcdCase):
    def test_values_as_large_as_etcds_outlast_a_restart(self):
        self.serve()
        value = "v" * (3 << 19)
        self.put("large", value)
        self.assertEqual(self.refusal("kv/put", {"key": b64("large"), "value": b64(value + "v")}),
                         (400, 3, "etcdserver: request is too large"))
        self.sh("kvctl snapshot save b.kvb; kvctl snapshot verify b.kvb; kvctl export '' >all; kvctl del large; kvctl import all")
        self.restart("n1")
        self.assertEqual(text_of(self.call("kv/range", {"key": b64("large")})["kvs"][0]["value"]), value)

    def test_the_longest_values_go_wherever_others_do(self):
        self.serve(3, settings='max-request-bytes = "10MiB"\nsnapshot-log-bytes = "1MiB"\nsnapshot-log-kept = "0"\n')
        leader = self.leader()
        follower, absent = (name for name in self.ports if name != leader)
        self.kill(absent)
        first, second = (random.Random(seed).randbytes(VALUE_BYTES_MAX) for seed in (1, 2))
        (self.dir / "first").write_bytes(first)
        self.sh("kvctl put large --file first")
        key = {"key": b64("large")}
        reply = self.call("kv/txn", {"success": [{"request_put": key | {"value": b64(second), "prev_kv": True}}]}, node=follower)
        self.assertTrue(reply["responses"][0]["response_put"]["prev_kv"]["value"] == b64(first))
        self.assertEqual(self.refusal("kv/put", key | {"value": b64(first + b"v")}, node=leader), (400, 3, "etcdserver: request is too large"))

        self.start_all([absent])
        results = self.watch(create(key, start_revision=reply["header"]["revision"], prev_kv=True), node=absent)
        event = next(result for result in results if "events" in result)["events"][0]
        self.assertTrue((event["prev_kv"]["value"], event["kv"]["value"]) == (b64(first), b64(second)))
        self.sh("kvctl snapshot save b.kvb; kvctl snapshot verify b.kvb; kvctl export '' >all; kvctl del large; kvctl import all")
        self.sh(f"sed -i /max-request-bytes/d {absent}/kvd.toml")  # what was accepted stays readable: etcd's issue 14025
        self.restart(absent)
        self.assertTrue(self.call("kv/range", key, node=absent)["kvs"][0]["value"] == b64(second))

    def test_a_longer_value_is_refused_with_the_way_out(self):
        self.serve()
        for size in (2_000_000, 9_000_000):  # the node refuses one, the client the other
            self.says(f"head -c {size} /dev/zero | kvctl put large", 3, "for more, raise max-request-bytes on all nodes")

    def test_a_range_beyond_one_answer_of_a_node(self):
        self.serve()
        self.sh("for n in $(seq 29 -1 10); do head -c 1000000 /dev/zero | kvctl put r/$n; done")
        def keys(**fields):
            reply = self.call("kv/range", prefix("r/") | fields)
            return [int(text_of(kv["key"])[2:]) for kv in reply["kvs"]], reply["count"], reply.get("more", False)
        self.assertEqual(keys(), (list(range(10, 30)), "20", False))
        self.assertEqual(keys(limit=19), (list(range(10, 29)), "20", True))
        self.assertEqual(keys(limit=18, sort_target="MOD", sort_order="ASCEND"), (list(range(29, 11, -1)), "20", True))
        self.assertEqual(keys(limit=18, sort_target="MOD"), (list(range(28, 10, -1)), "20", True))  # sorts what the limit fetched
        for bound in ({"min_mod_revision": 1}, {"max_mod_revision": 1000}, {"min_create_revision": 1}, {"max_create_revision": 1000}):
            self.assertEqual(keys(limit=18, sort_target="MOD", **bound), (list(range(29, 11, -1)), "20", True), bound)  # A filter fetches all.

    def test_a_quota_refuses_what_would_not_fit_and_takes_removals(self):
        self.serve(section='quota-backend-bytes = "1MiB"\n')
        self.put("a", "v" * 600_000)
        wait_for(lambda: int(self.call("maintenance/status", {})["dbSizeInUse"]) > 600_000, self.logs)
        second = {"key": b64("b"), "value": b64("v" * 600_000)}
        for path, body in {"kv/put": second, "kv/txn": {"failure": [{"request_txn": {"success": [{"request_put": second}]}}]}}.items():
            self.assertEqual(self.refusal(path, body), (429, 8, "etcdserver: mvcc: database space exceeded"))
        wait_for(lambda: "(quota-backend-bytes); remove keys and compact" in self.log("n1"), self.logs)
        def alarms(action="GET"):
            return [alarm["alarm"] for alarm in self.call("maintenance/alarm", {"action": action}).get("alarms", [])]
        self.assertEqual((alarms(), alarms("DEACTIVATE"), alarms()), (["NOSPACE"], ["NOSPACE"], []))
        self.refusal("kv/put", second)
        self.assertIn("alarm:NOSPACE", self.call("maintenance/status", {})["errors"][0])
        removal = self.call("kv/txn", {"success": [{"request_delete_range": {"key": b64("a")}}]})
        self.call("kv/compaction", {"revision": removal["header"]["revision"]})
        wait_for(lambda: not alarms(), self.logs)
        wait_for(lambda: self.open("kv/put", second).status == 200, self.logs)

    def test_numbers_below_zero(self):
        self.serve()
        for result, holds in {"GREATER": True, "NOT_EQUAL": True, "LESS": False, "EQUAL": False}.items():
            reply = self.call("kv/txn", {"compare": [{"key": b64("none"), "target": "MOD", "result": result, "mod_revision": -1}]})
            self.assertEqual(reply.get("succeeded", False), holds, result)
        self.assertEqual(self.call("lease/grant", {"ID": -5, "TTL": -1})["TTL"], "2")
        self.assertEqual(self.call("kv/lease/timetolive", {"ID": -5})["grantedTTL"], "2")

    def test_wrong_requests_are_told_the_way_out(self):
        self.serve()
        self.assertIn("base64", self.refusal("kv/range", {"key": "not base 64!"})[2])
        self.assertIn("GRATER", self.refusal("kv/txn", {"compare": [{"key": "YQ==", "result": "GRATER"}]})[2])
        self.assertIn("no JSON object", self.refusal("kv/range", "key=a")[2])
        self.assertIn("ends before", self.refusal("kv/range", '{"key":"YQ=="')[2])
        self.assertEqual(self.refusal("kv/range", ""), (400, 3, "etcdserver: key is not provided"))
        self.assertEqual(self.refusal("kv/range", {"key": "Y" * (4 << 20)})[:2], (429, 8))
        self.assertEqual(self.refusal("kv/nothing", {})[0], 404)
        self.assertEqual(self.refusal("kv/put", {"key": "YQ=="}, Origin="http://page.example")[0], 403)
        self.assertIn("kvctl keys create", self.refusal("auth/user/add", {"name": "alice"})[2])
        self.assertNotIn("kvs", self.call("kv/range", {"key": "YQ==", "of_a_later_release": 1}))


class Watches(EtcdCase):
    def test_a_revision_is_told_whole_or_in_marked_fragments(self):
        self.serve()
        self.sh("for n in 1 2 3 4 5; do head -c 900000 /dev/zero | kvctl put w/$n; done")
        whole, parts = (self.watch(create(prefix("w/"), prev_kv=True, fragment=fragment)) for fragment in (False, True))
        self.assertTrue(next(whole)["created"] and next(parts)["created"])
        self.call("kv/deleterange", prefix("w/"))
        self.assertEqual(revisions_of(next(whole)), [7] * 5)
        self.assertEqual([(revisions_of(part), part.get("fragment")) for part in itertools.islice(parts, 5)],
                         [([7], True)] * 4 + [([7], None)])

    def test_from_the_compacted_revision_and_from_a_future_one(self):
        self.serve()
        revisions = [self.put("k", str(number)) for number in range(3)]
        self.call("kv/compaction", {"revision": revisions[1]})
        older, compacted, future = (self.watch(create({"key": b64("k")}, start_revision=revision))
                                    for revision in (revisions[0], revisions[1], revisions[2] + 2))
        self.assertTrue(all(next(watch)["created"] for watch in (older, compacted, future)))
        self.assertEqual(next(older)["compact_revision"], str(revisions[1]))
        self.assertEqual(revisions_of(next(compacted)), revisions[1:])
        self.put("k", "too early")
        wanted = self.put("k", "wanted")
        self.assertEqual(revisions_of(next(future)), [wanted])

    # etcd's issue 15220.
    def test_progress_neither_leads_nor_trails_the_events(self):
        self.serve()
        self.nodes["load"] = subprocess.Popen(["kvbench", "put", "--endpoints", self.env["KVCTL_ENDPOINTS"], "--prefix=app/", "--rate=2000", "--seconds=300"],
                                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=self.env)
        self.eventually("kvctl get app/ --prefix --limit 1 | grep -a app/")
        requests = [create(prefix("quiet/"))] * 50 + [create(prefix("app/"), start_revision=2)] + [{"progress_request": {}}] * 200
        told, notices = 1, 0
        for result in self.watch(*requests):
            for revision in revisions_of(result):
                self.assertEqual(revision, told + 1)
                told = revision
            if result.get("watch_id") == "-1":
                self.assertEqual(int(result["header"]["revision"]), told)
                notices += 1
            if notices == 200:
                break
        self.assertEqual(notices, 200)

    def test_a_quiet_watch_outlasts_a_compaction_and_its_notices(self):
        self.serve(section='watch-progress-notify-interval = "100ms"\n')
        watch = self.watch(create({"key": b64("quiet")}, progress_notify=True))
        next(watch)
        self.sh("kvctl put other 1; kvctl put other 2; kvctl compaction 3")
        self.assertNotIn("canceled", next(result for result in watch if "canceled" in result or result["header"]["revision"] == "3"))
        revision = self.put("quiet", "v")
        self.assertEqual(revisions_of(next(result for result in watch if "events" in result)), [revision])

    def test_a_call_beyond_max_concurrent_streams_waits_for_a_place(self):
        self.serve(section="max-concurrent-streams = 1\n")
        watching, waiting = self.connect(), self.connect()
        watching.request("POST", "/v3/watch", json.dumps(create({"key": b64("k")})))
        watch = watching.getresponse()
        next(watch)
        waiting.request("POST", "/v3/kv/range", json.dumps({"key": b64("k")}))
        self.sh("kvctl put k later")
        watch.close()
        watching.close()
        self.assertEqual(text_of(json.load(waiting.getresponse())["kvs"][0]["value"]), "later")

    def test_a_stop_ends_streams_as_unavailable(self):
        self.serve()
        watch = self.watch(create({"key": b64("k")}))
        next(watch)
        self.nodes[self.api()].terminate()
        self.assertEqual(list(watch), [{"error": {"grpc_code": 14, "http_code": 503, "message": "etcdserver: server stopped"}}])
        self.assertEqual(self.nodes[self.api()].wait(PATIENCE), 0)

    test_so_does_a_stop_of_kvetcd = with_kvetcd(test_a_stop_ends_streams_as_unavailable)


class Locks(EtcdCase):
    def test_who_gives_up_waiting_leaves_the_queue(self):
        self.serve()
        self.call("lock/lock", {"name": b64("l")})
        def queue():
            return self.call("kv/range", prefix("l/"))["count"]
        waiter = self.connect()
        waiter.request("POST", "/v3/lock/lock", json.dumps({"name": b64("l")}))
        wait_for(lambda: queue() == "2", queue)
        waiter.close()
        wait_for(lambda: queue() == "1", queue)


class Cluster(EtcdCase):
    def health(self, node):
        connection = self.connect(node)
        connection.request("GET", "/health")
        return connection.getresponse().status

    def serve_three(self):
        self.serve(3)
        def urls():
            return [member.get("clientURLs") for member in self.call("cluster/member/list", {})["members"]]
        wait_for(lambda: urls() == [[f"http://127.0.0.1:{port}"] for port in self.ports.values()], urls)

    def check_loss_of_quorum(self):
        self.kill("n2")
        wait_for(lambda: self.health("n3") == 503, lambda: "no leader")
        self.assertEqual(self.refusal("kv/put", {"key": "YQ=="}, node="n3", hasleader="true"), (503, 14, "etcdserver: no leader"))

    def test_members_are_named_and_serve_while_they_have_a_quorum(self):
        self.serve_three()
        watch = self.watch(create({"key": b64("k")}), node="n3")
        next(watch)
        self.kill("n1")
        revision = self.put("k", "v", node="n2")
        self.assertEqual(revisions_of(next(watch)), [revision])
        self.assertEqual(self.health("n2"), 200)
        self.check_loss_of_quorum()

    @with_kvetcd
    def test_kvetcd_serves_without_its_node(self):
        self.serve_three()
        watch = self.watch(create({"key": b64("k")}))
        next(watch)
        self.kill("n1")
        revision = self.put("k", "v")
        self.assertEqual(revisions_of(next(watch)), [revision])
        self.assertEqual(self.health("n1"), 200)
        self.check_loss_of_quorum()

    def test_with_keys_it_starts_without_a_leader(self):
        self.serve(2, keys=True)
        self.sh("kvctl put k v; kvctl auth disable")
        self.call("kv/range", {"key": b64("k")})
        if not self.has_kvetcd:  # Until it has a leader, a restarted node serves only what its snapshot has.
            self.sh(f"kvctl --endpoints http://127.0.0.1:{self.ports['n1']} snapshot save backup")
        self.kill("n2")
        self.kill(self.api())
        known = self.log_length(self.api())
        if self.has_kvetcd:
            self.start_kvetcd("n1")
        else:
            self.start("n1", wait=False)
        self.wait_for_log(self.api(), SERVES_ETCD, known)
        self.assertEqual(self.call("kv/range", {"key": b64("k"), "serializable": True})["count"], "1")

    test_kvetcd_starts_without_a_leader_too = with_kvetcd(test_with_keys_it_starts_without_a_leader)

    # etcd's issues 3505 and 6420: one member that adds a second at a mistyped address has no quorum any more.
    def test_an_added_member_costs_no_quorum_and_keeps_its_id(self):
        self.serve()
        port = reserve_ports(4)
        mistyped, added = (self.call("cluster/member/add", {"peerURLs": [f"http://127.0.0.1:{port + distance}"]})["member"]
                           for distance in (2, 1))
        self.assertNotIn("name", added)
        self.put("k", "v")
        self.call("cluster/member/remove", {"ID": mistyped["ID"]})
        (self.dir / "n2").mkdir()
        (self.dir / "n2/kvd.toml").write_text(f'name = "n2"\njoin = "{self.env["KVCTL_ENDPOINTS"]}"\n'
                                              f'listen-client = "tcp://127.0.0.1:{port}"\nlisten-peer = "tcp://127.0.0.1:{port + 1}"\n')
        self.start("n2")
        def newcomers():
            return [member for member in self.call("cluster/member/list", {})["members"] if member.get("name") != "n1"]
        wait_for(lambda: newcomers() == [{"ID": added["ID"], "name": "n2", "peerURLs": added["peerURLs"]}], newcomers)

    def test_kvd_dev(self):
        self.needs_etcd()
        port = reserve_ports(4)
        self.nodes["dev"] = subprocess.Popen([KVD, "dev", "--etcd", "--keys", "--nodes=1", f"--base-port={port}", "--data-dir=dev"],
                                             stdout=subprocess.PIPE, bufsize=0, cwd=self.dir, env=self.env)
        self.addCleanup(self.nodes["dev"].stdout.close)
        lines = [read_line(self.nodes["dev"].stdout).decode() for _ in range(9)]
        exports = "".join(line.partition("Try:")[2] for line in lines)
        self.assertEqual(self.sh(exports + "echo word | kvctl user passwd root --interactive=false >/dev/null;"
                                 "etcdctl --dial-timeout 30s --user root:word put greeting hello"), "OK\n")


class Users(EtcdCase):
    def log_in(self, name):
        self.sh(f"echo word | kvctl user passwd {name} --interactive=false")
        return {"Authorization": self.call("auth/authenticate", {"name": name, "password": "word"})["token"]}

    def test_the_gateways_own_key_opens_nothing(self):
        self.serve(keys=True)
        for path, body in {"kv/put": {"key": "YQ=="}, "kv/range": {"key": "YQ=="}, "auth/user/list": {},
                           "auth/user/changepw": {"name": "kvetcd", "password": "mine"}, "auth/disable": {},
                           "cluster/member/add": {"peerURLs": ["http://127.0.0.1:1"]}}.items():
            self.assertEqual(self.refusal(path, body)[2], "etcdserver: user name is empty", path)
        self.assertEqual(json.load(self.open("maintenance/snapshot", {}))["error"]["message"], "etcdserver: user name is empty")
        self.sh("kvctl auth disable")
        self.put("k", "v")
        self.assertIn("root-key", self.refusal("auth/user/changepw", {"name": "kvetcd", "password": "mine"})[2])

    @with_kvetcd
    def test_kvetcd_refuses_a_key_with_all_rights(self):
        self.serve(keys=True)
        self.says("kvetcd --config n1/kvd.toml --gateway-key n1/kvd.key", 3, "kvctl user add kvetcd")

    def test_each_call_is_its_own_users(self):
        self.serve(keys=True)
        add_alice(self)
        alice, root = self.log_in("alice"), self.log_in("root")
        self.put("other", "v", **root)
        self.put("app/k", "v", **alice)
        self.assertEqual(self.refusal("kv/put", {"key": b64("other")}, **alice), (403, 7, "etcdserver: permission denied"))
        for token in ("wrong", "0" * 64, "0" * 2000):
            self.assertEqual(self.refusal("kv/put", {"key": b64("other")}, Authorization=token), (401, 16, "etcdserver: invalid auth token"))

    # etcd's issue 10131: a watch that has lost its user must not just fall silent.
    def test_a_watch_ends_with_its_permission_but_not_with_its_token(self):
        self.serve(keys=True)
        add_alice(self)
        watch = self.watch(create(prefix("app/")), **self.log_in("alice"))
        next(watch)
        revision = self.put("app/k", "v", **self.log_in("alice"))  # with a new password
        self.assertEqual(revisions_of(next(watch)), [revision])
        self.sh("kvctl user revoke-role alice app; kvctl put app/k secret")
        self.assertIn("permission denied", next(watch)["cancel_reason"])


class Files(EtcdCase):
    def certificate(self):
        """Makes another. Returns its hash."""
        self.sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=n1 -keyout tls.key -out tls.crt")
        return hashlib.sha256(ssl.PEM_cert_to_DER_cert((self.dir / "tls.crt").read_text())).digest()

    def served(self):
        return hashlib.sha256(ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(("127.0.0.1", self.ports["n1"])))).digest()

    def test_sighup_takes_a_good_certificate_only(self):
        first = self.certificate()
        self.serve(scheme="https", section='cert-file = "tls.crt"\nkey-file = "tls.key"\n')
        (self.dir / "tls.key").write_text("half a file")
        self.nodes[self.api()].send_signal(signal.SIGHUP)
        wait_for(lambda: "keeps its certificates: key-file tls.key" in self.log(self.api()), self.logs)
        self.assertEqual(self.served(), first)
        second = self.certificate()
        self.nodes[self.api()].send_signal(signal.SIGHUP)
        wait_for(lambda: self.served() == second, self.logs)
        self.assertRaises((OSError, http.client.HTTPException), self.put, "k", "without TLS")
        wait_for(lambda: "handshake failed: http request" in self.log(self.api()), self.logs)

    test_kvetcd_obeys_sighup_too = with_kvetcd(test_sighup_takes_a_good_certificate_only)

    def test_a_certificate_names_root_only_with_a_root_key_and_while_it_is_root(self):
        self.needs_etcd()
        self.sh("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=carol "
                "-addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt")
        self.serve(keys=True, scheme="https",
                   section='cert-file = "tls.crt"\nkey-file = "tls.key"\ntrusted-ca-file = "tls.crt"\nclient-cert-auth = true\n')
        self.env |= {"ETCDCTL_CACERT": "tls.crt", "ETCDCTL_CERT": "tls.crt", "ETCDCTL_KEY": "tls.key",
                     "ETCDCTL_DIAL_TIMEOUT": "30s", "ETCDCTL_COMMAND_TIMEOUT": "30s"}
        self.sh("kvctl user add carol; kvctl user grant-role carol root")
        self.says("etcdctl put k v", 1, "permission denied")
        self.restart_api("--root-key=.config/kvbus/kvctl.key")
        self.sh("etcdctl put k v")
        watch = self.nodes["watch"] = subprocess.Popen(["etcdctl", "watch", "k", "--rev=1"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                                       bufsize=0, cwd=self.dir, env=self.env)
        self.addCleanup(watch.stdout.close)
        self.assertEqual(read_line(watch.stdout), b"PUT\n")
        self.sh("kvctl user revoke-role carol root")
        self.assertNotEqual(watch.wait(PATIENCE), 0)
        self.says("etcdctl put k v", 1, "permission denied")

    # Only a separate kvetcd caches the users of certificates.
    test_kvetcd_notices_a_revocation_of_root_elsewhere = with_kvetcd(test_a_certificate_names_root_only_with_a_root_key_and_while_it_is_root)

    def test_wrong_settings(self):
        self.configure(section='cert-fil = "x"\n')
        self.says("kvetcd --config n1/kvd.toml", 3, "[etcd] has no key 'cert-fil'; did you mean 'cert-file'?")
        self.says("kvetcd --listen-client-url x", 128, "did you mean 'listen-client-urls'?")
        self.says("kvetcd --listen-client-urls 127.0.0.1:2379", 3, "is no URL such as http://")
        self.says("kvetcd --listen-client-urls https://127.0.0.1:2379", 3, "https needs a cert-file")
        self.says("kvetcd --max-concurrent-streams 0", 3, "max-concurrent-streams: is a number from 1")
        self.says("kvetcd --quota-backend-bytes 8GB", 3, "quota-backend-bytes: '8GB' is not a size such as")
        self.says("kvetcd --trusted-ca-file ca.crt", 3, "no URL of listen-client-urls begins with https://")
        self.says("kvetcd --listen-client-urls https://127.0.0.1:2379 --cert-file a --key-file b", 3, "cert-file a: No such file")
        self.says("echo 'io-threads = 2' >>n1/kvd.toml; kvd --config n1/kvd.toml --check-config", 128, "move it above")
        self.says("kvd --advertise-etcd http://0.0.0.0:2379 --check-config", 3, "advertise-client-urls")
