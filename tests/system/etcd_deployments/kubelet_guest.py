"""Linux guests in QEMU, with Debian's kernel, containerd and runc. A guest needs no KVM, and reaches only a second guest."""
import base64
import re
import shutil
import socket
import subprocess
import time
from pathlib import Path

from harness.cluster import BUILD

SOURCE = Path(__file__).resolve().parents[3]
PACKAGES = BUILD / "guest"
LOADER = "/lib64/ld-linux-x86-64.so.2"
PAUSE = "localhost/pause:1"
CRI_SOCKET = "unix:///run/containerd/containerd.sock"
MODULES = "overlay virtio_ring virtio virtio_pci_modern_dev virtio_pci_legacy_dev virtio_pci failover net_failover virtio_net".split()
GUEST_PATIENCE = 900  # seconds; emulation is over ten times slower than the host

# The kernel's command line sets `name` and `address`. The second serial port takes one script a line, in base64.
INIT = f"""#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/usr/local/bin:/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs devtmpfs /dev
mkdir -p /dev/shm /dev/pts
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /run
mount --make-rshared /
for module in {' '.join(MODULES)}; do insmod /modules/$module; done
hostname $name
echo "127.0.0.1 localhost $name" >/etc/hosts
ip link set lo up
ip link set eth0 up
ip address add $address/24 dev eth0
ip route add default dev eth0
exec 3<>/dev/ttyS1
stty raw -echo <&3
echo 'END 0' >&3
while read -r line; do
    echo "$line" | base64 -d >/run/script
    sh -e /run/script </dev/null >/run/output 2>&1 3>&-
    status=$?
    base64 -w0 /run/output
    echo "END $status"
done <&3 >&3
"""


def unpacked_packages():
    if not (PACKAGES / "usr/bin/containerd").exists():
        needed = subprocess.check_output(["apt-cache", "depends", "linux-image-cloud-amd64"], text=True)
        kernel = re.search(r"Depends: (linux-image-\S+)", needed)[1]
        subprocess.run(["bash", "-ec", 'source tools/lib.sh; unpack_packages "$@"', "-", PACKAGES, kernel, "busybox-static", "runc", "containerd"],
                       cwd=SOURCE, check=True)
    return PACKAGES


def unpacked(pattern):
    return next(path for path in unpacked_packages().rglob(pattern) if path.is_file())


def install(program, root, directory="usr/local/bin"):
    """Copies the host's libraries too."""
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", program], capture_output=True, text=True).stdout)
    libraries.append(LOADER)  # Kubernetes' programs need the loader, although ldd calls them static.
    for source, target in ((program, root / directory / Path(program).name), *((each, root / each[1:]) for each in libraries)):
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, target)


def image_name(repository, tag):
    return f"{repository}/etcd:{tag}"


class GuestRoot:
    """The files with which each guest of a test begins."""

    def __init__(self, case):
        self.case, self.path = case, case.dir / "root"
        for directory in "dev proc sys run tmp etc var/log images modules".split():
            (self.path / directory).mkdir(parents=True)
        busybox = unpacked("bin/busybox")
        install(busybox, self.path, "bin")
        for program in ("bin/containerd", "bin/containerd-shim-runc-v2", "bin/ctr", "*bin/runc"):
            install(unpacked(program), self.path)
        install(shutil.which("curl"), self.path)
        for module in MODULES:
            shutil.copy(unpacked(f"{module}.ko*"), self.path / "modules" / module)
        for name, text in {"init": INIT, "etc/resolv.conf": "", "etc/machine-id": "1" * 32,
                           "etc/passwd": "root:x:0:0::/:/bin/sh\n", "etc/group": "root:x:0:\n",
                           "containerd.toml": f'version = 2\n[plugins."io.containerd.grpc.v1.cri"]\nsandbox_image = "{PAUSE}"\n'}.items():
            (self.path / name).write_text(text)
        (self.path / "init").chmod(0o755)
        self.add_image(PAUSE, busybox, "busybox", "sleep", "inf")

    def add_image(self, name, program, *command):
        install(program, self.case.dir / "layer")
        self.case.sh(f"""umoci init --layout layout; umoci new --image layout:1; umoci insert --image layout:1 layer /
            umoci config --image layout:1 --config.env PATH=/usr/local/bin {' '.join(f'--config.cmd {word}' for word in command)}
            skopeo copy -q oci:layout:1 docker-archive:root/images/{program.name}.tar:{name}; rm -r layer layout""")

    def add_kvbus_image(self, name):
        subprocess.run([SOURCE / "deploy/bundle/make_bundles.sh", BUILD, self.case.dir], check=True)
        self.case.sh(f"skopeo copy -q oci-archive:kvbus-etcd-oci.tar docker-archive:root/images/kvbus.tar:{name}")


