"""The condition under which all clusters of this process run. KVBUS_TEST_CONDITION selects it; tests/SYSTEM.md describes each."""
import os
from dataclasses import dataclass


@dataclass(frozen=True)
class Condition:
    round_trip_ms: int = 0
    heartbeat_ms: int = 0  # 0 leaves the timing at its defaults
    flush_ms: int = 0
    addresses: tuple[str, ...] = ("127.0.0.1",)
    memory_mib: int = 0
    stops_whole_unit: bool = False
    loses_quorum: bool = False
    repeats_calls: bool = False

    @property
    def election_ms(self) -> int:
        return 10 * self.heartbeat_ms

    @property
    def has_outages(self) -> bool:
        return self.loses_quorum or self.flush_ms > 0

    @property
    def needs_private_network(self) -> bool:
        return self.round_trip_ms > 0 or self.loses_quorum or self.repeats_calls or self.addresses != Condition.addresses


CONDITIONS = {
    "none": Condition(),
    "rtt120": Condition(round_trip_ms=120),
    "rtt300": Condition(round_trip_ms=300, heartbeat_ms=300),
    "rtt1000": Condition(round_trip_ms=1000, heartbeat_ms=1000),
    "slow_disk": Condition(flush_ms=20),
    "ipv6": Condition(addresses=("::1",)),
    "two_addresses": Condition(addresses=("127.0.0.1", "192.0.2.10")),
    "memory": Condition(memory_mib=256),
    "unit_stop": Condition(stops_whole_unit=True),
    "no_quorum": Condition(loses_quorum=True),
    "repeats": Condition(repeats_calls=True),
}
_name = os.environ.get("KVBUS_TEST_CONDITION") or "none"
if _name not in CONDITIONS:
    raise SystemExit(f"KVBUS_TEST_CONDITION is {_name!r}; choose one of {', '.join(CONDITIONS)}")
CONDITION = CONDITIONS[_name]

HOSTS = [f"[{address}]" if ":" in address else address for address in CONDITION.addresses]  # as written in a URL
ADDRESS, HOST = CONDITION.addresses[0], HOSTS[0]
