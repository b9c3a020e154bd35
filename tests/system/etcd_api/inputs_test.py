"""No flag, header or field is accepted and ignored."""
import contextlib
import json
import socket
import struct
from pathlib import Path

import msgpack

from etcd_api.fixture import EtcdCase, Http2, b64, revision_of
from harness.cluster import PATIENCE, wait_for


class Inputs(EtcdCase):
    def setUp(self):
        super().setUp()
        self.serve()

    def test_a_second_campaign_takes_the_new_value(self):
        client = self.client()
        client.LeaseGrant(ID=7, TTL=600)
        first, second = (client.Campaign(name=b"e", lease=7, value=value)["leader"] for value in (b"1", b"2"))
        self.assertEqual(first, second)
        self.assertEqual(client.Leader(name=b"e")["kv"]["value"], b64("2"))

    def test_revisions_within_a_transaction_and_negative_numbers(self):
        client, read = self.client(), dict(request_range=dict(key=b"k"))
        client.LeaseGrant(ID=-5, TTL=600)
        replies = client.Txn(success=[read, dict(request_put=dict(key=b"k", lease=-5)), read])["responses"]
        self.assertEqual([revision_of(*reply.values()) for reply in replies], [1, 2, 2])
        self.assertIn("succeeded", client.Txn(compare=[dict(key=b"k", target="LEASE", result="LESS", lease=1)]))
        self.assertNotIn("kvs", client.Range(key=b"k", max_mod_revision=-1))

    def test_a_deadline_ends_a_call_and_gives_up_its_place(self):
        self.client().Lock(name=b"lock")
        self.assertEqual(self.refusal("lock/lock", {"name": b64("lock")}, **{"Grpc-Timeout": "300m"})[:2], (504, 4))
        self.eventually("kvctl get lock/ --prefix -w json | jq -e '.count == 1'")
        self.assertEqual(self.refusal("kv/range", {"key": b64("k")}, **{"Grpc-Timeout": "soon"})[:2], (400, 3))

    def test_a_client_may_cancel_all_of_its_streams(self):
        connection = Http2(self.raw())
        for _ in range(1200):
            connection.open("/etcdserverpb.Watch/Watch")
        for stream in range(1, connection.stream + 1, 2):
            connection.send(Http2.RST_STREAM, 0, stream, struct.pack(">I", 8))
        connection.ping()
        connection.ping()

    def test_the_advertised_urls_of_a_flag(self):
        self.restart_api("--advertise-client-urls=http://balancer:2379")
        self.assertEqual(self.client().MemberList()["members"][0]["clientURLs"], ["http://balancer:2379"])

    def test_kvctl(self):
        self.says("kvctl snapshot save -", 3, "cannot go to standard output")
        self.assertFalse((self.dir / "-").exists())
        self.says("kvctl elect -l e --timeout 200ms", 1, "no leader was seen")
        self.sh("kvctl import", json.dumps([{"key": "service/web/port", "flags": 0, "value": b64("8080")}]).encode())
        self.assertEqual(self.sh("kvctl get service/web/port --print-value-only"), "8080\n")
        self.says("""echo '{"key_text":"k","value_text":"v","ttl":5}' | kvctl import""", 3, "would never expire")
        self.says("""echo '{"key_text":"k","value_text":"v","owner":"x"}' | kvctl import""", 0, '"owner" is not imported')
        self.sh(r"kvctl put k $'\e[2J'")
        self.assertIn("\x1b", self.sh("kvctl get k"))
        self.assertIn(r"\x1b[2J", self.sh("script -qec 'kvctl get k' /dev/null"))

    def test_the_python_example_runs_after_the_quick_start(self):
        example = Path(__file__).parents[1] / "raw_req.py"
        self.assertIn("greeting = hello", self.sh(f"kvctl put greeting hi; /usr/bin/python3 {example} $KVCTL_ENDPOINTS"))

    def dealer(self, properties):
        """Returns a socket after its ZMTP handshake, and a file to read from."""
        connection = self.enterContext(socket.create_connection(("127.0.0.1", int(self.env["KVCTL_ENDPOINTS"].rpartition(":")[2])), PATIENCE))
        ready = b"\x05READY" + b"".join(bytes([len(name)]) + name + struct.pack(">I", len(value)) + value
                                       for name, value in ({b"Socket-Type": b"DEALER"} | properties).items())
        replies = self.enterContext(connection.makefile("rb"))
        connection.sendall((b"\xff" + bytes(8) + b"\x7f\x03\x00NULL").ljust(64, b"\0"))
        replies.read(replies.read(66)[-1])
        connection.sendall(struct.pack(">BQ", 6, len(ready)) + ready)
        return connection, replies

    def test_a_user_id_in_the_handshake_means_nothing(self):
        connection, replies = self.dealer({b"User-Id": b"\xff" * 300})
        request = msgpack.packb([1, 3, 7, 30_000, b"k"])
        connection.sendall(bytes([0, len(request)]) + request)
        self.assertEqual(msgpack.unpackb(replies.read(replies.read(2)[1]))[:4], [1, 3, 7, 0])

    def test_a_message_of_too_many_parts_ends_its_connection(self):
        connection, replies = self.dealer({})
        with contextlib.suppress(ConnectionError):
            connection.sendall(b"\x01\x01x" * 20_000)
            self.assertEqual(replies.read(1), b"")
        self.put("k", "v")


class SeparateGateway(EtcdCase):
    has_kvetcd = True

    def test_it_logs_in_the_format_and_at_the_level_that_it_is_given(self):
        self.serve()
        self.stop("n1.etcd")

        def lines_of_a_run(*flags):
            before = self.log_length("n1.etcd")
            self.spawn("n1.etcd", [self.kvd.with_name("kvetcd"), "--config", "n1/kvd.toml", *flags], is_member=True)
            wait_for(lambda: isinstance(self.client().attempt("Status", 1), dict), self.logs)
            self.stop("n1.etcd")  # A thread of its own writes the log, so only the exit completes it.
            return self.log("n1.etcd")[before:].splitlines()
        self.assertEqual(lines_of_a_run("--log-level=error"), [])
        self.assertIn("info", [json.loads(line)["level"] for line in lines_of_a_run("--log-format=json")])
