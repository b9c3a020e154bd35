"""For each resource, how an OverloadCase starts a cluster that is short of it, and the puts that use it up."""
from overload.fixture import IS_ETCD, NAMES
from overload.resources import limit_links, mount_slow_disks, share_one_core


class ScarceLink:
    value_bytes, in_flight = 100_000, 32

    def start_scarce(self):
        self.start_cluster()
        limit_links(self, 40)


class ScarceDisk:
    value_bytes, in_flight = 100_000, 32

    def start_scarce(self):
        disks = mount_slow_disks(self, NAMES, 10)
        self.start_cluster(flags_of=lambda name: [f"--data-dir={disks / name}/data"])
        for name in NAMES:
            (self.dir / f"{name}.etcd").symlink_to(disks / name / "data")


class ScarceProcessor:
    value_bytes, in_flight = 256, 1000

    def start_scarce(self):
        self.start_on_core([*share_one_core(self, 2), "nice", "-n", "5"])

    def start_on_core(self, prefix):
        self.start_cluster(prefix=lambda name: prefix)


class ScarceMemory:
    """A second of the overload is as large as the whole budget. etcd runs without one."""
    value_bytes, in_flight = 100_000, 32
    budget_mib = 128

    def start_scarce(self):
        self.start_cluster(*[f"--memory-budget={self.budget_mib}MiB"] * (not IS_ETCD))
        limit_links(self, 700)
