"""How much a round has done. A round that did too little proves nothing, and fails. Pure."""
from collections import Counter

from blackbox.history import BURST_KEY, COMPACTED, OK, UNKNOWN, WRITES

MINIMUM = Counter({"reads": 100, "writes": 100, "unknown outcomes": 5, "locks": 3, "campaigns": 3, "holds by a repeat": 2, "renewals": 2,
                   "expiries": 1, "compactions": 2, "refusals as compacted": 2, "events": 300, "progress notices": 5,
                   "mutex holds": 3, "locks after a stranded unlock": 1})


def tally(history):
    notices = [notice for watch in history.watches for notice in watch.notices]
    ended = {kv.key for changes in history.log.copy().values() for kv in changes if kv.key.startswith("leases/") and not kv.version}
    return Counter({
        "reads": len(history.select("get")),
        "writes": sum(call.wrote for call in history.select(*WRITES)),
        "unknown outcomes": sum(call.outcome == UNKNOWN for call in history.calls),
        "locks": len(history.select("lock")),
        "campaigns": len(history.select("campaign")),
        "holds by a repeat": sum(call.is_repeat for call in history.select("lock", "campaign")),
        "mutex holds": len(history.select("mutex")),
        "locks after a stranded unlock": len(history.relocks()),
        "writes of bursts": sum(kv.key == BURST_KEY for changes in history.log.copy().values() for kv in changes),
        "renewals": len(history.select("renew")),
        "expiries": len(ended - {f"leases/{call.lease}" for call in history.select("revoke", outcomes=(OK, UNKNOWN))}),
        "compactions": len(history.select("compact")),
        "refusals as compacted": len(history.select("get", "compact", outcomes=(COMPACTED,))),
        "events": sum(len(notice.events) for notice in notices),
        "progress notices": sum(not notice.events and not notice.cancelled for notice in notices),
        "cancellations": sum(notice.cancelled for notice in notices)})


def shortfall(history, can_strand=True):
    lacking = MINIMUM - tally(history)
    if not can_strand:
        del lacking["locks after a stranded unlock"]
    return dict(lacking)
