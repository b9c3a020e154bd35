"""Real S3 servers on loopback, from conda-forge, and a proxy that spoils their requests."""
import http.client
import json
import random
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from etcd_member.kubernetes import conda_program
from harness.cluster import wait_for
from harness.ports import reserve_ports

LOOPBACK = "127.0.0.1"
KEY_ID, SECRET, BUCKET = "test-key", "test/secret+key", "backups"


def start_rclone(case, *flags):
    """Returns the port. The bucket is the directory `buckets/backups`."""
    port = reserve_ports(1)
    (case.dir / "buckets" / BUCKET).mkdir(parents=True, exist_ok=True)
    case.spawn("s3", [conda_program("rclone"), "serve", "s3", "buckets", f"--addr={LOOPBACK}:{port}", f"--auth-key={KEY_ID},{SECRET}", *flags], "Starting s3 server")
    return port


def start_seaweedfs(case):
    port = reserve_ports(8)
    identity = {"name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}], "actions": ["Admin", "Read", "List", "Write"]}
    (case.dir / "s3.json").write_text(json.dumps({"identities": [identity]}))
    (case.dir / "weed").mkdir()
    ports = [f"-{part}.port{kind}={port + 2 * number + bool(kind)}" for number, part in enumerate(("s3", "master", "volume", "filer")) for kind in ("", ".grpc")]
    case.spawn("s3", [conda_program("weed", "seaweedfs"), "server", "-dir=weed", f"-ip={LOOPBACK}", f"-ip.bind={LOOPBACK}", "-s3", f"-s3.ip.bind={LOOPBACK}",
                      "-s3.config=s3.json", "-s3.port.iceberg=0", "-master.telemetry=false", "-master.volumeSizeLimitMB=256", *ports])
    create = f"curl -fs -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user '{KEY_ID}:{SECRET}' http://{LOOPBACK}:{port}/{BUCKET}"
    wait_for(lambda: case.attempt(create).returncode == 0, case.logs)
    return port


class SpoilingProxy:
    """Passes requests on to a server. With `share`, that share of them is refused, delayed, cut off or repeated."""

    def __init__(self, case, server_port, seed=1):
        self.share, self.is_away, self.denies_deletes = 0.0, False, False
        self.is_empty = False  # Every request gets an empty list, and the server none.
        self.stalls = set()  # The next request for an object by each of these methods gets no reply.
        self.requests = []  # (method, path, bytes)
        dice, proxy = random.Random(seed), self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def forward(self, body):
                server = http.client.HTTPConnection(LOOPBACK, server_port)
                try:
                    server.request(self.command, self.path, body, dict(self.headers))
                    reply = server.getresponse()
                    return reply.status, reply.read()
                finally:
                    server.close()

            def reply(self, status, body, sent_bytes=None):
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body[:sent_bytes])
                self.close_connection = sent_bytes is not None

            def serve(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                proxy.requests.append((self.command, self.path, len(body)))
                if self.command in proxy.stalls and "?" not in self.path:
                    proxy.stalls.discard(self.command)
                    self.close_connection = True
                    return self.rfile.read()  # until the client gives up
                fault = dice.choice(["refuse", "delay", "lose reply", "cut", "repeat"]) if dice.random() < proxy.share else ""
                if proxy.is_away or fault == "refuse":
                    return self.reply(503, b"<Error><Code>SlowDown</Code></Error>")
                if proxy.is_empty:
                    return self.reply(200, b"<ListBucketResult></ListBucketResult>")
                if proxy.denies_deletes and self.command == "DELETE":
                    return self.reply(403, b"<Error><Code>AccessDenied</Code></Error>")
                time.sleep(0.3 if fault == "delay" else 0)
                if fault == "repeat":
                    self.forward(body)
                status, content = self.forward(body)
                if fault == "lose reply":
                    self.close_connection = True
                    return None
                return self.reply(status, content, len(content) // 2 if fault == "cut" else None)

            do_GET = do_PUT = do_DELETE = serve

        self.server = ThreadingHTTPServer((LOOPBACK, reserve_ports(1)), Handler)
        self.server.handle_error = lambda *_: None  # A killed uploader resets its connections.
        self.port = self.server.server_port
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        case.addCleanup(self.server.server_close)
        case.addCleanup(self.server.shutdown)


def daily_traffic(requests, seconds):
    """Scales a proxy's requests to a day. Returns their number and their bytes."""
    return len(requests) * 86_400 / seconds, sum(size for *_, size in requests) * 86_400 / seconds


def use_bucket(case, port, folder="site one/kvbus"):
    case.url = f"s3://{BUCKET}/{folder}"
    case.env |= {"AWS_ENDPOINT_URL": f"http://{LOOPBACK}:{port}", "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}
