"""A watch loses no event silently, and reads at one endpoint never go backwards."""
from etcd_api.fixture import EtcdCase, events_of, revision_of, with_kvetcd
from harness.cluster import wait_for

ALL = dict(key=b"\0", range_end=b"\0")


class Watches(EtcdCase):
    def test_a_watch_from_the_compacted_revision_gets_all_of_it_or_is_cancelled(self):
        self.serve()
        client = self.client()
        client.Put(key=b"b")
        client.Txn(success=[dict(request_put=dict(key=b"c")), dict(request_delete_range=dict(key=b"b")), dict(request_put=dict(key=b"a"))])
        client.Compact(revision=3)
        client.Put(key=b"d")
        self.assertEqual(events_of(self.begin_watch(client, **ALL, start_revision=3).next()), ["PUT c", "DELETE b", "PUT a", "PUT d"])
        self.assertEqual(self.begin_watch(client, **ALL, start_revision=2).next()["compact_revision"], "3")
        self.sh("kvctl snapshot save backup.kvb")
        self.restart("n1")  # from the snapshot, which lacks compacted events
        self.assertEqual(self.begin_watch(self.client(), **ALL, start_revision=3).next()["compact_revision"], "4")

    def check_large_delete(self, then, **options):
        self.serve(**options)
        self.sh("""seq -f '{"key_text":"%0100g","value_text":"v"}' 32000 | kvctl import""")
        client = self.client()
        self.background("native", f"kvctl watch --prefix '' --rev {revision_of(client.Put(key=b'mark'))}")
        self.wait_for_log("native", "mark")
        watch = self.begin_watch(client, **ALL)
        client.DeleteRange(**ALL)
        then(client, revision_of(client.Put(key=b"last")))
        self.assertEqual(sum(event.startswith("DELETE") for event in events_of(watch.next())), 32001)
        self.wait_for_log("native", "last")
        self.assertEqual(self.log("native").count("DELETE"), 32001)

    def test_a_compaction_does_not_cancel_a_watch_that_keeps_up(self):
        self.check_large_delete(lambda client, revision: client.Compact(revision=revision))

    def test_nor_does_a_delete_that_is_larger_than_the_history(self):
        self.check_large_delete(lambda *_: None, settings='history-bytes = "1MiB"\n')

    def test_no_progress_is_reported_before_a_watch_starts(self):
        self.serve()
        client = self.client()
        watch = self.begin_watch(client, **ALL, start_revision=4)
        self.assertIsNone(watch.send(progress_request={}).next(0.5))
        for key in (b"2", b"3", b"4"):
            client.Put(key=key)
        self.assertEqual(events_of(next(reply for reply in iter(watch.next, None) if "events" in reply)), ["PUT 4"])
        self.assertIn("canceled", client.watch(**ALL, start_revision=-1).next())

    def read_without_a_quorum(self):
        """Returns the client and its request. Only n1 runs, and n3 lacks the key."""
        self.serve(3)
        client, read = self.client(), dict(key=b"k", serializable=True)
        self.stop("n3")
        revision = revision_of(client.Put(key=b"k"))
        wait_for(lambda: self.sh("kvctl get k --consistency s --endpoints ${KVCTL_ENDPOINTS%%,*}"), self.logs)
        self.kill("n2")
        self.assertEqual(client.Range(**read)["count"], "1")
        self.assertEqual(revision_of(client.Txn(success=[dict(request_range=read)])), revision)
        self.assertIsInstance(client.attempt("MemberList", 1, linearizable=True), str)
        return client, read

    def test_serializable_reads_work_without_a_quorum(self):
        self.read_without_a_quorum()

    @with_kvetcd
    def test_kvetcd_never_goes_back_to_an_older_node(self):
        client, read = self.read_without_a_quorum()
        self.kill("n1")
        self.start("n3", wait=False)
        self.eventually("kvctl get k --consistency s")
        self.assertIsInstance(client.attempt("Range", 3, **read), str)
        self.assertIsInstance(client.attempt("Txn", 2, success=[dict(request_range=read)]), str)
