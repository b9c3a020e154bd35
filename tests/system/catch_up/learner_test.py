"""A learner's /readyz fails from its first answer on."""
import time

from conditions.forms import KvbusEtcdForm, readiness, wait_until_ready
from etcd_member.fixture import READY
from harness.cluster import wait_for


class Readiness(KvbusEtcdForm):
    def join_as_learner(self, name):
        """Returns the learner's id, and the statuses of its /readyz until a second after it has joined."""
        added = self.client("n1").MemberAdd(peerURLs=[self.peer_url(name)], isLearner=True)
        self.run_member(name, *self.first_start(name, self.ports), "--initial-cluster-state=existing", wait=False)
        statuses = set()

        def probe_until(condition):
            def has_ended():
                statuses.add(readiness(self, name)[0])
                return condition()
            wait_for(has_ended, self.logs)
        probe_until(lambda: READY in self.log(name))
        end = time.monotonic() + 1
        probe_until(lambda: time.monotonic() > end)
        return int(added["member"]["ID"]), statuses

    def test_a_new_learner_is_ready_only_after_its_promotion(self):
        self.found_cluster(1)
        for name in ("n2", "n3"):
            learner, statuses = self.join_as_learner(name)
            self.assertEqual(statuses - {0}, {503})
            wait_for(lambda: isinstance(self.client("n1").attempt("MemberPromote", ID=learner), dict), self.logs)
            wait_until_ready(self, name)
