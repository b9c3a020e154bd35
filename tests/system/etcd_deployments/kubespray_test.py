"""The lifecycle of Kubespray's etcd: the file tests and etcdctl calls of its playbooks."""
from etcd_deployments.configurations import CONFIGURATIONS
from etcd_deployments.fixture import CURL, HOSTS, THREE, DeploymentCase, by_variables, for_host
from harness.cluster import wait_for

ROLE = CONFIGURATIONS["kubespray"]
KEYS = ["app/saved"]


class Kubespray(DeploymentCase):
    def setUp(self):
        super().setUp()
        for host in THREE:
            self.start_service(host, THREE, "new")
        self.await_health(THREE)
        self.sh(self.etcdctl([1], "put app/saved 1"))

    def start_service(self, host, members, state="existing"):
        """Once the cluster has been healthy, every host has the state `existing`."""
        self.launch(host, by_variables(f"{ROLE.filled(self.initial_cluster(members))} initial-cluster-state={state}"))

    def await_health(self, inventory):
        self.await_check(1, ";".join(self.etcdctl(inventory, f"endpoint --cluster {what}") for what in ("status", "health")))

    def has_quorum(self):
        done = self.attempt(self.etcdctl(THREE, "endpoint health"))
        return done.stdout.count(b"is healthy") >= done.stderr.count(b"is unhealthy")

    def converge(self, inventory):
        """Starts the service on the new hosts, where it fails, and only then adds them one by one."""
        self.await_health(inventory)
        members = [host for host in inventory if self.member_id(host, inventory)]
        newcomers = [host for host in inventory if host not in members]
        for host in newcomers:
            self.start_service(host, inventory)
        wait_for(lambda: all(map(self.has_exited, newcomers)), lambda: f"the hosts that are no members to exit{self.logs()}")
        for host in newcomers:
            self.add_member(host, inventory)
            members.append(host)
            self.start_service(host, members)  # by systemd, while the playbook repeats its next call
            self.await_check(host, self.etcdctl(inventory, "member list | grep -w 10.0.0.#"))
            self.assert_one_cluster(members, KEYS)

    def test_a_restart_of_all_hosts_at_once(self):
        self.sh(self.etcdctl([1], "snapshot save snapshot.db"))
        for host in THREE:
            self.nodes[f"m{host}"].terminate()
        for host in THREE:
            self.stop(f"m{host}")
            self.start_service(host, THREE)
        for host in THREE:
            self.await_check(host, f"{CURL} {self.client_url}/health")
        self.assert_one_cluster(THREE, KEYS)

    def test_the_v2_backup_before_a_restart(self):
        self.sh("test -e data1/member; mkdir backup; ETCDCTL_API=2 etcdctl backup --data-dir data1 --backup-dir backup")
        self.assert_one_cluster(THREE, KEYS)

    def test_scaling_up_and_down(self):
        self.converge(HOSTS)
        repeat = self.etcdctl(HOSTS, for_host(f"member add m# --peer-urls={self.peer_url}", 4))
        wait_for(lambda: b"Peer URLs already exists" in self.attempt(repeat).stderr, lambda: str(self.attempt(repeat)))
        self.remove_member(2, [1])
        self.lose(2)
        self.assert_one_cluster((1, 3, 4), KEYS)

    def test_a_lost_disk(self):
        self.lose(3)
        self.await_check(1, self.etcdctl([1, 2], "endpoint health"))
        self.assertTrue(self.has_quorum())
        self.remove_member(3, THREE)
        self.converge(THREE)

    def test_a_lost_quorum(self):
        self.lose(2, 3)
        self.assertFalse(self.has_quorum())
        self.sh(self.etcdctl([1], "snapshot save snapshot.db"))
        self.stop("m1")
        self.sh("rm -r data1")
        self.restore(1, [1], "first", tool="etcdctl")
        self.sh("chown -R nobody data1")  # the service runs as root all the same
        self.start_service(1, [1])
        self.converge(THREE)
