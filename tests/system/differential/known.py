"""Where kvetcd differs from etcd 3.5.30 on purpose. deploy/ETCD.md gives the reasons."""


def is_left_out(method, request):
    """etcd itself may crash when a transaction deletes a key and then puts it with ignore_value or ignore_lease."""
    return method == "Txn" and "ignore_" in str(request) and "delete_range" in str(request)


def operations_of(txn, kind):
    for operation in txn.get("success", []) + txn.get("failure", []):
        yield from [operation[kind]] if kind in operation else operations_of(operation.get("request_txn", {}), kind)


def covers(span, key):
    end = span.get("range_end", span["key"] + b"\0")
    return span["key"] <= key and (end == b"\0" or key < end)


def is_denial(reply):
    return any(text in str(reply) for text in ("permission denied", "user name is empty", "invalid auth token"))


def explanation_of_txn(txn, etcd, kvetcd):
    puts, deletes, ranges = ([*operations_of(txn, "request_" + kind)] for kind in ("put", "delete_range", "range"))
    if "duplicate key" in str(kvetcd) and any(covers(span, put["key"]) for span in deletes for put in puts):
        return "etcd overlooks that a transaction both puts and deletes a key"
    if "been compacted" in str(etcd) and any(each.get("revision", 0) < 0 for each in ranges):
        return "etcd refuses a negative revision within a transaction only"
    if "user name is empty" in str(kvetcd) and "'key'" not in str(txn):
        return "etcd lets anonymous callers run a transaction without keys"
    return None


def explanation_of(method, request, etcd, kvetcd, revision):
    """None when the difference is not known. A failure is a string. `revision` is the one before the request."""
    if isinstance(etcd, str) and isinstance(kvetcd, str):
        if method == "HashKV" and is_denial(etcd) and is_denial(kvetcd):
            return "etcd refuses HashKV with the code UNKNOWN"
        if method in ("Txn", "Put", "LeaseGrant", "Watch") and etcd.rpartition(": ")[2] != kvetcd.rpartition(": ")[2]:
            return "both refuse, for different flaws of the request"
    if method == "LeaseRevoke" and "permission denied" in str(kvetcd) and etcd == {"header": {"revision": str(revision)}}:
        return "etcd lets any user revoke a lease without keys"
    if request.get("create_request", {}).get("range_end") == b"\0" and is_denial(kvetcd) and not is_denial(etcd):
        return "etcd checks only the first key of a watch without an end"
    return explanation_of_txn(request, etcd, kvetcd) if method == "Txn" else None
