#!/usr/bin/python3
"""Stands where etcd's tests expect the program etcd: takes its flags, and runs a kvd with its kvetcd.

The cluster is as a new etcd: no user root, authentication off, and everybody may change that.
KVBUS_TEST_BIN has the programs, and KVBUS_TEST_SHARED is a directory for the keys that a cluster's nodes share.
"""
import argparse
import ctypes
import fcntl
import hashlib
import os
import signal
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

BIN = Path(os.environ["KVBUS_TEST_BIN"])
PASSED_ON = ["listen-client-urls", "cert-file", "key-file", "trusted-ca-file", "client-crl-file", "cipher-suites",
             "watch-progress-notify-interval", "max-concurrent-streams", "quota-backend-bytes", "max-request-bytes"]
TIMES = ["election-timeout", "heartbeat-interval"]  # in milliseconds, for kvd
SWITCHES = ["auto-tls", "client-cert-auth"]


def end_with_parent():
    """A test that panics leaves its servers."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG


def as_user(number):
    """Rules of the network can then tell its packets from those of other stand-ins. It reads their files all the same."""
    rights = "+dac_override,+fowner"
    return ["setpriv", f"--reuid={number}", f"--inh-caps={rights}", f"--ambient-caps={rights}", "--pdeathsig=KILL"] if number else []


def address_of(peer_url, distance=0):
    return f"tcp://127.0.0.1:{urlsplit(peer_url).port + distance}"


def kvctl(*words, **options):
    subprocess.run([BIN / "kvctl", "--command-timeout=30s", "--dial-timeout=30s", *words], env={}, check=True,
                   stdout=subprocess.DEVNULL, preexec_fn=end_with_parent, **options)


def node_key(name, peers, founders):
    keys = Path(os.environ["KVBUS_TEST_SHARED"], hashlib.sha256(repr(sorted(founders.items())).encode()).hexdigest()[:16])
    places = {node: f"{node}={address_of(url, 2)}" for node, url in peers.items()}
    with open(f"{keys}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not keys.exists():
            kvctl("keys", "create", "--dir", keys, *places.values())
            for file in keys.glob("*/kvd.key"):
                file.write_text("".join(line for line in file.open() if not line.startswith("root =")))
        if not (keys / name).exists():
            kvctl("--keys", keys / min(founders) / "kvd.key", "keys", "add", "--dir", keys, places[name])
    return keys / name / "kvd.key"


def add_user(name, role, key, directory):
    if not (directory / f"{name}.key").exists():
        kvctl("--keys", key, "user", "add", name, cwd=directory)
        kvctl("--keys", key, "user", "grant-role", name, role)


def take_over_restored(directory):
    """Unlike kvbus-etcd, kvd does not start from what etcdctl has restored. etcd's format has no keys, so add_user starts anew."""
    if (directory / "member/snap/db").exists() and not (directory / "kvd").exists():
        kvctl("snapshot", "restore", "member/snap/db", "--without-users", "--data-dir", "kvd", cwd=directory)


def run(flags, children):
    peers = dict(member.split("=") for member in flags["initial-cluster"].split(","))
    name, directory = flags["name"], Path(flags["data-dir"]).resolve()
    directory.mkdir(parents=True, exist_ok=True)
    for parent in directory.parents:  # RocksDB asks access(2), which heeds no capability
        if parent.is_relative_to(os.environ["KVBUS_TEST_SHARED"]):
            parent.chmod(0o755)
    take_over_restored(directory)
    founders = {node: url for node, url in peers.items() if node != name or flags["initial-cluster-state"] != "existing"}
    key = node_key(name, peers, founders)
    endpoints = [address_of(url, 2) for node, url in sorted(peers.items(), key=lambda peer: peer[0] != name)]
    cluster = (["--initial-cluster", ",".join(f"{node}={address_of(url)}" for node, url in peers.items())] if name in founders else
               ["--join", ",".join(endpoints[1:]), "--advertise-peer", f"tcp://{urlsplit(peers[name]).netloc}"])
    children.append(subprocess.Popen(
        [*as_user(flags["user-id"]), BIN / "kvd", "--name", name, "--data-dir", directory / "kvd", "--keys", key, "--log-level", "error",
         "--listen-client", endpoints[0], "--listen-peer", address_of(peers[name]), *cluster,
         "--advertise-etcd", flags["advertise-client-urls"], "--max-txn-ops", flags["max-txn-ops"] or "128",
         "--max-request-bytes", flags["max-request-bytes"] or "1572864",
         *(f"--{flag}={flags[flag]}ms" for flag in TIMES if flags[flag])], preexec_fn=end_with_parent))
    add_user(f"kvetcd-{name}", "gateway", key, directory)
    add_user(f"admin-{name}", "root", key, directory)
    passed = [f"--{flag}={flags[flag]}" for flag in PASSED_ON if flags[flag]] + [f"--{flag}" for flag in SWITCHES if flags[flag]]
    children.append(subprocess.Popen(
        [*as_user(flags["user-id"]), BIN / "kvetcd", *passed, "--kvbus-endpoints", ",".join(endpoints),
         "--gateway-key", directory / f"kvetcd-{name}.key", "--root-key", directory / f"admin-{name}.key"],
        stderr=subprocess.PIPE, text=True, preexec_fn=end_with_parent))
    for line in children[1].stderr:
        print(line, end="", flush=True)
        if " serves " in line:
            print("enabled capabilities for version\npublished", flush=True)


def main():
    end_with_parent()
    parser = argparse.ArgumentParser(allow_abbrev=False)
    for flag in ["name", "data-dir", "initial-cluster", "initial-cluster-state", "advertise-client-urls", "max-txn-ops",
                 "user-id", *TIMES, *PASSED_ON]:
        parser.add_argument(f"--{flag}", dest=flag)
    for flag in SWITCHES:
        parser.add_argument(f"--{flag}", dest=flag, action="store_true")
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGQUIT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit())
    children = []
    try:
        run(vars(parser.parse_known_args()[0]), children)
    finally:
        for child in reversed(children):
            child.kill()
            child.wait()


main()
