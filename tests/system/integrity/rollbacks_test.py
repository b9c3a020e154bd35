"""Members whose directories were emptied or rolled back never mix two histories, and all agree on compactions."""
from etcd_member.fixture import NAMES, READY, MemberCase
from harness.cluster import wait_for


class OneHistory(MemberCase):
    def await_split(self, name):
        self.wait_for_log(name, "the cluster was founded twice")
        wait_for(lambda: "ALARM SPLIT" in self.page(name, "/readyz")[1], self.logs)
        self.assertEqual(self.page(name, "/livez")[0], 200)
        self.assertIsInstance(self.client(name).attempt("Range", timeout=0.5, key=b"old", serializable=True), str)
        self.assertNotIn("CORRUPT", self.log(name))

    def test_a_second_founding_stays_apart_and_the_first_can_be_recovered(self):
        self.bootstrap_three()
        self.m1.Put(key=b"old")
        for name in NAMES:
            self.stop(name)
        self.sh("rm -r m2.etcd m3.etcd *.log")
        for name in ("m2", "m3"):
            self.run_member(name, *self.first_start(name, NAMES), wait=False)
        self.wait_for_log("m2", READY)
        self.ctl("m2", "put new 1")
        self.run_member("m1", wait=False)
        for name in NAMES:
            self.await_split(name)

        self.stop("m1")
        self.assertEqual(self.keys("m3"), ["new"])
        for name in ("m2", "m3"):
            self.stop(name)
        self.run_member("m1", "--force-new-cluster")
        self.assertEqual(self.keys("m1"), ["old"])

    def test_an_emptied_first_member_stops_and_those_that_joined_it_go_on(self):
        self.bootstrap(["m1"])
        for count, name in ((2, "m2"), (3, "m3")):
            wait_for(lambda: isinstance(self.client("m1").attempt("MemberAdd", peerURLs=[self.peer_url(name)]), dict), self.logs)
            self.run_member(name, *self.first_start(name, NAMES[:count]), "--initial-cluster-state=existing")
            wait_for(lambda: not self.members("m1")[name].get("isLearner"), self.logs)
        self.ctl("m1", "put old 1")
        for name in reversed(NAMES):
            self.stop(name)
        self.sh("rm -r m1.etcd m1.log")
        self.bootstrap(["m1"])
        for name in ("m2", "m3"):
            self.run_member(name, wait=False)
        self.await_split("m1")
        self.assertEqual(self.keys("m2"), ["old"])

    def test_an_old_copy_is_named_as_such(self):
        self.bootstrap_three("--election-timeout=2000")
        self.stop("m2")
        self.sh("cp -a m2.etcd copy")
        self.run_member("m2")
        for _ in range(20):
            self.m1.Put(key=b"k")
            self.keys("m2")
        self.stop("m2")
        self.sh("rm -r m2.etcd && mv copy m2.etcd")
        self.run_member("m2", wait=False)
        self.wait_for_log("m2", "it is an older copy")
        wait_for(lambda: self.page("m2", "/livez")[0] == 200, self.logs)
        self.assertEqual(self.page("m2", "/readyz")[0], 503)

    def test_every_member_refuses_a_repeated_compaction(self):
        self.bootstrap_three("--auto-compaction-mode=revision", "--auto-compaction-retention=5")
        for _ in range(20):
            self.m1.Put(key=b"k")
        for revision in (10, 20):  # The first is compacted already, but by no request.
            self.m1.Compact(revision=revision)
            for member in (self.m2, self.m3, self.m1):
                for repeated in (revision - 1, revision):
                    self.assertIn("has been compacted", member.attempt("Compact", revision=repeated))
