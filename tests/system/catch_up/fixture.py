"""Steps for an OverloadCase with a member that is behind."""
import re
from pathlib import Path

PUTS_PER_MEGABYTE = 10
DISTANT_TIMING = ("--heartbeat-interval=200", "--election-timeout=2000")
ROUND_TRIP_MS = 200


def revision_at(client):
    """Returns 0 while the member does not answer."""
    status = client.attempt("Status", 1)
    return int(status["header"].get("revision", 0)) if isinstance(status, dict) else 0


def set_distant(case, name):
    """Also raises TCP's buffers in the test's network namespace. Linux's default of 4 MB would limit a connection to about 10 MB/s."""
    case.links.set_distant([name], ROUND_TRIP_MS)
    for buffers in ("tcp_rmem", "tcp_wmem"):
        Path("/proc/sys/net/ipv4", buffers).write_text(f"4096 131072 {32 << 20}")


def count_bytes_to(case, name):
    """Returns a function for the bytes that arrive at this member from the others, with TCP's headers. What a limited link drops does not count."""
    senders = {group for other, group in case.links.groups.items() if other != name}
    peer_ports = {case.ports[other] + 1 for other in case.links.groups}
    rules = [f"ct mark {senders} tcp dport {case.ports[name] + 1} counter name sent",
             f"ct mark {case.links.groups[name]} tcp sport {peer_ports} counter name sent"]
    table = ["table inet traffic {", "counter sent { }", "chain arrival { type filter hook input priority 0;", *rules, "}", "}", ""]
    case.sh("nft -f -", "\n".join(table).encode())
    case.addCleanup(case.sh, "nft delete table inet traffic")
    return lambda: int(re.search(r"bytes (\d+)", case.sh("nft list counter inet traffic sent"))[1])
