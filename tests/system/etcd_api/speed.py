"""etcd's API on kvbus and on etcd, side by side: python3 -B -m etcd_api.speed, in tests/system.

Three nodes each, and the load of tools/compare for etcd on both: 256 calls in flight on one connection to the leader.
"""
import argparse
import statistics
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path

from everyday.fixture import BUILD
from harness.ports import clusters, reserve_ports


class Etcd(clusters.Etcd):
    def __init__(self, tls):
        super().__init__(BUILD / "compare", reserve_ports(clusters.PORTS))
        self.tls, self.scheme = tls, "https" if tls else "http"

    def server_command(self, node):
        return [word.replace("client-urls=http", f"client-urls={self.scheme}") for word in super().server_command(node)] + self.tls

    def generate(self, workload, *flags, seconds=0):
        return super().generate(workload, *flags, f"--tls={bool(self.tls)}", seconds=seconds)


class Gateways(Etcd):
    """Starts its nodes too, whose CPU counts with its own."""
    name = "kvbus"

    def start_nodes(self, directory, cleanup):
        nodes = clusters.Kvbus(BUILD / "bin", reserve_ports(clusters.PORTS))
        nodes.start_nodes(directory, cleanup)
        self.nodes |= nodes.nodes
        for own, client in zip(nodes.clients, self.clients):
            log = directory / f"kvetcd-{client}.log"
            process = cleanup.enter_context(subprocess.Popen(
                [BUILD / "bin/kvetcd", f"--listen-client-urls={self.scheme}://{client}", f"--kvbus-endpoints=tcp://{own}", *self.tls],
                stderr=cleanup.enter_context(log.open("w"))))
            cleanup.callback(process.kill)
            self.nodes[log] = process


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=3)
    options = parser.parse_args()
    subprocess.run([Path(clusters.__file__).with_name("prepare"), "etcd"], check=True)
    print("| | kvbus, per second | etcd | | kvbus, us of CPU | etcd | |\n|---|" + "--:|" * 6)
    for has_tls in (False, True):
        with tempfile.TemporaryDirectory(dir=BUILD) as name, ExitStack() as cleanup:
            subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -keyout key -out crt".split(),
                           cwd=name, check=True, capture_output=True)
            tls = [f"--cert-file={name}/crt", f"--key-file={name}/key"] if has_tls else []
            sides = [Gateways(tls), Etcd(tls)]
            for side in sides:
                side.start(Path(name), cleanup)
            for workload in ("put", "get"):
                runs = {side: [] for side in sides}
                for side in sides * options.runs:
                    runs[side].append(side.measure(workload, options.seconds, "--clients=256"))
                    side.settle()
                (rate, etcd_rate), (cpu, etcd_cpu) = ([statistics.median(run[figure] for run in runs[side]) for side in sides]
                                                      for figure in ("ops_per_s", "server_cpu_us_per_op"))
                print(f"| {workload}{', TLS' * has_tls} | {rate:,.0f} | {etcd_rate:,.0f} | {rate / etcd_rate:.1f} x "
                      f"| {cpu:.1f} | {etcd_cpu:.0f} | 1/{etcd_cpu / cpu:.1f} |", flush=True)


main()
