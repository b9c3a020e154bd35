"""The data and load of a Kubernetes cluster with 5,000 nodes for 20 minutes, with a compaction and a kill -9 each minute.

apiservers.go makes the load, and checks the events and the data. It compacts to the revision of one minute before, where
kube-apiserver's default is five, so a watch has less time to resume. Member m1 is never killed, so no restart hides its growth.
KVBUS_TEST_SCALE, from 0.05 to 1, shrinks the data and the length of a minute alike. The rates stay."""
import json
import os
import select
import subprocess
import threading
import time
from pathlib import Path
from statistics import median

from etcd_api.go_program import build_go_program
from etcd_member.fixture import NAMES, READY, MemberCase
from harness.cluster import BOUNDS_SPEED, PATIENCE, wait_for

SCALE = float(os.environ.get("KVBUS_TEST_SCALE", 1))
MINUTE = 60 * SCALE
MINUTES = 20
WATCHES_RETURN = 2 + MINUTE / 6  # seconds between a slow restart and the compaction of what its watches need
DEADLINE = 15 * PATIENCE  # for steps that move all the data
SPARED = "m1"
KILLS = [("leader", "m3"), ("leader", "m2"), ("follower", "m3"), ("follower", "m2")]
FLAGS = [f"--watch-progress-notify-interval={int(5000 * SCALE)}ms"]  # as kubeadm sets it
BUDGET = "4GiB"  # by deploy/SIZING.md, for 1.8 GiB of objects and ten minutes of their history
TOTAL_MIB_MAX = 14 * 1024
RATE = 500 + 100 + 17 + 100 + 2000 / 60  # leases, pods, nodes, events, and the bursts of pods
# A minute adds about 100 MiB of history, and its compaction frees as much. Half of that is allowed between the early and the
# late minutes, which are 12 minutes and 540,000 writes apart: so a leak of 100 bytes per write fails the test.
GROWTH_MIB_MAX = 50
EARLY, LATE = slice(4, 8), slice(16, 20)  # both have each kind of kill once


def resident_mib(pid):
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20


def level_of(name, minutes, part):
    """The member's RSS in those minutes in which it is not killed, without the history that the compactor leaves it.

    That history is longer when slow restarts stretch the minutes. The load counts it, so a member cannot explain a leak away."""
    return median(now["memory"][name] - (before["replaced"] + now["replaced"] / 2) / 2**20
                  for before, now in list(zip([None, *minutes], minutes))[part] if now["victim"] != name)


