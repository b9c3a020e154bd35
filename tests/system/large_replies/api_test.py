"""Replies that exceed one answer of a node are complete, and cost kvetcd bounded memory.
KVBUS_TEST_MEGABYTES is the size of the range in the class Memory, which prints what it measures."""
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor

from etcd_api.fixture import EtcdCase, Http2, figure_of, grpc_message, prefix, revision_of
from etcd_api.grpc_client import PATHS, TYPES, as_dict
from harness.cluster import IS_SANITIZED, PATIENCE, wait_for
from harness.writer import Writer

MEGABYTES = int(os.environ.get("KVBUS_TEST_MEGABYTES", 100))
VALUE_BYTES, MIB = 100_000, 1 << 20
LARGE, SMALL = dict(key=b"large/", range_end=b"large0"), dict(key=b"s/", range_end=b"s0")


class LargeCase(EtcdCase):
    has_kvetcd = True  # The bounds on memory are those of a process without data.

    def serve_megabytes(self, megabytes, **options):
        self.serve(**options)
        self.etcd, self.count = self.client(), megabytes * 10**6 // VALUE_BYTES
        self.sh(f"kvbench load --prefix large/ --keys {self.count} --value-size {VALUE_BYTES} --clients 8")
        self.idle = self.mib("VmRSS")

    def ask(self, method, **fields):
        """Returns messages, since dictionaries of this size are slow."""
        request, reply = TYPES[method]
        kind = self.etcd.channel.unary_stream if method == "RangeStream" else self.etcd.channel.unary_unary
        return kind(PATHS[method][0], request.SerializeToString, reply.FromString)(request(**fields), timeout=5 * PATIENCE)

    def mib(self, figure):
        return figure_of(self.nodes["n1.etcd"], figure) >> 10

    def assert_all(self, records):
        self.assertEqual([record.key for record in records], [record.key for record in self.ask("Range", **LARGE, keys_only=True).kvs])
        self.assertEqual({len(record.value) for record in records}, {VALUE_BYTES})

    def assert_peak_below(self, mib):
        print(f"\n{self.count * VALUE_BYTES // 10**6} MB: kvetcd peaks at {self.mib('VmHWM')} MiB, from {self.idle} MiB", flush=True)
        if not IS_SANITIZED:
            self.assertLess(self.mib("VmHWM"), mib)
            wait_for(lambda: self.mib("VmRSS") < self.idle + 40, lambda: f"{self.mib('VmRSS')} MiB stay")
            print(f"{self.mib('VmRSS')} MiB afterwards", flush=True)


class Memory(LargeCase):
    def test_a_range_costs_only_a_few_pages(self):
        self.serve_megabytes(MEGABYTES)
        reply = self.ask("Range", **LARGE)
        self.assertEqual((reply.count, reply.more), (self.count, False))
        self.assert_all(reply.kvs)
        self.assert_peak_below(self.idle + 24)

    def test_a_stream_waits_for_its_reader_and_keeps_its_revision(self):
        self.serve_megabytes(MEGABYTES)
        before = self.ask("Range", **LARGE, keys_only=True)
        Http2(self.raw()).open(PATHS["RangeStream"][0], grpc_message(TYPES["Range"][0](**LARGE).SerializeToString()), Http2.END_STREAM)
        keys, ends = [], []
        for message in self.ask("RangeStream", **LARGE):
            if not keys:
                self.etcd.DeleteRange(key=before.kvs[-1].key)
                time.sleep(1)  # this reader is slow, and the other reads nothing
            part = message.range_response
            keys += [record.key for record in part.kvs if len(record.value) == VALUE_BYTES]
            ends.append((part.header.revision, part.count, part.more))
        self.assertEqual(keys, [record.key for record in before.kvs])
        self.assertEqual((set(ends[:-1]), ends[-1]), ({(0, 0, False)}, (before.header.revision, self.count, False)))
        self.assert_peak_below(64)


