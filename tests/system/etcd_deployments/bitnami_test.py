"""The lifecycle of Bitnami's chart with a root password: the file tests, log waits and etcdctl calls of its image's scripts."""
import re
from pathlib import Path

from etcd_deployments.configurations import CONFIGURATIONS
from etcd_deployments.fixture import HOSTS, THREE, DeploymentCase, by_variables
from harness.cluster import PATIENCE, wait_for
from harness.processes import unit_of

CHART = CONFIGURATIONS["bitnami_chart"]
CONNECTED = "established TCP streaming connection with remote peer"
EXCLUDED = ('the member has been permanently removed from the cluster|ignored streaming request; ID mismatch|'
            '"error":"cluster ID mismatch"|"level":"fatal"')
EXISTING = "ETCD_INITIAL_CLUSTER_STATE=existing"
LOOPBACK = "http://127.0.0.1:2379"
KEYS = ["app/saved"]


class Bitnami(DeploymentCase):
    client_url, peer_url = CHART.client_url, CHART.peer_url

    def setUp(self):
        super().setUp()
        self.pods, self.recovers_from_disasters = THREE, False
        self.env["ETCDCTL_USER"] = "root:secret"  # also before that user exists
        self.sh(f"{CHART.preparation}; mkdir -m 2775 data{{1,2,3,4}}; echo 10.0.0.1 service.test >>hosts")
        self.start_pods(*THREE)
        self.await_check(1, self.etcdctl(THREE, "put app/saved 1"))

    def start_server(self, host, *variables):
        *environment, program = by_variables(CHART.filled(self.initial_cluster(self.pods)))
        self.launch(host, [*environment, *variables, program])

    def stop_server(self, host):
        """The scripts find the server by its command line, and cannot cope with two matches."""
        lines = [Path(f"/proc/{pid}/cmdline").read_text() for pid in unit_of(self.nodes[f"m{host}"])]
        self.assertEqual(sum(line.startswith("etcd") for line in lines), 1, lines)
        self.stop(f"m{host}")

    def others_are_healthy(self, host):
        return 2 * sum(self.succeeds(self.etcdctl([pod], "endpoint health")) for pod in self.pods if pod != host) >= len(self.pods)

    def is_still_a_member(self, host):
        """Runs the server until its log tells."""
        name = f"m{host}"
        known = len(self.log(name))
        self.start_server(host)
        wait_for(lambda: re.search(f"{CONNECTED}|{EXCLUDED}", self.log(name)[known:]), lambda: f"a line about membership{self.logs()}")
        if re.search(EXCLUDED, self.log(name)[known:]):  # The server may be exiting by itself, with an error.
            self.nodes[name].terminate()
            self.nodes.pop(name).wait(PATIENCE)
            return False
        self.stop(name)
        return True

    def enrol(self, host):
        if self.member_id(host, self.pods):
            self.remove_member(host, self.pods)
        variables = self.add_member(host, self.pods)
        self.sh(f"mkdir -p data{host}; cat >data{host}/new_member_envs", "\n".join(variables).encode())
        return variables

    def prepare_volume(self, host):
        """Returns further variables for the server."""
        if not any((self.dir / f"data{host}").iterdir()):
            return self.enrol(host) if self.succeeds(self.etcdctl(self.pods, "endpoint status --cluster")) else []
        self.sh(f"[[ $(stat -c %a data{host}) == *700 ]] || chmod -R 700 data{host}")
        if not self.others_are_healthy(host):
            if self.recovers_from_disasters:
                self.sh(f"rm -r data{host}")
                self.restore(host, self.pods, "first", tool="etcdctl")
            return []
        if self.is_still_a_member(host):
            return [EXISTING]
        self.sh(f"rm -r data{host}")
        return self.enrol(host)

    def start_containers(self, hosts):
        """Returns False if a server exits. Until authentication is on, clients can connect only by loopback."""
        variables = {host: self.prepare_volume(host) for host in hosts}
        secluded = [host for host in hosts if host == 1 or EXISTING not in variables[host]]
        etcdctl = f"etcdctl --endpoints {LOOPBACK}"
        is_enabled = f"{etcdctl} auth status | grep 'Authentication Status: true'"
        for host in secluded:
            self.start_server(host, *variables[host], f"ETCD_LISTEN_CLIENT_URLS={LOOPBACK}")
        if 1 in secluded and self.survives_until(1, f"{etcdctl} member list; {etcdctl} auth status"):
            self.sh(self.on(1, f"{is_enabled} || {{ {etcdctl} user add root --interactive=false <<<secret;"
                               f"{etcdctl} user grant-role root root; {etcdctl} auth enable; }}"))
        if not all(self.survives_until(host, is_enabled) for host in secluded):
            return False
        for host in secluded:
            self.stop_server(host)
        for host in hosts:
            self.start_server(host, *variables[host])
        return all(self.survives_until(host, self.etcdctl([host], "endpoint health")) for host in hosts)

    def start_pods(self, *hosts):
        self.assertTrue(self.start_containers(hosts), self.logs())

    def scale_to(self, pods, url):
        """Removes the members that the chart no longer lists. Kubernetes repeats a hook that fails."""
        surplus = self.etcdctl(pods, f"member list | awk -F ', ' '$3 !~ /^m[1-{len(pods)}]$/ {{print $1}}'", url)
        self.eventually(f"{surplus} | xargs -rn1 {self.etcdctl(pods, 'member remove', url)}")
        for host in self.pods[len(pods):]:
            self.stop(f"m{host}")
        added, self.pods = pods[len(self.pods):], pods
        self.start_pods(*added)
        self.assert_one_cluster(pods, KEYS)

    def test_restarts_keep_the_members(self):
        members = self.sh(self.etcdctl(THREE, "member list"))
        for hosts in ([3], [2], [1], THREE):
            for host in hosts:
                self.stop_server(host)
            self.start_pods(*hosts)
        self.assert_one_cluster(THREE, KEYS)
        self.assertEqual(self.sh(self.etcdctl(THREE, "member list")), members)

    def test_scaling_up_down_and_up_on_the_old_volume(self):
        for pods in (HOSTS, THREE, HOSTS):
            self.scale_to(pods, self.client_url)

    def test_the_hook_before_an_upgrade_calls_the_peer_ports(self):
        self.scale_to((1, 2), self.peer_url)

    def test_a_pod_that_was_removed_while_down(self):
        self.stop_server(3)
        self.remove_member(3, [1, 2])
        self.start_pods(3)
        self.assert_one_cluster(THREE, KEYS)

    def test_a_lost_volume(self):
        """The pod's own endpoint does not answer, so its first container takes the cluster for new."""
        self.lose(3)
        self.sh("mkdir data3")
        self.await_check(1, self.etcdctl([1, 2], "endpoint health"))
        if not self.start_containers([3]):
            self.start_pods(3)
        self.assert_one_cluster(THREE, KEYS)

    def test_disaster_recovery(self):
        for command in ("user add alice:secret", "endpoint health", "snapshot save snapshot.db", "put app/lost 1"):
            self.sh(self.etcdctl([1], command))
        self.stop_all()
        self.recovers_from_disasters = True
        self.start_pods(*THREE)
        self.assert_one_cluster(THREE, KEYS)
        self.assertEqual(self.sh(self.etcdctl(THREE, "user list")).split(), ["alice", "root"])
        self.says("env -u ETCDCTL_USER " + self.etcdctl(THREE, "get app/saved"), 1, "user name is empty")