class Guest:
    """Guest 2 is linked to guest 1, which must boot first."""

    def __init__(self, case, number=1):
        self.case, self.number = case, number
        self.name, self.address = f"cp{number}", f"10.0.0.{number}"

    def boot(self, root):
        """Returns once containerd has the images of `root`."""
        name = self.name
        self.case.sh(f"mkfs.ext4 -q -d {root.path} {name}.disk 4G")
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(str(self.case.dir / f"{name}.serial"))
            listener.listen()
            listener.settimeout(GUEST_PATIENCE)
            self.case.spawn(name, [
                "qemu-system-x86_64", "-accel", "tcg", "-cpu", "Westmere,+rdrand", "-smp", "2", "-m", "2G",
                "-nodefaults", "-no-reboot", "-display", "none", "-serial", "file:/dev/stdout", "-serial", f"unix:{name}.serial",
                "-kernel", unpacked("vmlinuz-*"), "-drive", f"file={name}.disk,format=raw,if=none,id=disk,cache=unsafe",
                "-device", "nvme,drive=disk,serial=1",
                "-netdev", f"stream,id=link,addr.type=unix,addr.path=link,server={'on' if self.number == 1 else 'off'}",
                "-device", f"virtio-net-pci,netdev=link,romfile=,mac=52:54:00:00:00:0{self.number}",
                "-append", f"root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 panic=-1 quiet mitigations=off name={name} address={self.address}"])
            connection = self.case.enterContext(listener.accept()[0])
        connection.settimeout(GUEST_PATIENCE)
        self.serial = self.case.enterContext(connection.makefile("rwb"))
        self.read_result()
        self.case.assertIn(self.address, self.attempt("ip address")[1], self.case.log(name))
        self.background("containerd", "containerd --config /containerd.toml")
        self.eventually("containerd", "ctr version")
        self.sh("for image in /images/*; do ctr -n k8s.io images import $image; done")

    def read_result(self):
        line = self.serial.readline()
        self.case.assertIn(b"END ", line, self.case.log(self.name))
        output, _, status = line.rpartition(b"END ")
        return int(status), base64.b64decode(output).decode(errors="replace")

    def attempt(self, script):
        """Returns the exit status and the output."""
        self.serial.write(base64.b64encode(script.encode()) + b"\n")
        self.serial.flush()
        return self.read_result()

    def logs(self):
        return self.attempt("tail -n 25 /var/log/*.log /var/log/pods/*/*/*.log | cut -c1-400")[1]

    def sh(self, script):
        status, output = self.attempt(script)
        if status != 0:
            self.case.fail(f"{self.logs()}\n{script}: exit status {status}\n{output}")
        return output

    def background(self, name, command):
        self.sh(f"{command} >/var/log/{name}.log 2>&1 &")

    def write(self, path, text):
        """In one step, since the kubelet watches its manifests."""
        self.sh(f"echo {base64.b64encode(text.encode()).decode()} | base64 -d >/tmp/new; mv /tmp/new {path}")

    def wait_for(self, what, find):
        """Returns the first true result of `find`."""
        began = time.monotonic()
        while not (found := find()):
            if time.monotonic() - began > GUEST_PATIENCE:
                self.case.fail(f"waited in vain for {what}\n{self.logs()}")
            time.sleep(2)
        print(f"{self.name}: {what}: after {time.monotonic() - began:.0f} s", flush=True)
        return found

    def eventually(self, what, script):
        self.wait_for(what, lambda: self.attempt(script)[0] == 0)
