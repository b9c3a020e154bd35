"""The command and the probes of the shipped StatefulSet, on pods that have only IPv6 addresses."""
import yaml

from etcd_deployments.fixture import CURL, IS_CONTROL, THREE, DeploymentCase
from harness.certificates import issue_host
from kvd.fixture import SOURCE

DOMAIN = "kvbus-peers.test.svc"


class Ipv6Only(DeploymentCase):
    client_url = f"https://m#.{DOMAIN}:2379"

    def setUp(self):
        super().setUp()
        *_, statefulset = yaml.safe_load_all((SOURCE / "deploy/kubernetes/statefulset.yaml").read_text())
        self.container = statefulset["spec"]["template"]["spec"]["containers"][0]
        issue_host(self, "tls", f"DNS:kvbus,DNS:*.{DOMAIN}", common_name="kvbus-member")
        (self.dir / "hosts").write_text("".join(f"fd00::{host} kvbus-{host - 1}.{DOMAIN} m{host}.{DOMAIN}\n" for host in THREE))
        for host in THREE:
            self.sh(self.on(host, "ip -4 address flush dev eth0; ip address add fd00::#/64 dev eth0 nodad"))

    def start_pod(self, host):
        flags = " ".join(self.container["command"][1:])
        for old, new in {"$(POD)": f"kvbus-{host - 1}", "$(DOMAIN)": DOMAIN, "/var/lib/kvbus": "data#", "/tls/": ""}.items():
            flags = flags.replace(old, new)
        if IS_CONTROL:  # the StatefulSet has this flag's name in etcd 3.6
            flags = flags.replace("--peer-skip", "--experimental-peer-skip")
        self.launch(host, ["etcd", *flags.split()])

    def await_probes(self, host):
        ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            get = self.container[probe]["httpGet"]
            self.await_check(host, f"{CURL} 'http://[fd00::#]:{ports[get['port']]}{get['path']}'")

    def test_three_pods_start_and_restart(self):
        for host in THREE:
            self.start_pod(host)
        self.await_check(1, self.etcdctl(THREE, "put app/saved 1"))
        for host in THREE:
            self.await_probes(host)
        for host in THREE:
            self.stop(f"m{host}")
            self.start_pod(host)
            self.await_probes(host)
        self.assert_one_cluster(THREE, ["app/saved"])
