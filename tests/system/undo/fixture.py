"""Members of kvbus-etcd, and kvctl aimed at one of them."""
import json

from etcd_member.fixture import MemberCase
from harness.conditions import HOST

THREE = ["m1", "m2", "m3"]


class HistoryCase(MemberCase):
    def use(self, name):
        self.env["KVCTL_ENDPOINTS"] = f"http://{HOST}:{self.ports[name]}"

    def revision(self):
        return json.loads(self.sh("kvctl get none -w json"))["header"]["revision"]

    def compact(self):
        self.sh(f"kvctl put tick tock; kvctl compact {self.revision() + 1}")

    def status(self):
        return {each["member"]: each for each in json.loads(self.sh("kvctl disk-history status -w json"))}

    def restart(self, names, *flags):
        for name in names:
            self.stop(name)
        self.start_members(*names, flags=flags)
