"""Overload never ends an established stream with code 8, after which Go's client closes its watches for good."""
import socket
import struct

from etcd_api.fixture import Http2, grpc_message
from etcd_api.grpc_client import PATHS, TYPES
from harness.cluster import PATIENCE
from harness.conditions import ADDRESS
from large_replies.fixture import BudgetCase

FRAME_BYTES = 16_000
UNAVAILABLE = b"\x0214"  # HPACK's literal for the value of grpc-status


class Uploads(BudgetCase):
    """The connection's unfinished puts take all the memory that it may have."""

    def setUp(self):
        super().setUp()
        self.run_within(256)
        self.link = Http2(self.enterContext(socket.create_connection((ADDRESS, self.ports["m1"]), PATIENCE)))
        self.link.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.link.open(PATHS["Watch"][0], self.request_to_watch(b"first"))
        self.watch = self.link.stream
        self.assertEqual(self.next_answer()[0], Http2.DATA)
        for _ in range(5):  # These take the turns to upload that a large request of the stream would need.
            self.link.open(PATHS["Range"][0], struct.pack(">BI", 0, 2_000_000))
        for size in (FRAME_BYTES, 1000, 50):
            while not self.is_refused(size):
                pass

    @staticmethod
    def request_to_watch(key):
        return grpc_message(TYPES["Watch"][0](create_request=dict(key=key)).SerializeToString())

    def is_refused(self, size):
        self.link.open(PATHS["Put"][0], struct.pack(">BI", 0, 100_000) + bytes(size))
        kinds = []
        for _ in range(2):  # The answer to the first ping may overtake a refusal.
            self.link.send(Http2.PING, 0, 0, bytes(8))
            kinds += iter(lambda: next(self.link.frames())[0], Http2.PING)
        return Http2.HEADERS in kinds

    def next_answer(self):
        """Returns the kind and the payload of the watch stream's next message or trailers."""
        return next((kind, payload) for kind, flags, stream, payload in self.link.frames()
                    if stream == self.watch and (kind == Http2.DATA or flags & Http2.END_STREAM))

    def send_in_two_parts(self, request):
        self.link.send(Http2.DATA, 0, self.watch, request[:-1])
        self.link.send(Http2.DATA, 0, self.watch, request[-1:])

    def test_a_small_request_of_a_stream_is_served(self):
        self.send_in_two_parts(self.request_to_watch(bytes(1000)))
        self.assertEqual(self.next_answer()[0], Http2.DATA)

    def test_a_large_request_ends_the_stream_so_that_its_client_resumes(self):
        self.send_in_two_parts(self.request_to_watch(bytes(8000)))
        kind, trailers = self.next_answer()
        self.assertEqual(kind, Http2.HEADERS)
        self.assertIn(UNAVAILABLE, trailers)
