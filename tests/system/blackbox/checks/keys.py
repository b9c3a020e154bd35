"""Linearizability. Revisions give the order, so no search is needed: each reply must fit its revision, and revisions must respect real time."""
from blackbox.history import FUTURE, WRITES, KeyValue


def put(state, revision, key, value, lease):
    old = state.get(key)
    return KeyValue(key, revision, old.create if old else revision, old.version + 1 if old else 1, value, lease)


def model(call, state, revision):
    """Returns the changes that the call would make as this revision, and the key-values of its reply."""
    if call.kind == "get":
        return (), tuple(sorted(kv for kv in state.values() if kv.key.startswith(call.key)))
    old = (state[call.key],) if call.key in state else ()
    if call.kind == "put":
        return (put(state, revision, call.key, call.value, call.lease),), old
    if call.kind == "delete":
        return tuple(KeyValue(kv.key, revision) for kv in old), old
    if call.kind == "enqueue":
        changes = () if old else (put(state, revision, call.key, call.value, call.lease),)
        queue = [*(kv for kv in state.values() if kv.key.startswith("mutex/")), *changes]
        return changes, (*old, min(queue, key=lambda kv: kv.create))
    if call.at != (old[0].mod if old else 0):
        return (), old
    return tuple(put(state, revision, key, call.value, 0) for key in (call.key, call.second_key)), ()


def check_replies(history):
    for call in history.select("get", *WRITES):
        before = call.revision - call.wrote
        if not call.serializable and before < history.revision_before(call.start):
            yield f"stale: revision {history.revision_before(call.start)} was known before {call}"
        read = call.at if call.kind == "get" and call.at else before
        expected = model(call, history.states.get(read, {}), call.revision)
        if call.revision > history.last or expected != (history.log.get(call.revision) if call.wrote else (), call.kvs):
            yield f"wrong reply or lost write: {call}; the model gives {expected}, and the log has {history.log.get(call.revision)}"
    for call in history.select("get", "compact", outcomes=(FUTURE,)):
        if not call.serializable and call.at <= history.revision_before(call.start):
            yield f"stale: a known revision is called a future one in {call}"


def needs_author(history, revision):
    """Other checks explain the server's queues and the ends of leases."""
    changes = history.log[revision]
    ends_lease = any(kv.key.startswith("leases/") and not kv.version for kv in changes)
    return any(kv.key.startswith("data/" if ends_lease and not kv.version else ("data/", "mutex/", "leases/")) for kv in changes)


def check_log(history):
    """Each revision has one cause, and each call causes at most one revision."""
    authors = {}
    for call in history.select(*WRITES):
        if call.wrote and authors.setdefault(call.revision, call) is not call:
            yield f"two writes have one revision: {authors[call.revision]} and {call}"
    unknown = history.undecided(*WRITES)
    for revision in range(history.base + 1, history.last + 1):
        changes = history.log.get(revision)
        if changes is None:
            yield f"no watch delivered revision {revision}"
        elif revision not in authors and needs_author(history, revision):
            author = next((call for call in unknown if call.start < history.first_seen(revision)
                           and model(call, history.states[revision - 1], revision)[0] == changes), None)
            if author:
                unknown.remove(author)
            else:
                yield f"no call explains revision {revision}: {changes}"


def check(history):
    yield from check_replies(history)
    yield from check_log(history)
