"""Watches that are requested together on one stream start together, and are answered in order."""
import random
import re
import signal

from etcd_api.fixture import EtcdCase, events_of, with_kvetcd
from harness.cluster import wait_for
from harness.conditions import HOST
from kvd.fixture import fetch

COMPACTED, CURRENT = 5, 10
# The fields of a request, and those of its answers that tell them apart. Several need a second request to the node.
KINDS = [
    ({}, ["created"]),
    ({"start_revision": CURRENT}, ["created"]),
    ({"start_revision": CURRENT + 100}, ["created"]),
    ({"start_revision": COMPACTED}, ["created"]),
    ({"start_revision": 2}, ["created", "compact_revision"]),
    ({"range_end": b"a"}, ["cancel_reason"]),
    ({"key": bytes(70_000)}, ["cancel_reason"]),
]


def summary_of(reply):
    return next((field for field in ("cancel_reason", "compact_revision", "canceled", "created") if field in reply), "progress")


class Creation(EtcdCase):
    def test_answers_keep_the_order_of_the_requests(self):
        self.serve()
        client, dice = self.client(), random.Random(1)
        for _ in range(CURRENT - 1):
            client.Put(key=b"other")
        client.Compact(revision=COMPACTED)
        stream, expected, running = client.stream("Watch"), [], []
        for watch_id in range(1, 601):
            fields, answers = dice.choices(KINDS, [10] + [1] * (len(KINDS) - 1))[0]
            stream.send(create_request={"key": b"key", "watch_id": watch_id, **fields})
            expected += [(each, -1 if each == "cancel_reason" else watch_id) for each in answers]
            if fields:
                continue
            if dice.random() < 0.05:
                stream.send(create_request={"key": b"key", "watch_id": watch_id}).send(cancel_request={"watch_id": watch_id})
                expected += [("cancel_reason", -1), ("canceled", watch_id)]
            else:
                running.append(watch_id)
        self.assertEqual([(summary_of(reply), int(reply["watch_id"])) for reply in (stream.next() for _ in expected)], expected)
        client.Put(key=b"key")
        while running:
            reply = stream.next()
            self.assertEqual(events_of(reply), ["PUT key"])
            running = [each for each in running if each != int(reply["watch_id"])]

    @with_kvetcd
    def test_a_watch_does_not_wait_for_the_answer_to_the_previous_one(self):
        def watches():
            return int(re.search(r"(?m)^etcd_debugging_mvcc_watcher_total (\d+)", fetch(f"http://{HOST}:{self.ports['n1']}/metrics")[1])[1])
        self.serve()
        stream = self.begin_watch(self.client(), key=b"first")
        self.nodes["n1"].send_signal(signal.SIGSTOP)
        for number in range(100):
            stream.send(create_request={"key": b"%d" % number})
        wait_for(lambda: watches() == 101, lambda: f"101 watches, not {watches()}")
        self.nodes["n1"].send_signal(signal.SIGCONT)
        self.assertEqual([int(stream.next()["watch_id"]) for _ in range(100)], list(range(1, 101)))
