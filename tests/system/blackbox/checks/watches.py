"""A watch delivers whole revisions, each once and in order. Progress skips nothing, and only a compaction of what it needs cancels it."""


def check_watch(history, watch):
    needed = watch.first
    for notice in watch.notices:
        compacted = history.compacted_at_most(notice.time) if notice.cancelled or notice.events else None
        if notice.cancelled:
            # deploy/ETCD.md allows a member to refuse the compacted revision itself, and to name the next one.
            if not needed < notice.compact_revision <= compacted + 1:
                return f"unjustified cancellation: it needs revision {needed}, at most {compacted} is compacted, and it got {notice}"
            continue
        reached = notice.events[-1][0].mod if notice.events else notice.revision
        expected = [kv for revision in range(needed, reached + 1) for kv in history.log.get(revision, ()) if kv.key.startswith(watch.prefix)]
        if not notice.events and (expected or not needed - 1 <= reached <= history.revision_after(notice.time)):
            return f"wrong progress: it needs revision {needed}, lacks {expected}, and got {notice}"
        if [kv for kv, _ in notice.events] != expected:
            return f"gap, repeat or split revision: it needs {expected}, and got {notice}"
        for kv, previous in notice.events:
            if previous != history.states[kv.mod - 1].get(kv.key) and (previous or kv.mod > compacted):
                return f"wrong previous value {previous} for {kv}"
        needed = reached + 1
    return None


def check(history):
    for watch in history.watches:
        if violation := check_watch(history, watch):
            yield f"the watch of {watch.prefix!r} from revision {watch.first} at {watch.member}: {violation}"
