"""seeds.py FUZZER DIRECTORY: writes valid inputs, from which that fuzzer starts."""
import struct
import sys
from pathlib import Path


def wire():
    lines = (Path(__file__).parents[1] / "unit/wire/recorded.hex").read_text().splitlines()
    return [bytes.fromhex(line.split()[1]) for line in lines if not line.startswith("#")]


def json():
    lines = '{"key":"YQ==","version":5,"value":"MQ==","lease":7,"lease_ttl_ms":9}\r\n{"key_text":"\\u00e4","value_text":"1","ttl_ms":5}\n'
    return [lines.encode(), lines.encode("utf-16"), b'{"header":{},"kvs":[{"key":"YQ=="}],"count":1}',
            b'{"create_request":{"key":"YQ==","start_revision":"3","filters":["NOPUT"]}} {"progress_request":{}}',
            b'{"compare":[{"key":"YQ==","target":"MOD","mod_revision":1}],"success":[{"request_txn":{"failure":[{"request_put":{"key":"YQ=="}}]}}]}']


def http():
    def frame(kind, flags, stream, payload):
        return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload
    fields = {b":method": b"POST", b":scheme": b"http", b":path": b"/a", b":authority": b"h", b"content-type": b"application/grpc", b"token": b"t"}
    headers = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value for name, value in fields.items())
    return [b"\x10POST /a HTTP/1.1\r\nAuthorization: Bearer t\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n{}GET /b?c HTTP/1.0\r\n\r\n",
            b'\xfePOST /a HTTP/1.1\nConnection: close\nTransfer-Encoding: chunked\n\n1;x\r\n{\r\n6\r\n"a":1}\r\n0\r\nTrailer: 1\r\n\r\n',
            b"\x10GET /v3 HTTP/1.1\r\nUpgrade: websocket\r\nSec-WebSocket-Key: k\r\nSec-WebSocket-Version: 13\r\n\r\n\x81\x82\0\0\0\0{}\x89\x80\0\0\0\0",
            b"\x21PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") + frame(1, 4, 1, headers) + frame(0, 1, 1, b"\0\0\0\0\1x")
            + frame(1, 4, 3, headers) + frame(3, 0, 3, bytes(4))]


def bolt():
    """An etcd snapshot with the smallest pages, so that few mutations hit padding. See src/bolt/format.h."""
    def leaf(items):
        elements = data = b""
        for index, (key, value) in enumerate(items.items()):
            elements += struct.pack("<4I", 0, 16 * (len(items) - index) + len(data), len(key), len(value))
            data += key + value
        return struct.pack("<QHHI", 0, 2, len(items), 0) + elements + data
    def revision(number):
        return struct.pack(">QcQ", number, b"_", 0)
    meta, checksum = struct.pack("<4I5Q", 0xED0CDAED, 2, 512, 0, 1, 0, 0, 4, 1), 0xCBF29CE484222325
    for byte in meta:
        checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
    buckets = {b"key": struct.pack("<2Q", 2, 0), b"lease": bytes(16) + leaf({b"7": b"\x08\x07\x10\x3c"}),
               b"meta": bytes(16) + leaf({b"finishedCompactRev": revision(2)})}
    changes = {revision(2): b"\x0a\x01a\x10\x02\x18\x02\x20\x01\x2a\x01v", revision(3): b"\x0a\x01b\x10\x03\x18\x03\x20\x01\x30\x07",
               revision(4) + b"t": b"\x0a\x01a"}
    branch = struct.pack("<QHHIIIQ", 2, 1, 1, 0, 16, 0, 3)
    return [b"".join(page.ljust(512, b"\0") for page in (bytes(16) + meta + struct.pack("<Q", checksum), leaf(buckets), branch, leaf(changes)))]


def values():
    """The fuzzer compares the halves of its input. The fields are those of unit/kvctl/value_checks.h."""
    def field(number, data):
        return bytes([number << 3 | 2, len(data)]) + data
    entry = field(1, b"k") + field(2, b"v\nw")
    body = field(1, field(1, b"n") + field(12, entry)) + field(2, entry) + field(3, b"\x10\1") + field(5, b"\x08\1") + field(8, field(1, b"[1]"))
    objects = [b"k8s\0" + field(1, field(1, b"v1") + field(2, kind)) + field(2, body) for kind in (b"Toy", b"Secret", b"Other")]
    others = [b'{"apiVersion":"v1","kind":"A","b":[{"name":"c","d":1.5},{"name":"e"}]}', b"k8s:enc:kms:v2:k:\xff", b"a\nb\nc\n",
              b"package a; message B { map<string, B> c = 1; }", field(1, field(4, field(1, b"M") + field(2, field(1, b"f") + b"\x18\1\x28\x09")))]
    return [*objects, *(2 * value for value in objects + others)]


def offsite():
    body = b"A" * 43
    return [b"age-encryption.org/v1\n-> other a\n\n-> X25519 " + b"CQ" + body[2:] + b"\n" + body + b"\n--- " + body + b"\n" + bytes(40),
            b"<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken><Contents><Key>&#x61;&amp;</Key>"
            b"<Size>1</Size></Contents><CommonPrefixes><Prefix>a/</Prefix></CommonPrefixes></ListBucketResult>",
            b"<Error><Code>PermanentRedirect</Code><Region>r</Region><Message>m</Message></Error>",
            "\ufeff[profile default] ; a\r\nregion = 'r'\r\n".encode("utf-16-le"), b"age1" + b"q" * 58,
            b"%020d-1-%016x-%016x-5-%016x.kva.age" % (9, 1, 2, 3), b"%020d-%016x-5-6-%016x-start-000001-last.kvb" % (9, 1, 2)]


directory = Path(sys.argv[2])
directory.mkdir(parents=True, exist_ok=True)
for number, seed in enumerate({"wire": wire, "json": json, "http": http, "bolt": bolt, "values": values, "offsite": offsite}[sys.argv[1]]()):
    (directory / f"seed{number}").write_bytes(seed)
