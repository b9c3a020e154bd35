"""The simulated users. Each has a thread and a random stream, gives up on slow calls, and repeats them at another member."""
import time
from contextlib import closing
from dataclasses import replace
from functools import partial

from blackbox.history import OK, UNKNOWN, Call

KEYS = [f"data/{number}" for number in range(6)]
LONG_TTL = 3600
TIMEOUTS, PATIENT_TIMEOUTS = (0.005, 0.1, 0.3, 0.3, 1, 2), (0.005, 10, 10, 10)  # seconds
SHORT_TTLS, PATIENT_TTLS = (1, 2, 3), (3, 10)
RECONNECT_SECONDS = 3  # After a cut, a member usually finds the leader within this time.


class User:
    def __init__(self, recorder, random):
        self.api, self.recorder, self.random = recorder.api, recorder, random
        self.timeouts, self.ttls = TIMEOUTS, SHORT_TTLS

    def become_patient(self):
        """Lets a round reach its minimum on a machine that is too slow for the usual timeouts."""
        self.timeouts, self.ttls = PATIENT_TIMEOUTS, PATIENT_TTLS

    def run(self, role, stopped):
        self.stopped = stopped
        while self.pause(0.1):
            role(self)

    def pause(self, seconds_max):
        """Returns whether the round goes on."""
        return not self.stopped.wait(self.random.uniform(0, seconds_max))

    def call(self, kind, tries=3, first_member=None, **fields):
        call, member, timeout = Call(kind, **fields), None, self.random.choice(self.timeouts)
        for number in range(tries):
            others = [each for each in self.api.members if each != member] or [member]
            member = first_member if first_member and number == 0 else self.random.choice(others)
            result = self.api.send(replace(call, is_repeat=number > 0), member, timeout)
            if result.outcome != UNKNOWN or not self.pause(0.02 * number):
                break
            timeout = max(timeout, self.random.choice(self.timeouts))
        return result

    def unique(self):
        return self.random.randrange(1 << 60, 1 << 63)

    def recent_revision(self):
        return max(self.api.history.base + 1, self.recorder.revision - self.random.choice([0, 1, 5, 30, 200]))

    def write(self):
        (key, second_key), kind = self.random.sample(KEYS, 2), self.random.choice(["put", "put", "delete", "swap", "swap"])
        if kind == "swap":
            kvs = self.call("get", key=key).kvs
            self.call(kind, key=key, second_key=second_key, value=str(self.unique()), at=kvs[0].mod if kvs else 0)
        else:
            self.call(kind, key=key, value=str(self.unique()))

    def read(self):
        self.call("get", key=self.random.choice(["", "data/", *KEYS]), serializable=self.random.random() < 0.2,
                  at=self.recent_revision() if self.random.random() < 0.3 else 0)

    def compact(self):
        if self.pause(2) and (revision := self.recent_revision()) <= self.recorder.revision:
            self.call("compact", at=revision)
            for member in self.api.members:
                probe = Call(self.random.choice(["get", "compact"]), key=KEYS[0], at=revision - self.random.randrange(2))
                if probe.at > self.api.history.base:
                    self.api.send(probe, member, self.random.choice(self.timeouts))

    def watch(self):
        prefix, first = self.random.choice(["data/", "locks/", "mutex/", "idle/", KEYS[0]]), self.random.choice([0, self.recent_revision(), self.recent_revision()])
        members = self.api.members
        for member in self.random.sample(members, min(3, len(members))):
            stream = self.api.open_watch(member, self.api.range_of(prefix), first, self.random.uniform(0.2, 2), self.random.random() < 0.5)
            for reached, _ in self.api.follow(stream, member, prefix, first):
                first = reached + 1
            if not self.pause(0.3):
                break

    def grant(self, ttl):
        """Returns a lease that has its marker, or None. A grant is not repeated, since a late one would rightly bring an ended lease back."""
        lease = self.unique()
        if self.call("grant", tries=1, lease=lease, ttl=ttl).outcome == OK and self.call("put", key=f"leases/{lease}", lease=lease).outcome == OK:
            return lease
        return None

    def keep_lease(self):
        """Some renewals come just in time, and some too late."""
        ttl = self.random.choice(self.ttls)
        if lease := self.grant(ttl):
            for _ in range(self.random.randrange(6)):
                if self.pause(1.2 * ttl):
                    self.call(self.random.choice(["renew", "renew", "inspect"]), lease=lease)
            if self.random.random() < 0.3:
                self.call("revoke", lease=lease)
                self.call("renew", lease=lease)

    def contend(self, queue, acquire, release):
        if not (lease := self.grant(self.random.choice([2, LONG_TTL, LONG_TTL, LONG_TTL]))):
            return
        key = f"locks/{queue}/{lease:x}"
        while not self.stopped.is_set():
            hold = self.call(acquire, tries=6, key=key, lease=lease, value=str(self.unique()))
            if hold.outcome != OK:
                break
            self.pause(3 if hold.is_repeat else 0.3)  # long enough for the abandoned call to arrive
            # After an unknown outcome, the release could explain any later loss of this key.
            if self.random.random() < 0.2 or self.call(release, tries=1, key=key, lease=lease, at=hold.token).outcome != OK:
                break
            self.pause(0.5)
        self.revoke(lease)

    def revoke(self, lease):
        while self.call("revoke", lease=lease).outcome == UNKNOWN and self.pause(0.2):
            pass

    def await_change(self, key, revision):
        member = self.random.choice(self.api.members)
        stream = self.api.open_watch(member, self.api.range_of(key), revision + 1, self.random.uniform(0.2, 1))
        with closing(self.api.follow(stream, member, key, revision + 1)) as replies:
            any(events for _, events in replies)

    def lock_mutex(self, key, lease):
        """Follows Go's Mutex.Lock(): creates the key, and waits for the deletion of all earlier ones. Returns whether it holds the lock."""
        start, reply = time.monotonic(), self.call("enqueue", tries=6, key=key, lease=lease)
        if reply.outcome != OK:
            return False
        created = reply.revision if reply.wrote else reply.kvs[0].create
        is_first = reply.kvs[-1].create == created
        while not is_first and not self.stopped.is_set():
            if (reply := self.call("get", key="mutex/")).outcome != OK:
                continue
            if not any((kv.key, kv.create) == (key, created) for kv in reply.kvs):
                return False
            earlier = [kv for kv in reply.kvs if kv.create < created]
            if not (is_first := not earlier):
                self.await_change(max(earlier, key=lambda kv: kv.create).key, reply.revision)
        if is_first:
            self.api.history.calls.append(Call("mutex", key=key, lease=lease, start=start, end=time.monotonic()))
        return is_first

    def use_mutex(self):
        """An Unlock goes to a member without a leader if there is one. The next hold then lasts until that member could have sent it."""
        if not (lease := self.grant(self.random.choice([2, LONG_TTL, LONG_TTL, LONG_TTL]))):
            return
        key, leaderless = f"mutex/{lease:x}", None
        while not self.stopped.is_set() and self.lock_mutex(key, lease):
            while leaderless and self.api.history.leaderless_member() and self.pause(0.1):
                pass
            if leaderless:
                self.stopped.wait(RECONNECT_SECONDS)
            self.pause(0.3)
            leaderless = self.api.history.leaderless_member()
            if self.call("delete", tries=6, first_member=leaderless, key=key).outcome != OK or not leaderless and self.random.random() < 0.2:
                break
        self.revoke(lease)


QUEUES = [("lock", "unlock"), ("campaign", "resign")] * 2
ROLES = [*[User.write] * 3, *[User.read] * 2, User.compact, *[User.watch] * 3, *[User.keep_lease] * 3, *[User.use_mutex] * 2,
         *[partial(User.contend, queue=queue, acquire=acquire, release=release) for queue, (acquire, release) in enumerate(QUEUES)] * 2]
