"""Replies and watch events that are larger than any buffer of a member, beside its history and compactions."""
import http.client
import json
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc

from etcd_api.fixture import Http2, b64, grpc_message, prefix, text_of
from etcd_api.grpc_client import PATHS, TYPES
from harness.cluster import IS_SANITIZED, PATIENCE, wait_for
from harness.conditions import ADDRESS
from large_replies.fixture import PODS, BudgetCase
from memory.etcd_load import MB, start, under

COPIES = "kvbus_watch_cache_bytes"


class Budget(BudgetCase):
    def test_a_list_beside_a_history_at_its_quota(self):
        self.run_within(256)
        self.fill(PODS, 10_000, 20)
        self.fill_history()
        self.load.check(self.load.keys(PODS), start(self.etcd, "Range", **under(PODS), limit=10_000).result().kvs)
        self.assert_within_budget()

    def test_lists_wait_while_their_client_has_much_to_read(self):
        self.run_within(256)
        self.fill(PODS, 4000, 1)
        relay, client = self.slow_client()
        ranges = [start(client, "Range", **under(PODS), limit=200) for _ in range(150)]
        transactions = [start(client, "Txn", success=[dict(request_range=dict(under(PODS), limit=200))]) for _ in range(50)]
        relay.await_pause()
        self.await_metric("m1", "etcd_mvcc_range_total", lambda count: count >= 64)
        relay.resume()
        self.assertEqual({len(call.result().kvs) for call in ranges}, {200})
        self.assertEqual({len(call.result().responses[0].response_range.kvs) for call in transactions}, {200})
        self.assertEqual(self.metric("m1", r"kvbus_refusals_total\{.*\}"), 0, "the lists wait, and none is refused")
        self.assert_within_budget()

    def test_a_delete_under_watches_can_be_reverted(self):
        self.run_within(256)
        self.fill(PODS, 20_000, 60)
        self.delete_under_watches_and_revert(PODS)

    def test_a_reply_that_loses_its_records_ends_with_an_error(self):
        """New keys take the memory of the copies, which yield."""
        self.run_within(256)
        self.fill(PODS, 20_000, 40)
        relay, client = self.slow_client()
        by_grpc = start(client, "Range", **under(PODS))
        relay.await_pause()
        by_json = self.open("kv/range", prefix(PODS.decode()), node="m1")
        self.etcd.DeleteRange(**under(PODS))
        self.compact()
        self.await_metric("m1", COPIES, lambda size: size > 25 * MB)
        self.fill(b"new/", 100_000, 155)
        relay.resume()
        self.assertNotEqual(by_grpc.code(), grpc.StatusCode.OK)
        self.assertRaises(http.client.IncompleteRead, by_json.read)
        self.assertRegex(self.log("m1"), r"a reply breaks off: KV/Range of .* by client .* has been compacted")
        self.assert_within_budget()


