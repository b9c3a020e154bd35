"""Watches, observers and locks go on when nodes fail, and when another client exceeds a limit."""
import signal

from etcd_api.fixture import EtcdCase, events_of, revision_of, with_kvetcd


class Compactions(EtcdCase):
    def compact_other_keys(self, client):
        client.Compact(revision=[revision_of(client.Put(key=b"other")) for _ in range(4)][-1])
        client.Put(key=b"other")

    def restart_from_snapshot(self):
        """A snapshot has no compacted events."""
        self.sh("kvctl snapshot save backup.kvb")
        self.kill("n1")
        self.start("n1")

    def check_next_event(self, watch):
        self.eventually("kvctl put idle arrived")
        reply = next(reply for reply in iter(watch.next, None) if "events" in reply or "canceled" in reply)
        self.assertNotIn("canceled", reply)
        self.assertEqual(events_of(reply), ["PUT idle"])

    @with_kvetcd
    def test_an_idle_watch_moves_to_another_node(self):
        self.serve(3)
        follower = next(name for name in self.ports if name != self.leader())
        client = self.client(follower)
        watch = self.begin_watch(client, key=b"idle", start_revision=revision_of(client.Put(key=b"other")))
        self.compact_other_keys(client)
        self.kill(follower)
        self.check_next_event(watch)

    def test_a_native_watch_outlasts_a_restart_and_misses_nothing(self):
        self.serve()
        client = self.client()
        watcher = self.background("native", f"kvctl watch idle --rev {revision_of(client.Put(key=b'idle', value=b'first'))}")
        self.wait_for_log("native", "first")
        watcher.send_signal(signal.SIGSTOP)
        self.sh("kvctl put idle second; kvctl put idle third")
        self.compact_other_keys(client)
        self.kill("n1")
        self.start("n1")
        watcher.send_signal(signal.SIGCONT)
        self.wait_for_log("native", "third")
        self.assertEqual(self.log("native").split()[2::3], ["first", "second", "third"])

    @with_kvetcd
    def test_a_watch_continues_behind_the_progress_that_it_was_told(self):
        self.serve()
        client = self.client()
        watch = self.begin_watch(client, key=b"idle")
        last = [revision_of(client.Put(key=b"other")) for _ in range(6)][-1]
        self.assertEqual(revision_of(watch.send(progress_request={}).next()), last)
        client.Compact(revision=last - 2)
        self.restart_from_snapshot()
        self.check_next_event(watch)

    @with_kvetcd
    def test_observers_need_no_history(self):
        self.serve()
        client = self.client()
        client.Put(key=b"e/1", value=b"first")
        self.background("native", "kvctl elect -l e")
        self.wait_for_log("native", "first")
        observer = client.stream("Observe").send(name=b"e")
        observer.requests.put(None)
        self.assertIn("kv", observer.next())
        self.compact_other_keys(client)
        self.restart_from_snapshot()
        self.eventually("kvctl put e/1 second")
        self.wait_for_log("native", "second")
        self.assertEqual(observer.next()["kv"]["version"], "2")


class WatchKeys(EtcdCase):
    def fill(self, client, key_of):
        """Opens 1,600 watches, checks that others are served, and returns the stream and how many were accepted."""
        stream = client.stream("Watch")
        replies = [stream.send(create_request=dict(key=key_of(number))).next() for number in range(1600)]
        self.assertIn("too many requests", replies[-1].get("cancel_reason", ""))
        other = self.client().with_token(client.token)
        watch = self.begin_watch(other, key=b"k")
        other.Put(key=b"k")
        self.assertEqual(events_of(watch.next()), ["PUT k"])
        return stream, sum("canceled" not in reply for reply in replies)

    def test_long_keys_beyond_the_limit_are_refused(self):
        self.serve()
        stream, _ = self.fill(self.client(), lambda number: b"%032768d" % number)
        for _ in range(2):
            self.client().Put(key=b"0" * 32768)
            self.assertIn("events", stream.next())

    def test_a_full_share_of_one_user_still_admits_short_keys(self):
        _, accepted = self.fill(self.serve_with_users(), lambda number: b"%032768d" % number)
        self.assertEqual(accepted, 1536)

    def test_equal_keys_count_too_and_a_cancel_makes_room(self):
        self.serve()
        stream, accepted = self.fill(self.client(), lambda _: b"k" * 32768)
        self.assertEqual(accepted, 1536)
        self.assertIn("canceled", stream.send(cancel_request=dict(watch_id=1)).next())
        self.begin_watch(self.client(), key=b"k" * 32000)


class Locks(EtcdCase):
    def test_a_waiter_whose_session_expires_in_an_outage_runs_no_command(self):
        self.start_all(self.configure())
        self.sh("kvctl put job/1 holder")
        self.background("waiter", "kvctl --command-timeout 2s lock --ttl 3 job touch ran")
        self.eventually("test $(kvctl ls job/ | wc -l) = 2")
        self.kill("n1")
        self.wait_for_log("waiter", 'the session expired during the wait for "job"')
        self.assertFalse((self.dir / "ran").exists())
