"""Sends a round's calls and watches through etcd's gRPC API, and records them. Any thread may use it."""
import time
from dataclasses import replace
from functools import partial

import grpc

from blackbox.history import COMPACTED, FUTURE, NO_LEASE, UNKNOWN, WRITES, KeyValue, Notice, Watch
from etcd_api.grpc_client import PATHS, TYPES, failure_of

VALUE_BYTES = 8000  # Padding makes the members take snapshots, and send them to those that fall behind.
REFUSALS = {"etcdserver: mvcc: required revision has been compacted": COMPACTED,
            "etcdserver: mvcc: required revision is a future revision": FUTURE,
            "etcdserver: requested lease not found": NO_LEASE}
ALL_KEYS = dict(key=b"\0", range_end=b"\0")


class Api:
    def __init__(self, channels, prefix, history):
        self.channels, self.prefix, self.history = channels, prefix.encode(), history
        self.members = list(channels)  # A removed member keeps its channel, since a user may just have chosen it.

    def range_of(self, prefix):
        key = self.prefix + prefix.encode()
        return dict(key=key, range_end=key + b"\xff")

    def key_value(self, kv):
        return KeyValue(kv.key.removeprefix(self.prefix).decode(), kv.mod_revision, kv.create_revision, kv.version, kv.value.decode().rstrip(), kv.lease)

    def request_of(self, call):
        key, value = self.prefix + call.key.encode(), call.value.encode().ljust(VALUE_BYTES)
        queue = key.rpartition(b"/")[0]
        match call.kind:
            case "get": return "Range", dict(self.range_of(call.key), revision=call.at, serializable=call.serializable)
            case "put": return "Put", dict(key=key, value=value, lease=call.lease, prev_kv=True)
            case "delete": return "DeleteRange", dict(key=key, prev_kv=True)
            case "swap": return "Txn", dict(
                compare=[dict(key=key, target="MOD", mod_revision=call.at)], failure=[dict(request_range=dict(key=key))],
                success=[dict(request_put=dict(key=each, value=value)) for each in (key, self.prefix + call.second_key.encode())])
            case "enqueue":
                owner = dict(request_range=dict(self.range_of("mutex/"), sort_target="CREATE", sort_order="ASCEND", limit=1))
                return "Txn", dict(compare=[dict(key=key, target="CREATE", create_revision=0)], failure=[dict(request_range=dict(key=key)), owner],
                                   success=[dict(request_put=dict(key=key, lease=call.lease)), owner])
            case "compact": return "Compact", dict(revision=call.at)
            case "grant": return "LeaseGrant", dict(ID=call.lease, TTL=call.ttl)
            case "renew": return "LeaseKeepAlive", dict(ID=call.lease)
            case "inspect": return "LeaseTimeToLive", dict(ID=call.lease)
            case "revoke": return "LeaseRevoke", dict(ID=call.lease)
            case "lock": return "Lock", dict(name=queue, lease=call.lease)
            case "campaign": return "Campaign", dict(name=queue, lease=call.lease, value=value)
            case "unlock": return "Unlock", dict(key=key)
            case "resign": return "Resign", dict(leader=dict(name=queue, key=key, rev=call.at, lease=call.lease))

    def read_reply(self, call, reply):
        kvs = []
        match call.kind:
            case "get": kvs = reply.kvs
            case "put": call.wrote, kvs = True, [reply.prev_kv] if reply.HasField("prev_kv") else []
            case "delete": call.wrote, kvs = reply.deleted > 0, reply.prev_kvs
            case "swap": call.wrote, kvs = reply.succeeded, reply.responses[0].response_range.kvs
            case "enqueue": call.wrote, kvs = reply.succeeded, [kv for response in reply.responses for kv in response.response_range.kvs]
            case "renew" if reply.TTL <= 0: call.outcome = NO_LEASE
            case "inspect" if reply.TTL < 0: call.outcome = NO_LEASE
            case "lock": call.key = reply.key.removeprefix(self.prefix).decode()
            case "campaign": call.key, call.token = reply.leader.key.removeprefix(self.prefix).decode(), reply.leader.rev
        if call.kind in ("get", *WRITES):
            call.revision, call.kvs = reply.header.revision, tuple(map(self.key_value, kvs))

    def stub_of(self, call, member):
        """Returns the stub and the request."""
        method, fields = self.request_of(call)
        request, reply = TYPES[method]
        return self.channels[member].unary_unary(PATHS[method][0], request.SerializeToString, reply.FromString), request(**fields)

    def record(self, call, await_reply):
        try:
            self.read_reply(call, await_reply())
        except grpc.RpcError as error:
            call.outcome, call.error = REFUSALS.get(error.details(), UNKNOWN), failure_of(error)
        call.end = time.monotonic()
        self.history.calls.append(call)
        return call

    def send(self, call, member, timeout):
        """Makes one attempt, and returns its record."""
        stub, request = self.stub_of(call, member)
        return self.record(replace(call, member=member, start=time.monotonic()), lambda: stub(request, timeout=timeout, wait_for_ready=True))

    def begin(self, call, member, timeout):
        """Starts one attempt. Returns a function that waits for its end, and returns its record."""
        stub, request = self.stub_of(call, member)
        call = replace(call, member=member, start=time.monotonic())
        return partial(self.record, call, stub.future(request, timeout=timeout, wait_for_ready=True).result)

    def open_watch(self, member, keys, first, timeout=None, asks_progress=False):
        request, reply = TYPES["Watch"]
        requests = [request(create_request=dict(keys, start_revision=first, prev_kv=True, progress_notify=True))]
        requests += [request(progress_request={})] * asks_progress
        stub = self.channels[member].stream_stream(PATHS["Watch"][0], request.SerializeToString, reply.FromString)
        return stub(iter(requests), timeout=timeout, wait_for_ready=True)

    def follow(self, stream, member, prefix, first):
        """Records the watch until it ends. Yields the revision that each reply reaches, with the events of all rounds."""
        watch = Watch(member, prefix, first)
        self.history.watches.append(watch)
        try:
            for reply in stream:
                if reply.created and not reply.canceled:
                    watch.first = first or reply.header.revision + 1
                    continue
                reached = reply.events[-1].kv.mod_revision if reply.events else reply.header.revision
                events = tuple((self.key_value(event.kv), self.key_value(event.prev_kv) if event.HasField("prev_kv") else None)
                               for event in reply.events if event.kv.key.startswith(self.prefix))
                watch.notices.append(Notice(time.monotonic(), reached, events, reply.canceled, reply.compact_revision))
                if reply.canceled:
                    break
                yield reached, reply.events
        except grpc.RpcError:
            pass
        finally:
            stream.cancel()
