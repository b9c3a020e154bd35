"""The compacted revision is one value for the whole cluster, which only a request raises."""
from blackbox.history import COMPACTED, OK


def refused_from(call):
    """The lowest compacted revision at which this call must be refused."""
    return call.at + (call.kind == "get")


def check(history):
    calls = [call for call in history.select("get", "compact", outcomes=(OK, COMPACTED)) if call.at]
    proofs = [call for call in calls if call.kind == "compact" or call.outcome == COMPACTED]
    for call in calls:
        if call.outcome == COMPACTED and refused_from(call) > history.compacted_at_most(call.end):
            yield f"refused, though nobody has compacted that far: {call}"
        if call.outcome == OK and not call.serializable:
            if proof := next((proof for proof in proofs if proof.end < call.start and refused_from(proof) >= refused_from(call)), None):
                yield f"accepted, though already compacted: {call} after {proof}"