class Budget(LargeCase):
    def test_concurrent_ranges_need_no_budget(self):
        self.serve_megabytes(50, section='max-reply-memory = "16MiB"\n')
        with ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(lambda _: len(self.ask("Range", **LARGE).kvs), range(6))), [self.count] * 6)
        self.assert_peak_below(self.idle + 64)

    def test_sorting_beyond_it_is_refused_and_an_applied_write_says_so(self):
        self.serve_megabytes(20, section='max-reply-memory = "16MiB"\n')
        by_value, refusal = dict(LARGE, sort_target="VALUE"), "^RESOURCE_EXHAUSTED: .*max-reply-memory"
        self.assertRegex(self.etcd.attempt("Range", **by_value), refusal)
        self.assertRegex(self.etcd.attempt("Txn", success=[dict(request_range=by_value)]), refusal)
        self.assertEqual(len(self.ask("Range", **LARGE, sort_target="MOD").kvs), self.count)
        failure = self.etcd.attempt("Txn", success=[dict(request_put=dict(key=b"k")), dict(request_range=by_value)])
        self.assertRegex(failure, f"^UNKNOWN: .* applied at revision {self.ask('Range', key=b'k').kvs[0].mod_revision},")
        self.says("kvetcd --check-config --max-reply-memory 1MiB", 3, "max-reply-memory: is at least 16MiB")

    def test_an_unread_reply_delays_no_other(self):
        self.serve_megabytes(12, section='max-reply-memory = "16MiB"\n')
        stalled = Http2(self.raw())
        stalled.open(PATHS["Range"][0], grpc_message(TYPES["Range"][0](**LARGE).SerializeToString()), Http2.END_STREAM)
        next(frame for frame in stalled.frames() if frame[0] == Http2.DATA)
        self.assert_all(self.ask("Range", **LARGE).kvs)


class Ranges(LargeCase):
    def test_limits_orders_and_filters(self):
        self.serve_megabytes(20)
        for options in (dict(limit=199), dict(limit=200), dict(serializable=True), dict(revision=190), dict(min_mod_revision=9, limit=180),
                        dict(sort_order="DESCEND", limit=190), dict(sort_target="MOD", limit=190)):
            with self.subTest(options):
                reply = self.ask("Range", **LARGE, **options)
                for record in reply.kvs:
                    record.ClearField("value")
                self.assertEqual(reply, self.ask("Range", **LARGE, **options, keys_only=True))
        for limit in (20, 199):
            self.assertTrue(self.call("kv/range", dict(prefix("large/"), limit=limit)) == self.etcd.Range(**LARGE, limit=limit))

    def test_the_messages_of_a_stream_merge_into_the_reply_of_range(self):
        self.serve_megabytes(20)
        self.sh("kvbench load --prefix large/! --keys 150 --value-size 1 --clients 8")  # so that a later page is too large
        for request in (LARGE, SMALL, dict(key=b"k"), dict(LARGE, limit=170), dict(LARGE, limit=350), dict(LARGE, count_only=True),
                        dict(LARGE, keys_only=True, sort_order="ASCEND"), dict(LARGE, revision=30, serializable=True)):
            merged = TYPES["Range"][1]()
            for message in self.ask("RangeStream", **request):
                self.assertLess(message.ByteSize(), MIB)
                merged.MergeFrom(message.range_response)
            self.assertTrue(merged == self.ask("Range", **request), request)
        for options, failure in ((dict(sort_order="DESCEND"), "UNIMPLEMENTED"), (dict(max_mod_revision=5), "UNIMPLEMENTED"),
                                 (dict(revision=9999), "future revision"), (dict(key=b""), "key is not provided")):
            self.assertIn(failure, self.etcd.attempt("RangeStream", **LARGE | options))

    def test_a_stream_outlasts_a_compaction(self):
        self.serve_megabytes(60)
        stream = self.ask("RangeStream", **LARGE)
        first = next(stream)
        self.etcd.Compact(revision=revision_of(self.etcd.DeleteRange(**LARGE)))
        self.assertEqual(sum(len(each.range_response.kvs) for each in [first, *stream]), self.count)


