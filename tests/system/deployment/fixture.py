"""A cluster that serves etcd's API, and gRPC clients of it."""
from etcd_api.fixture import EtcdCase, text_of
from harness.cluster import BUILD

ROOT_KEY = 'root-key = ".config/kvbus/kvctl.key"\n'


def preload(name):
    return str(BUILD / f"tests/system/libpreload_{name}.so")


def events_of(reply):
    return [f"{event.get('type', 'PUT')} {text_of(event['kv']['key'])}" for event in reply["events"]]


def revision_of(reply):
    return int(reply["header"]["revision"])


class DeploymentCase(EtcdCase):
    def serve_with_users(self, count=1, **options):
        """Returns root's client."""
        self.serve(count, keys=True, **options)
        self.sh("kvctl user passwd root --interactive=false", b"pw\n")
        return self.client().log_in("root")

    def begin_watch(self, client, **fields):
        stream = client.watch(**fields)
        self.assertEqual(stream.next().keys(), {"header", "created"})
        return stream