class SlowReaders(BudgetCase):
    def setUp(self):
        super().setUp()
        self.run_within(2048 if IS_SANITIZED else 256)
        self.fill(PODS, 20_000, 40)
        self.before = self.read()

    def test_a_compaction_breaks_no_reply(self):
        """The records are deleted and compacted while three clients have read only their first bytes."""
        (first, second, third), clients = zip(*(self.slow_client() for _ in range(3)))
        plain = start(clients[0], "Range", **under(PODS))
        ordered = start(clients[1], "Range", **under(PODS), sort_order="DESCEND")
        first.await_pause()
        second.await_pause()
        delete = start(clients[2], "DeleteRange", **under(PODS), prev_kv=True)
        third.await_pause()
        self.compact()
        for relay in first, second, third:
            relay.resume()
        self.assertTrue(plain.result() == self.before)
        self.assertTrue(list(ordered.result().kvs) == list(self.before.kvs)[::-1])
        self.assertTrue(list(delete.result().prev_kvs) == list(self.before.kvs))
        self.assert_within_budget()

    def unread_lists(self, count, has_window):
        """Returns a client that has asked for so many lists, and reads none."""
        client = Http2(self.enterContext(socket.create_connection((ADDRESS, self.ports["m1"]), PATIENCE)))
        initial_window_size = 4
        client.send(client.SETTINGS, 0, 0, struct.pack(">HI", initial_window_size, 1 << 30 if has_window else 100))
        client.send(client.WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
        for _ in range(count):
            self.send_call(client, "Range", **under(PODS))
        return client

    @staticmethod
    def send_call(client, method, **fields):
        client.open(PATHS[method][0], grpc_message(TYPES[method][0](**fields).SerializeToString()), client.END_STREAM)

    def test_a_small_read_does_not_wait_for_the_lists_of_its_connection(self):
        client = self.unread_lists(20, has_window=False)
        self.send_call(client, "Range", key=b"small")
        client.connection.settimeout(PATIENCE / 2)  # A stuck list is given up only later.
        next(frame for frame in client.frames() if frame[0] == client.DATA and frame[2] == client.stream)

    def test_a_client_that_cannot_read_yet_may_still_write(self):
        """Go's client does not read while its own writes are blocked."""
        client = self.unread_lists(1, has_window=True)
        wait_for(lambda: len(client.connection.recv(30_000, socket.MSG_PEEK)) == 30_000, lambda: "the start of the list")
        self.eventually(f"ss -tnHio 'sport = :{self.ports['m1']}' | grep timer:.persist")  # The list has filled the socket.
        self.send_call(client, "Put", key=b"written")
        self.eventually("kvctl get written | grep written")

    def test_a_compaction_breaks_no_revision_of_a_watch(self):
        relay, client = self.slow_client()
        replies = self.open_watches(client, dict(under(PODS), prev_kv=True, watch_id=1), dict(key=b"other", watch_id=2),
                                    dict(under(PODS), prev_kv=True, fragment=True, watch_id=3))
        self.etcd.DeleteRange(**under(PODS))
        with ThreadPoolExecutor() as pool:
            reading = pool.submit(self.events_until_other, replies)
            relay.await_pause()
            self.etcd.Put(key=b"other")
            self.compact()
            time.sleep(7)  # The member keeps a revision for 5 s after each request for it.
            relay.resume()
            self.assertTrue(reading.result() == {1: list(self.before.kvs), 3: list(self.before.kvs)})
        self.assert_within_budget()

    def test_a_large_revision_is_kept_apart_from_the_next_one(self):
        relay, client = self.slow_client()
        replies = self.open_watches(client, dict(under(PODS), prev_kv=True))
        self.etcd.DeleteRange(**under(PODS))
        with ThreadPoolExecutor() as pool:
            reading = pool.submit(next, replies)
            relay.await_pause()
            self.etcd.Put(key=PODS + b"next")
            relay.resume()
            self.assertTrue([event.prev_kv for event in reading.result().events] == list(self.before.kvs))
        self.assertEqual([event.kv.key for event in next(replies).events], [PODS + b"next"])

    def events_until_other(self, replies):
        previous, ended = {1: [], 3: []}, []
        while len(ended) < 3:
            reply = next(replies)
            self.assertTrue(reply.events and (reply.watch_id != 3 or reply.ByteSize() < 2 * MB), reply.watch_id)
            previous.get(reply.watch_id, []).extend(event.prev_kv for event in reply.events)
            ended += [] if reply.fragment else [reply.watch_id]
        self.assertEqual(sorted(ended), [1, 2, 3])
        return previous

    def test_a_revision_is_one_chunk_of_json(self):
        """Some clients take each chunk for one message."""
        response = self.open("watch", dict(create_request=dict(prefix(PODS.decode()), prev_kv=True)), node="m1")

        def next_chunk():
            return json.loads(response.fp.read(int(response.fp.readline(), 16) + 2))["result"]
        self.assertTrue(next_chunk()["created"])
        self.etcd.DeleteRange(**under(PODS))
        self.assertTrue([event["prev_kv"]["value"] for event in next_chunk()["events"]] == [b64(each.value) for each in self.before.kvs])
        self.etcd.Put(key=PODS + b"next")
        self.assertEqual(len(next_chunk()["events"]), 1)


class Authentication(BudgetCase):
    def test_a_watch_that_must_log_in_again_ends_as_unavailable(self):
        """etcd's clients then log in and resume. A lease outlives each change."""
        def next_value(stream):
            return text_of(stream.next()["events"][0]["kv"]["value"])

        def watch_as(client, **fields):
            stream = client.watch(key=b"app/k", **fields)
            self.assertNotIn("canceled", stream.next())
            return stream

        self.run_within(256)
        self.etcd.UserAdd(name="root", password="pw")
        self.etcd.UserGrantRole(user="root", role="root")
        self.etcd.Put(key=b"leased", lease=int(self.etcd.LeaseGrant(TTL=600)["ID"]))
        anonymous = watch_as(self.etcd)
        self.etcd.AuthEnable()
        self.assertRegex(anonymous.next(), "^UNAVAILABLE")
        self.assertIn("user name is empty", self.etcd.watch(key=b"app/k").next()["cancel_reason"])

        root = self.etcd.log_in("root")
        revision = int(root.Put(key=b"app/k", value=b"enabled")["header"]["revision"])
        stream = watch_as(root.add_user("app", b"app"), start_revision=revision)
        self.assertEqual(next_value(stream), "enabled")
        root.AuthDisable()
        self.etcd.Put(key=b"app/k", value=b"disabled")
        self.assertEqual(next_value(stream), "disabled")
        self.assertEqual(self.etcd.Range(key=b"leased")["count"], "1")

        self.etcd.AuthEnable()  # It ends all earlier tokens.
        self.etcd.log_in("root").Put(key=b"app/k", value=b"again")
        reply = stream.next()
        self.assertTrue("events" in reply or str(reply).startswith("UNAVAILABLE"), reply)


class Long(BudgetCase):
    def test_a_stuck_reader_loses_its_hold(self):
        self.run_within(256)
        self.fill(PODS, 20_000, 40)
        stuck = self.open("kv/range", prefix(PODS.decode()), node="m1")
        self.etcd.DeleteRange(**under(PODS))
        self.compact()
        self.await_metric("m1", COPIES, lambda size: size > 25 * MB)
        time.sleep(45)  # A reader counts as stuck after a minute.
        self.assertGreater(self.metric("m1", COPIES), 25 * MB)
        wait_for(lambda: self.metric("m1", COPIES) < MB, lambda: "the hold to end")
        self.assertRaises(http.client.IncompleteRead, stuck.read)

    def test_a_list_of_1500_mb(self):
        self.run_within(4096)
        self.fill(PODS, 10_000, 1500)
        self.sh("kvctl defrag")
        Path(f"/proc/{self.nodes['m1'].pid}/clear_refs").write_text("5")  # It resets the peak.
        before = self.mib("VmRSS")
        size = self.etcd.channel.unary_unary(PATHS["Range"][0], TYPES["Range"][0].SerializeToString, len)(
            TYPES["Range"][0](**under(PODS)), timeout=10 * PATIENCE)
        print(f"a list of {size // MB} MB adds {self.mib('VmHWM') - before} MiB to {before} MiB", flush=True)
        self.assertGreater(size, 1500 * MB)
        self.assertLess(self.mib("VmHWM") - before, 100)

    def test_a_delete_of_a_third_of_a_full_state(self):
        self.run_within(512)
        self.fill(PODS + b"a/", 10_000, 125)
        self.fill(PODS + b"b/", 10_000, 25)
        self.fill_history()
        self.assertLess(self.metric("m1", "kvbus_state_memory_bytes"), 3 * 125 * MB)
        self.delete_under_watches_and_revert(PODS + b"a/")
