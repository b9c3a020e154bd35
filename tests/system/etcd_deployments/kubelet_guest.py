"""A Linux guest in QEMU, with Debian's kernel, containerd and runc. The guest has no network device, and needs no KVM."""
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
ADDRESS = "10.0.0.1"
GUEST_PATIENCE = 900  # seconds; emulation is over ten times slower than the host

# The second serial port takes one script a line, in base64.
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
insmod /overlay.ko
hostname cp1
ip link set lo up
ip address add {ADDRESS}/32 dev lo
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
    for source, target in ((program, root / directory / Path(program).name), *((each, root / each[1:]) for each in libraries)):
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, target)


def busybox():
    return unpacked("bin/busybox")


class Guest:
    """Fill `root` before boot()."""

    def __init__(self, case):
        self.case, self.root = case, case.dir / "root"
        for directory in "dev proc sys run tmp etc var/log images".split():
            (self.root / directory).mkdir(parents=True)
        install(busybox(), self.root, "bin")
        for program in ("bin/containerd", "bin/containerd-shim-runc-v2", "bin/ctr", "*bin/runc"):
            install(unpacked(program), self.root)
        install(shutil.which("curl"), self.root)
        shutil.copy(unpacked("overlay.ko*"), self.root / "overlay.ko")
        for name, text in {"init": INIT, "etc/hosts": "127.0.0.1 localhost cp1\n", "etc/resolv.conf": "", "etc/machine-id": "1" * 32,
                           "etc/passwd": "root:x:0:0::/:/bin/sh\n", "etc/group": "root:x:0:\n"}.items():
            (self.root / name).write_text(text)
        (self.root / "init").chmod(0o755)

    def boot(self):
        self.case.sh("mkfs.ext4 -q -d root disk 4G")
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(str(self.case.dir / "serial"))
            listener.listen()
            listener.settimeout(GUEST_PATIENCE)
            self.case.spawn("guest", [
                "qemu-system-x86_64", "-accel", "tcg", "-cpu", "Westmere,+rdrand", "-smp", "2", "-m", "2G", "-nodefaults", "-no-reboot",
                "-display", "none", "-serial", "file:/dev/stdout", "-serial", "unix:serial", "-kernel", unpacked("vmlinuz-*"),
                "-drive", "file=disk,format=raw,if=none,id=disk,cache=unsafe", "-device", "nvme,drive=disk,serial=1",
                "-append", "root=/dev/nvme0n1 rootwait rw init=/init console=ttyS0 panic=-1 quiet mitigations=off"])
            connection = self.case.enterContext(listener.accept()[0])
        connection.settimeout(GUEST_PATIENCE)
        self.serial = self.case.enterContext(connection.makefile("rwb"))
        self.read_result()

    def read_result(self):
        line = self.serial.readline()
        self.case.assertIn(b"END ", line, self.case.log("guest"))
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
            self.case.fail(f"{script}: exit status {status}\n{output}\n{self.logs()}")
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
        print(f"{what}: after {time.monotonic() - began:.0f} s", flush=True)
        return found

    def eventually(self, what, script):
        self.wait_for(what, lambda: self.attempt(script)[0] == 0)