class LargeCluster(MemberCase):
    def start_apiservers(self):
        program = build_go_program(Path(__file__).with_name("apiservers.go"))
        endpoints = [f"127.0.0.1:{self.ports[name]}" for name in NAMES]
        with (self.dir / "go.log").open("w") as log:
            self.nodes["go"] = self.enterContext(subprocess.Popen(["setpriv", "--pdeathsig=KILL", program, str(SCALE), *endpoints],
                                                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0))
        self.addCleanup(self.kill, "go")
        self.assertEqual(self.answer(), b"ready\n")

    def answer(self):
        output = self.nodes["go"].stdout
        line = select.select([output], [], [], DEADLINE)[0] and output.readline()
        self.assertTrue(line, "the load has failed or hangs" + self.logs())
        return line

    def assert_all_run(self):
        for name, process in self.nodes.items():
            if process.poll() is not None:
                self.fail(f"{name} has ended with status {process.returncode}{self.logs()}")

    def compact_and_tally(self):
        self.assert_all_run()
        self.nodes["go"].stdin.write(b"\n")
        return json.loads(self.answer())

    def memory_of(self, name):
        """In MiB; 0 while it is down."""
        try:
            return resident_mib(self.nodes[name].pid)
        except OSError:
            return 0

    def start_sampling(self):
        """Returns a list that gets the memory of all members, 120 times a minute."""
        samples, done = [], threading.Event()

        def sample():
            while not done.wait(MINUTE / 120):
                samples.append({name: self.memory_of(name) for name in NAMES})
        thread = threading.Thread(target=sample)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(done.set)
        return samples

    def leads(self, name):
        return self.metric(name, "etcd_server_is_leader") == 1

    def make_leader(self, name):
        for leader in filter(self.leads, set(NAMES) - {name}):
            self.ctl(leader, f"move-leader {self.members(leader)[name]['ID']:x}")
        self.await_metric(name, "etcd_server_is_leader", bool)

    def crash(self, name):
        """Returns the seconds until the member is ready again."""
        began, known = time.monotonic(), len(self.log(name))
        self.nodes[name].kill()
        self.nodes[name].wait()
        self.run_member(name, *self.first_start(name, NAMES), *FLAGS, wait=False)
        while READY not in self.log(name)[known:]:
            self.assert_all_run()
            self.assertLess(time.monotonic() - began, DEADLINE, self.logs())
            time.sleep(0.1)  # the polling interval
        return time.monotonic() - began

    def run_minute(self, minute, samples):
        began, first_sample = time.monotonic(), len(samples)
        role, victim = KILLS[minute % len(KILLS)]
        if role == "leader" or self.leads(victim):
            self.make_leader(victim if role == "leader" else SPARED)
        led = self.leads(victim)
        down = self.crash(victim)
        time.sleep(max(WATCHES_RETURN, began + MINUTE - time.monotonic()))  # The load runs for a set time.
        state = self.metric(SPARED, "etcd_mvcc_db_total_size_in_use_in_bytes") / 2**20
        tally = self.compact_and_tally()
        seconds = time.monotonic() - began
        memory = {name: median(sample[name] for sample in samples[first_sample:]) for name in NAMES}
        print(f"minute {minute + 1:2} ({seconds:.0f} s): killed {'leader' if led else 'follower'} {victim}, ready in {down:.1f} s; "
              f"{tally['writes'] / seconds:.0f} writes/s, slowest {tally['slowest_ms']} ms, {tally['retries']} retries; "
              f"{tally['events']} events, {tally['resumed']} watches resumed; state {state:.0f} MiB, "
              f"median RSS {' '.join(f'{each:.0f}' for each in memory.values())} MiB", flush=True)
        return tally | {"seconds": seconds, "victim": victim, "led": led, "memory": memory}

    def verify_data(self):
        self.nodes["go"].stdin.close()
        revision = int(self.answer())
        replies = []

        def are_at_one_revision():  # a member hashes only its present revision, and events still expire
            replies[:] = [json.loads(self.ctl(name, "endpoint hashkv -w json"))[0]["HashKV"] for name in NAMES]
            revisions = {reply["header"]["revision"] for reply in replies}
            return len(revisions) == 1 and min(revisions) >= revision
        wait_for(are_at_one_revision, lambda: f"one revision in {replies}")
        hashes = [reply["hash"] for reply in replies]
        print(f"{self.log('go')}hashes at revision {replies[0]['header']['revision']}: {hashes}", flush=True)
        self.assertEqual(len(set(hashes)), 1)

    def test_no_event_is_lost_and_memory_is_level(self):
        self.env["KVD_MEMORY_BUDGET"] = BUDGET
        self.bootstrap(NAMES, *FLAGS)
        samples, began = self.start_sampling(), time.monotonic()
        self.start_apiservers()
        print(f"{self.compact_and_tally()['writes']} writes and three lists took {time.monotonic() - began:.0f} s", flush=True)
        minutes = [self.run_minute(minute, samples) for minute in range(MINUTES)]
        self.verify_data()

        total = {field: sum(minute[field] for minute in minutes) for field in ("writes", "events", "resumed", "seconds", "led")}
        rate, peak = total["writes"] / total["seconds"], max(sum(sample.values()) for sample in samples)
        early, late = ({name: level_of(name, minutes, part) for name in NAMES} for part in (EARLY, LATE))
        print(f"{total['writes']} writes in {total['seconds']:.0f} s: {rate:.0f}/s of {RATE:.0f}/s; {total['events']} events; "
              f"{total['resumed']} watches resumed; {total['led']} leaders killed; all members together took up to {peak:.0f} MiB")
        for name in NAMES:
            print(f"{name}: RSS without history {early[name]:.0f} MiB early, {late[name]:.0f} MiB late; "
                  f"peak RSS {max(sample[name] for sample in samples):.0f} MiB")
        self.assertGreaterEqual(total["led"], MINUTES / 3)
        self.assertTrue(all(minute["resumed"] for minute in minutes), "a kill has met no watch")
        self.assertLess(peak, TOTAL_MIB_MAX)
        for name in NAMES:
            self.assertLess(late[name] - early[name], GROWTH_MIB_MAX, name)
        if BOUNDS_SPEED:
            self.assertGreater(rate, 0.95 * RATE)
