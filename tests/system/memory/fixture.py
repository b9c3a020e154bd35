"""A cluster whose nodes report their memory."""
import os
import re
import urllib.request

from harness.cluster import Cluster, wait_for
from harness.ports import reserve_ports

MIB = 1 << 20
MEGABYTES = int(os.environ.get("KVBUS_TEST_MEGABYTES", 0))
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def metrics_at(address):
    with HTTP.open(f"http://{address}/metrics", timeout=30) as page:
        return {name: float(value) for name, value in re.findall(r"^kvbus_(\w+) (\S+)$", page.read().decode(), re.M)}


class MeasuredCluster(Cluster):
    def begin(self, count, settings=""):
        names = [f"n{number}" for number in range(1, count + 1)]
        self.urls = dict(zip(names, self.configure_without_keys(names)))
        self.pages = {name: f"127.0.0.1:{reserve_ports(1)}" for name in names}
        for name in names:
            with (self.dir / name / "kvd.toml").open("a") as config:
                config.write(f'listen-http = "{self.pages[name]}"\nelection-timeout = "2s"\n{settings}\n')
        self.start_all(names)

    def metric(self, name, node="n1"):
        return metrics_at(self.pages[node])[name]

    def wait_for_metric(self, name, condition, node="n1"):
        wait_for(lambda: condition(self.metric(name, node)), lambda: f"{name}, which is {self.metric(name, node)}{self.logs()}")

    def mebibytes(self, figure, node="n1"):
        with open(f"/proc/{self.nodes[node].pid}/status") as status:
            return int(re.search(figure + r":\s+(\d+)", status.read())[1]) >> 10

    def load_command(self, keys, size, prefix="k"):
        clients = min(512, 4 * MIB // size)
        return f"kvbench load --endpoints $KVCTL_ENDPOINTS --prefix {prefix} --keys {keys} --value-size {size} --clients {clients}"

    def load(self, keys, size, prefix="k"):
        self.sh(self.load_command(keys, size, prefix))

    def revision(self):
        return int(re.search(r'"revision":(\d+)', self.sh("kvctl put last 1 -w json"))[1])
