"""A real kube-apiserver in front of members, and its ConfigMaps."""
import http.client
import json
import ssl
import time
from contextlib import closing

from etcd_member.kubernetes import apiserver_command
from harness.certificates import issue_host
from harness.cluster import wait_for
from harness.conditions import HOST
from harness.ports import reserve_ports

MAPS = "/api/v1/namespaces/default/configmaps"


class ApiServers:
    """A mixin for a MemberCase. An API server uses one member, and has that member's name."""

    def start_apiservers(self, names, first_map="first"):
        issue_host(self, "api")
        self.tls, self.api_ports = ssl.create_default_context(cafile=self.dir / "ca.crt"), {}
        for name in names:
            self.api_ports[name] = reserve_ports(1)
            self.background(f"api-{name}", f"{apiserver_command(self, f'http://{HOST}:{self.ports[name]}', 'api')} --bind-address {HOST} "
                            f"--secure-port {self.api_ports[name]} --advertise-address 192.0.2.1 --endpoint-reconciler-type none")
            wait_for(lambda: self.create(name, f"{first_map}-{name}"), self.logs)

    def request(self, name, body=None, timeout=30):
        """Returns None unless the request has succeeded."""
        with closing(http.client.HTTPSConnection(HOST, self.api_ports[name], timeout=timeout, context=self.tls)) as connection:
            try:
                connection.request("POST" if body else "GET", MAPS, body, {"Authorization": "Bearer token", "Content-Type": "application/json"})
                reply = connection.getresponse()
                return json.load(reply) if reply.status in (200, 201) else None
            except OSError:
                return None

    def create(self, name, map_name, timeout=30):
        return self.request(name, json.dumps({"metadata": {"name": map_name}}), timeout) and (map_name, time.monotonic())
