"""Three members of kvbus-etcd, of which m1 leads."""
from etcd_member.fixture import MemberCase
from harness.conditions import HOST

NAMES = ["m1", "m2", "m3"]


class ThreeMembers(MemberCase):
    def begin(self, *flags):
        self.bootstrap(NAMES, *flags)
        self.m1, self.m2, self.m3 = map(self.client, NAMES)
        endpoints = ",".join(f"{HOST}:{self.ports[name]}" for name in NAMES)
        self.eventually(f"etcdctl --endpoints {endpoints} move-leader {self.members('m1')['m1']['ID']:x}")

    def keys(self, name):
        return self.ctl(name, "get '' --prefix --keys-only").split()
