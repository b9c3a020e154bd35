"""A cluster with kvetcd, gRPC clients, and commands that run in the background."""
import subprocess

from etcd_api.fixture import EtcdCase, text_of
from etcd_api.grpc_client import Client
from everyday.fixture import BUILD, wait_for

ROOT_KEY = 'root-key = ".config/kvbus/kvctl.key"\n'


def preload(name):
    return str(BUILD / f"tests/system/libpreload_{name}.so")


def events_of(reply):
    return [f"{event.get('type', 'PUT')} {text_of(event['kv']['key'])}" for event in reply["events"]]


def revision_of(reply):
    return int(reply["header"]["revision"])


class DeploymentCase(EtcdCase):
    def client(self, node="n1"):
        client = Client(self.ports[node])
        self.addCleanup(client.channel.close)
        return client

    def serve_with_users(self, count=1, **options):
        """Returns root's client."""
        self.serve(count, keys=True, **options)
        self.sh("kvctl user passwd root --interactive=false", b"pw\n")
        return self.client().log_in("root")

    def begin_watch(self, client, **fields):
        stream = client.watch(**fields)
        self.assertEqual(stream.next().keys(), {"header", "created"})
        return stream

    def background(self, name, command):
        """Its output goes to NAME.log."""
        with (self.dir / f"{name}.log").open("ab") as output:
            self.nodes[name] = subprocess.Popen(["bash", "-c", "exec " + command], stdout=output, stderr=output, cwd=self.dir, env=self.env)
        return self.nodes[name]

    def wait_for_log(self, name, text):
        wait_for(lambda: text in self.log(name), lambda: text + self.logs())
