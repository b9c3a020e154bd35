"""A cluster with authentication, and kvctl ui on it."""
import base64
import json
import re

from etcd_api.fixture import EtcdCase
from security.fixture import add_alice


def start_console(case, flags=""):
    """Returns its address."""
    name = f"ui{len(case.nodes)}"
    case.spawn(name, ["kvctl", "--command-timeout=30s", "ui", *flags.split()], "Open that address")
    return re.search(r"http://\S+", case.log(name))[0]


class ConsoleCase(EtcdCase):
    def found_cluster(self, count):
        self.start_all(self.configure(count, keys=True))
        add_alice(self)

    def store(self, values):
        self.sh("kvctl import", "".join(json.dumps({"key": base64.b64encode(key).decode(), "value": base64.b64encode(value).decode()})
                                        for key, value in values.items()).encode())

    def stored(self, prefix=""):
        """Maps each key to its value and version."""
        reply = json.loads(self.sh(f"kvctl get --prefix '{prefix}' -w json"))
        return {base64.b64decode(kv["key"]): (base64.b64decode(kv.get("value", "")), kv["version"]) for kv in reply.get("kvs", [])}
