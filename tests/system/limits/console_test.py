"""The limits of the console's HTTP server."""
from limits.fixture import MIB, ConsoleLimitsCase, cpu_seconds, peak_mib


class ConsoleLimits(ConsoleLimitsCase):
    def setUp(self):
        super().setUp()
        self.open_console()

    def test_requests_without_the_token_take_little_memory(self):
        before = peak_mib(self.nodes["ui1"])
        chunked = self.head("get", "Transfer-Encoding: chunked")
        for start, status in ((chunked + b"1;", 431), (chunked + b"1\r\na\r\n0\r\nTrailer: ", 431), (b"GET /", 431),
                              (chunked + b"f00000\r\n", 401), (self.head("get", f"Content-Length: {15 * MIB}"), 401)):
            self.assertEqual(self.exchange(start + b"a" * 15 * MIB)[0], status, start)
        self.assertLess(peak_mib(self.nodes["ui1"]), before + 8)

    def test_the_longest_head_and_body(self):
        start = f"GET / HTTP/1.1\r\nHost: {self.address.netloc}\r\nCookie: ".encode()
        self.assertEqual([self.exchange(start.ljust(size - 4, b"c") + b"\r\n\r\n")[0] for size in (65536, 65537)], [200, 431])
        self.assertEqual([self.post("state", {}, size)[0] for size in (15 * MIB, 15 * MIB + 1)], [200, 413])
        self.assertEqual(self.exchange(b"no HTTP\r\n\r\n")[0], 400)

    def test_a_body_with_many_objects_takes_little_time(self):
        before = cpu_seconds(self.nodes["ui1"])
        self.assertEqual(self.post("get", {f"a{number}": {} for number in range(25_000)})[0], 400)
        self.assertLess(cpu_seconds(self.nodes["ui1"]), before + 1)

    def test_the_oldest_idle_connections_give_way(self):
        idle = [self.send(b"GET / HTTP/1.1\r\n") for _ in range(160)]
        self.assertEqual(self.post("state", {})[0], 200)
        self.assertEqual(idle[0].recv(1), b"")
        idle[100].sendall(f"Host: {self.address.netloc}\r\n\r\n".encode())  # so the call has not waited for its timeout
        self.assertEqual(idle[100].recv(12), b"HTTP/1.1 200")
