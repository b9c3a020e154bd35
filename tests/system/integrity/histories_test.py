"""Members that start from old copies beside a lagging member never mix their history with that of the whole copy."""
from etcd_member.fixture import MemberCase
from harness.conditions import HOST


class OldCopies(MemberCase):
    partitions = True

    def lead(self, name, running):
        endpoints = ",".join(f"http://{HOST}:{self.ports[each]}" for each in running)
        self.eventually(f"kvctl --endpoints {endpoints} move-leader {name}")

    def check(self, copied, lost_writes, has_election):
        names = [*copied, "lagging", "whole"]
        self.bootstrap(names)
        self.lead("whole", names)
        self.put("base", "", node="lagging")
        lagging_cuts = self.links.cut(["lagging"])
        for name in copied:
            self.stop(name)
            self.sh(f"cp -a {name}.etcd {name}.copy")
            self.run_member(name)
        if has_election:
            self.lead(copied[0], [*copied, "whole"])
        for number in range(lost_writes):
            self.put(f"lost{number}", "", node="whole")
        whole_cuts = self.links.cut(["whole"])
        for name in copied:
            self.kill(name)
            self.sh(f"rm -r {name}.etcd; mv {name}.copy {name}.etcd")
            self.run_member(name, wait=False)
        self.links.heal(cut for cut in lagging_cuts if cut not in whole_cuts)
        for name in copied:
            self.await_ready(name)
        for number in range(6):
            self.eventually(f"etcdctl --endpoints {HOST}:{self.ports[copied[0]]} put new{number} v")
        self.eventually(f"etcdctl --endpoints {HOST}:{self.ports['lagging']} get new5")  # Until then it fits both histories.
        self.links.heal()
        for name in names:
            self.wait_for_log(name, "SPLIT")
        self.assertNotIn("CORRUPT", self.logs())
        for name in names[:-1]:
            self.kill(name)
        self.eventually(f"etcdctl --endpoints {HOST}:{self.ports['whole']} get '' --prefix --keys-only --consistency s > keys")
        self.assertEqual((self.dir / "keys").read_text().split(), ["base", *(f"lost{number}" for number in range(lost_writes))])

    def test_three_of_five(self):
        self.check(["m1", "m2", "m3"], lost_writes=3, has_election=True)

    def test_one_of_three_that_loses_a_single_write(self):
        self.check(["m1"], lost_writes=1, has_election=False)
