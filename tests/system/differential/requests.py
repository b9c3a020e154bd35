"""Seeded random requests of etcd's API, on few keys, so that they meet."""
import random

KEYS = [b"\0", b"a", b"a\0", b"a/1", b"a/2", b"b", b"b/1", b"c", b"d", b"\xff", b"\xff\xff"]  # Go sorts fewer than 12 items stably


class Requests(random.Random):
    now, compacted = 1, 0  # revisions of the store

    def chance(self, probability):
        return self.random() < probability

    def some(self, probability, **fields):
        return {name: value for name, value in fields.items() if self.chance(probability)}

    def key(self):
        return b"" if self.chance(0.003) else self.choice(KEYS)

    def span(self):
        return dict(key=self.key(), **self.some(0.5, range_end=self.choice(KEYS + [b"\0"] * 4)))

    def revision(self):
        if self.chance(0.5):
            return self.randint(self.compacted, self.now)
        return -1 if self.chance(0.1) else self.choice([self.now, self.compacted]) + self.randint(-1, 1)

    def lease(self):
        return self.choice([1, 1, 2, 2, 3, -5, 2**63 - 1])

    def value(self):
        return self.choice([b"", b"x", b"y", b"\xff\0", b"xx"])

    def range(self):
        bounds = {f"{end}_{kind}_revision": self.revision() for end in ("min", "max") for kind in ("mod", "create")}
        return (self.span() | self.some(0.1, serializable=True, keys_only=True, count_only=True, **bounds)
                | self.some(0.3, limit=self.randint(-1, 4), revision=self.revision(), sort_order=self.randrange(3), sort_target=self.randrange(5)))

    def put(self):
        return (dict(key=self.key(), value=self.value()) | self.some(0.25, lease=self.lease(), prev_kv=True)
                | self.some(0.05, ignore_value=True, ignore_lease=True))

    def delete_range(self):
        return (self.span() if self.chance(0.4) else dict(key=self.key())) | self.some(0.5, prev_kv=True)

    def comparison(self):
        operands = [dict(version=self.randint(-1, 3)), dict(create_revision=self.revision()), dict(mod_revision=self.revision()),
                    dict(value=self.value()), dict(lease=self.lease())]
        target = self.randrange(5)
        return self.span() | dict(target=target, result=self.randrange(4)) | (operands[target] if self.chance(0.9) else self.choice(operands))

    def txn(self, depth=0):
        def operations(most):
            kinds = self.choices(["range", "put", "delete_range", "txn"], [1, 2, 1, depth < 2], k=self.randint(0, most))
            return [{f"request_{kind}": self.txn(depth + 1) if kind == "txn" else getattr(self, kind)()} for kind in kinds]
        return dict(compare=[self.comparison() for _ in range(self.randrange(3))], success=operations(3), failure=operations(2))

    def watch(self):
        return (self.span() | self.some(0.6, start_revision=min(self.revision(), self.now))
                | self.some(0.3, prev_kv=True, filters=[self.randrange(2)], fragment=True, watch_id=7))

    def pick(self, *weighted):
        _, method, make = self.choices(weighted, [weight for weight, *_ in weighted])[0]
        return method, make()

    def of_data(self):
        """Returns a method and its request."""
        return self.pick(
            (25, "Range", self.range), (25, "Put", self.put), (6, "DeleteRange", self.delete_range), (30, "Txn", self.txn),
            (5, "LeaseGrant", lambda: dict(ID=self.lease(), TTL=self.choice([90_000, 100_000, 10**10]))),
            (2, "LeaseRevoke", lambda: dict(ID=self.lease())), (2, "LeaseKeepAlive", lambda: dict(ID=self.lease())),
            (2, "LeaseTimeToLive", lambda: dict(ID=self.lease(), keys=self.chance(0.7))), (1, "LeaseLeases", dict),
            (1, "Compact", lambda: dict(revision=self.revision())))


class UserRequests(Requests):
    """Well-formed ranges, so that permissions decide; and changes of roles."""

    def key(self):
        return self.choice(KEYS[1:9])

    def span(self):
        first, last = sorted(self.sample(KEYS[1:9], 2))
        return dict(key=first, **self.some(0.6, range_end=self.choice([last, last, b"\0"])))

    def of_roles(self):
        user, role = self.choice("abr"), self.choice("abr")
        return self.pick(
            (4, "RoleGrantPermission", lambda: dict(name=role, perm=dict(self.span(), permType=self.randrange(3)))),
            (3, "RoleAdd", lambda: dict(name=role)), (3, "UserGrantRole", lambda: dict(user=user, role=role)),
            (1, "RoleRevokePermission", lambda: dict(self.span(), role=role)), (1, "RoleDelete", lambda: dict(role=role)),
            (1, "UserRevokeRole", lambda: dict(name=user, role=role)), (1, "UserGet", lambda: dict(name=user)),
            (1, "UserList", dict), (1, "RoleList", dict), (1, "HashKV", dict))
