"""etcd's "Disaster recovery" and Kubernetes' "Operating etcd clusters", on three members with TLS under a kube-apiserver."""
import json

from etcd_deployments.fixture import CURL, IS_CONTROL, THREE, TLS, DeploymentCase, by_flags, for_host, for_hosts
from etcd_member.kubernetes import apiserver_command, kubernetes_program
from harness.cluster import PATIENCE

API = f"{CURL} -H 'Authorization: Bearer token' -H 'Content-Type: application/json' https://127.0.0.1:6443"
MAPS = f"{API}/api/v1/namespaces/default/configmaps"
BUMP = 1_000_000_000


class GuideCase(DeploymentCase):
    """A test begins with the ConfigMap `saved`."""

    def setUp(self):
        kubernetes_program("kube-apiserver")  # before the network is cut off
        super().setUp()
        self.start_founders(THREE)
        self.assert_one_cluster(THREE)
        self.start_apiserver(THREE)
        self.create("saved")

    def start_member(self, host, settings="", variables=()):
        self.launch(host, ["env", *variables, *by_flags(f"data-dir=data# listen-client-urls={self.client_url} listen-peer-urls={self.peer_url} "
                                                        f"advertise-client-urls={self.client_url} {TLS} {settings}")])

    def founding(self, hosts):
        return f"name=m# initial-advertise-peer-urls={self.peer_url} initial-cluster={self.initial_cluster(hosts)}"

    def start_founders(self, hosts):
        for host in hosts:
            self.start_member(host, self.founding(hosts))

    def join(self, host, members):
        self.start_member(host, variables=self.add_member(host, members))
        self.assert_one_cluster([*members, host])

    def stop_members(self):
        for host in THREE:
            self.stop(f"m{host}")

    def start_apiserver(self, hosts):
        self.background("apiserver", f"{apiserver_command(self, for_hosts(self.client_url, hosts), 'tls')} --etcd-cafile ca.crt "
                        "--etcd-certfile tls.crt --etcd-keyfile tls.key --bind-address 127.0.0.1 --advertise-address 10.0.0.254")
        self.eventually(f"{API}/readyz; {API}/api/v1/namespaces/default")

    def create(self, name):
        self.eventually(f"""{MAPS} -d '{{"metadata":{{"name":"{name}"}}}}' || {MAPS}/{name}""")

    def await_maps(self, *names):
        """resourceVersion=0 reads the cache that the apiserver's watch feeds."""
        for query in ("", "?resourceVersion=0"):
            self.eventually(f"{MAPS}{query} | jq -e '[.items[].metadata.name] | debug | sort == {json.dumps(sorted(names))}'")

    def save(self):
        """Returns the revision of the snapshot."""
        self.sh(self.etcdctl([1], "snapshot save snapshot.db"))
        return json.loads(self.sh("etcdutl snapshot status snapshot.db -w json"))["revision"]

    def revision(self, host):
        return json.loads(self.sh(self.etcdctl([host], "get any -w json")))["header"]["revision"]

    def assert_recovered(self, hosts=THREE):
        """Starts the apiserver, if the test has stopped it."""
        self.assert_one_cluster(hosts)
        if self.nodes["apiserver"].poll() is not None:
            self.start_apiserver(hosts)
        self.await_maps("saved")
        self.create("new")
        self.await_maps("saved", "new")