def random_operations(dice, unwritten, depth=2):
    """On the keys s/0 to s/9. Each write takes its keys from `unwritten`."""
    def operation():
        kind = dice.choice(["range"] * 3 + ["put", "put", "delete"] * bool(unwritten) + ["txn"] * bool(depth))
        if kind == "txn":
            return dict(request_txn=dict(compare=[dict(key=b"none", version=1)], failure=random_operations(dice, unwritten, depth - 1)))
        if kind == "range":
            return dict(request_range=dict(
                key=b"s/%d" % dice.randrange(5), range_end=dice.choice([b"", b"\0", b"s0", b"s/7"]), limit=dice.randrange(5),
                sort_order=dice.randrange(3), sort_target=dice.choice([0, dice.randrange(5)]),
                keys_only=dice.random() < 0.2, count_only=dice.random() < 0.1))
        first = unwritten.pop()
        write = dict(key=b"s/%d" % first, prev_kv=dice.random() < 0.7)
        if kind == "put":
            return dict(request_put=dict(write, value=dice.randbytes(1)))
        return dict(request_delete_range=dict(write, range_end=b"s/%dz" % (first + 1)))
    return [operation() for _ in range(dice.randrange(8))]


def since(base, item, name=""):
    """With revisions counted from `base`."""
    if isinstance(item, dict):
        return {field: since(base, value, field) for field, value in item.items()}
    if isinstance(item, list):
        return [since(base, each) for each in item]
    return int(item) - base if name.endswith("revision") else item


class Writes(LargeCase):
    def test_a_large_transaction_answers_as_a_small_one(self):
        self.serve_megabytes(12)
        def reset():
            self.etcd.DeleteRange(**SMALL)
            return [revision_of(self.etcd.Put(key=b"s/%d" % key, value=b"%d" % (key % 3))) for key in (5, 1, 8, 2, 3, 5, 0, 7, 9)][-1]
        for seed in range(25):
            with self.subTest(seed=seed):
                dice = random.Random(seed)
                operations = random_operations(dice, dice.sample(range(0, 10, 2), 5))
                expected = since(reset(), self.etcd.Txn(success=operations))
                base, request = reset(), dict(success=operations + [dict(request_range=LARGE)])
                reply = self.etcd.Txn(**request) if seed % 5 else self.call("kv/txn", as_dict(TYPES["Txn"][0](**request)))
                self.assertEqual(len(reply["responses"].pop()["response_range"]["kvs"]), self.count)
                self.assertEqual(since(base, reply), {"responses": []} | expected)

    def test_a_delete_returns_more_than_the_history_holds(self):
        self.serve_megabytes(20, settings='history-bytes = "1MiB"\n')
        before = self.ask("Range", **LARGE)
        reply = self.ask("DeleteRange", **LARGE, prev_kv=True)
        self.assertEqual((reply.deleted, reply.header.revision), (self.count, before.header.revision + 1))
        self.assertTrue(list(reply.prev_kvs) == list(before.kvs))
        self.assertEqual(self.ask("Range", **LARGE).count, 0)

    def test_a_delete_beside_a_writer_returns_what_it_deleted(self):
        self.serve_megabytes(20)
        writer = Writer(self, lambda _: self.etcd.Put(key=b"large/changing"))
        reply = self.ask("DeleteRange", **LARGE, prev_kv=True)
        writer.finish()
        self.assertTrue(list(reply.prev_kvs) == list(self.ask("Range", **LARGE, revision=reply.header.revision - 1).kvs))


class Stop(EtcdCase):
    has_kvetcd = True

    def test_watches_get_their_progress(self):
        self.serve()
        asking, plain = (self.begin_watch(self.client(), key=b"quiet", progress_notify=asks) for asks in (True, False))
        revision = self.put("other", "v")
        self.stop("n1.etcd")
        self.assertEqual(revision_of(asking.next()), revision)
        self.assertEqual([asking.next(), plain.next()], ["UNAVAILABLE: etcdserver: server stopped"] * 2)


class HugeReplies(LargeCase):
    def test_a_page_of_kubernetes_above_512_mib(self):
        self.serve_megabytes(550)
        self.assert_all(self.ask("Range", **LARGE, limit=10_000).kvs)
        self.assert_peak_below(self.idle + 24)

    def test_a_reply_beyond_the_limit_of_grpc(self):
        self.serve_megabytes(20)
        start = time.monotonic()
        self.assertRegex(self.etcd.attempt("Txn", success=[dict(request_range=LARGE)] * 110), "^RESOURCE_EXHAUSTED: .* 2047 MiB")
        print(f"\nrefused after {time.monotonic() - start:.1f} s")
        self.assert_peak_below(self.idle + 24)
