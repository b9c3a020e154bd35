"""Follows the objects at one path of kube-apiserver as client-go does: it lists once, and then resumes each watch at the last version that it saw."""
import json
import ssl
import threading
import urllib.request

EVENTS_PER_WATCH = 7  # kube-apiserver also ends a watch in a burst.


class Informer:
    def __init__(self, url, ca_file):
        self.url, self.context = url, ssl.create_default_context(cafile=ca_file)
        self.context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.is_stopped = False
        self.thread = threading.Thread(target=self.follow)

    def __enter__(self):
        self.list()
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_stopped = True
        self.thread.join()

    def open(self, query):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.context))
        return opener.open(urllib.request.Request(f"{self.url}?{query}", headers={"Authorization": "Bearer token"}), timeout=30)

    def list(self):
        with self.open("") as reply:
            listed = json.load(reply)
        self.names = {each["metadata"]["name"] for each in listed["items"]}
        self.version = listed["metadata"]["resourceVersion"]

    def follow(self):
        while not self.is_stopped:
            with self.open(f"watch=1&timeoutSeconds=1&allowWatchBookmarks=true&resourceVersion={self.version}") as events:
                for _, line in zip(range(EVENTS_PER_WATCH), events, strict=False):
                    self.take(json.loads(line))

    def take(self, event):
        if event["type"] == "ERROR":
            return self.list()
        metadata = event["object"]["metadata"]
        self.version = metadata["resourceVersion"]
        if event["type"] != "BOOKMARK":
            self.names = self.names - {metadata["name"]} if event["type"] == "DELETED" else self.names | {metadata["name"]}