class EtcdGuide(GuideCase):
    def restore_and_start(self, hosts, flags=""):
        """Only etcdutl is told the members."""
        for host in hosts:
            self.restore(host, hosts, "second", flags)
        for host in hosts:
            self.start_member(host, "name=m#")

    def test_a_revision_bump_refreshes_the_cache_of_a_running_apiserver(self):
        before, saved = self.revision(1), self.save()
        self.assertTrue(before <= saved <= self.revision(1))
        self.create("lost")
        self.await_maps("saved", "lost")
        self.lose(*THREE)
        self.restore_and_start(THREE, f"--bump-revision {BUMP} --mark-compacted")
        self.assert_recovered()
        for host in THREE:
            self.sh(self.etcdctl([host], f"get any --rev {saved + BUMP}"))
            self.says(self.etcdctl([host], f"get any --rev {saved + BUMP - 1}"), 1, "has been compacted")
            self.says(self.etcdctl([host], f"watch any --rev {saved + 1}"), 5, "has been compacted")

    def test_a_snapshot_without_a_quorum(self):
        self.assert_one_cluster(THREE)  # m1 has applied all writes
        self.lose(2, 3)
        self.eventually(self.etcdctl([1], "endpoint status -w json | jq -e '.[0].Status.leader | not'"))
        self.save()
        self.kill("apiserver")
        self.lose(1)
        self.restore_and_start(THREE)
        self.assert_recovered()
        self.stop_members()
        for host in THREE:
            self.start_member(host, "name=m#")
        self.assert_one_cluster(THREE)
        self.await_maps("saved", "new")  # a restart does not restore again

    def test_other_members_while_a_former_one_still_runs(self):
        self.save()
        self.create("lost")
        self.kill("apiserver")
        self.lose(1, 2)
        self.restore_and_start((1, 2, 4))
        self.assert_recovered((1, 2, 4))
        self.assertFalse(self.succeeds(self.etcdctl([3], "--command-timeout 2s put app/stray 1")))

    def test_a_copy_of_the_database_file(self):
        self.kill("apiserver")
        self.assert_one_cluster(THREE)
        self.stop_members()
        self.sh("cp data1/member/snap/db snapshot.db; rm -r data?")
        self.sh("etcdutl snapshot status snapshot.db")
        self.restore_and_start(THREE, "--skip-hash-check")
        self.assert_recovered()

    def test_a_copy_of_a_running_members_database_file(self):
        """kvbus has no data in that file while it runs, so no member may start from the copy."""
        self.kill("apiserver")
        if IS_CONTROL:
            self.eventually("cp data1/member/snap/db snapshot.db; grep -q configmaps/default/saved snapshot.db; etcdutl snapshot status snapshot.db")
            return
        self.sh("cp data1/member/snap/db snapshot.db")
        self.lose(*THREE)
        self.assertFalse(self.succeeds("etcdutl snapshot status snapshot.db"))
        self.says("etcdutl snapshot restore snapshot.db --data-dir data1 --skip-hash-check", 2, "is a placeholder without data")
        self.start_member(1, self.founding(THREE))
        self.assertEqual(self.nodes["m1"].wait(PATIENCE), 1)

    def test_a_forced_new_cluster(self):
        self.assert_one_cluster(THREE)
        self.kill("apiserver")
        self.lose(2, 3)
        for setting in ("force-new-cluster", ""):
            self.stop("m1")
            self.start_member(1, f"{self.founding(THREE)} {setting}")
            self.assert_one_cluster([1])
        self.join(2, [1])
        self.join(3, [1, 2])
        self.assert_recovered()


class KubernetesGuide(GuideCase):
    def save_and_stop(self):
        self.save()
        self.create("lost")
        self.kill("apiserver")
        self.stop_members()
        self.sh("rm -r data?")

    def test_a_restore_under_unchanged_flags(self):
        self.save_and_stop()
        for host in THREE:
            self.restore(host, THREE, "etcd-cluster", tool="etcdctl")
        self.start_founders(THREE)
        self.assert_recovered()

    def test_a_restore_that_names_no_members_on_the_first_host(self):
        """etcdutl records default=http://localhost:2380. kubeadm's first manifest lists only its own member."""
        self.save_and_stop()
        self.sh("etcdutl --data-dir data1 snapshot restore snapshot.db")
        self.start_founders([1])
        self.assert_one_cluster([1])
        member, _, name, *_ = self.sh(self.etcdctl([1], "member list")).split(", ")
        self.assertEqual(name, "m1")
        self.change_members([1], f"update {member} --peer-urls {for_host(self.peer_url, 1)}")
        self.join(2, [1])
        self.join(3, [1, 2])
        self.assert_recovered()

    def test_a_restore_that_names_no_members_on_all_hosts(self):
        """etcd splits into three clusters. kvbus takes the members from the flags."""
        self.save_and_stop()
        self.sh("for host in 1 2 3; do etcdutl --data-dir data$host snapshot restore snapshot.db; done")
        self.start_founders(THREE)
        if IS_CONTROL:
            for host in THREE:
                self.assert_one_cluster([host])
        else:
            self.assert_recovered()

    def test_snapshots_of_the_volumes(self):
        self.stop_all()  # a volume's snapshot holds what a crash leaves
        self.sh("mkdir volumes; cp -a data? volumes")
        self.start_founders(THREE)
        self.await_check(1, self.etcdctl([1], "put app/lost 1"))
        self.lose(*THREE)
        self.sh("cp -a volumes/* .")
        self.start_founders(THREE)
        self.assert_recovered()

    def test_replacing_a_failed_member(self):
        self.lose(1)
        self.await_check(2, self.etcdctl([2, 3], "endpoint health"))
        self.remove_member(1, [2, 3])
        self.join(4, [2, 3])
        self.assert_recovered((2, 3, 4))
