"""Runs the installed unit files with their users, credentials, directories, readiness and restarts, but without a sandbox.

packages/systemd_test.py tests the units under the real systemd."""
import contextlib
import os
import shlex
import shutil
import signal
import socket
import string
import subprocess
import sys
import threading
import time
from pathlib import Path


class Unit:
    def __init__(self, name):
        self.name, self.dir = name, Path("/run/units", name)
        template, at, instance = name.partition("@")
        file = name if "." in name else f"{template}{at}.service"
        unit = next(path for top in ("/etc", "/usr/lib") if (path := Path(top, "systemd/system", file)).exists())
        text = "".join(path.read_text() for path in [unit, *Path(f"/etc/systemd/system/{file}.d").glob("*.conf")])
        text = text.replace("%i", instance).replace("%p", template).replace("%H", "host")
        self.lines = [line.split("=", 1) for line in text.splitlines() if "=" in line]
        self.settings = dict(self.lines)
        self.pid, self.result = self.dir / "pid", self.dir / "result"

    def words(self, setting):
        return [word for key, value in self.lines if key == setting for word in value.split()]

    def credentials(self, setting):
        return dict(word.split(":") for word in self.words(setting))

    def environment(self):
        files = [Path(word.lstrip("-")) for word in self.words("EnvironmentFile")]
        words = self.words("Environment") + [word for file in files if file.exists() for word in shlex.split(file.read_text(), comments=True)]
        return dict(word.split("=", 1) for word in words) | {"CREDENTIALS_DIRECTORY": self.dir, "NOTIFY_SOCKET": self.dir / "notify"}

    def spawn(self):
        user = self.settings["User"]
        for directory in self.words("StateDirectory"):
            subprocess.run(["install", "-d", "-m700", "-o", user, f"/var/lib/{directory}"], check=True)
        for name, source in self.credentials("LoadCredential").items():
            (self.dir / name).write_text(Path(source).read_text() if Path(source).exists() else self.credentials("SetCredential")[name])
            subprocess.run(f"chmod 400 {name} && chown {user} {name}", shell=True, cwd=self.dir, check=True)
        shutil.chown(self.dir / "notify", user)
        env = self.environment()
        return subprocess.Popen(shlex.split(string.Template(self.settings["ExecStart"]).substitute(env)), env=env, user=user, group=user, cwd="/")

    def await_readiness(self, notify):
        while True:
            if b"READY=1" in notify.recv(4096):
                self.result.write_text("0")

    def supervise(self):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit())
        notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        notify.bind(str(self.dir / "notify"))
        threading.Thread(target=self.await_readiness, args=[notify], daemon=True).start()
        while True:
            process = self.spawn()
            (self.dir / "main_pid").write_text(str(process.pid))
            try:
                status = str(process.wait())
            finally:
                process.terminate()
                process.wait()
            self.result.write_text(status)
            if self.settings.get("Restart") != "on-failure" or status in ["0", *self.words("RestartPreventExitStatus")]:
                return
            time.sleep(int(self.settings["RestartSec"]))

    def is_active(self):
        return self.pid.exists() and Path("/proc", self.pid.read_text()).exists()

    def start(self):
        if self.is_active():
            return
        self.dir.mkdir(parents=True, exist_ok=True)
        self.result.write_text("")
        (self.dir / "notify").unlink(missing_ok=True)
        with (self.dir / "journal").open("a") as journal:
            self.pid.write_text(str(subprocess.Popen(["systemctl", "supervise", self.name], stdin=subprocess.DEVNULL, stdout=journal, stderr=journal).pid))

    def await_start(self):
        while not (result := self.result.read_text()):
            time.sleep(0.01)
        if result != "0":
            sys.exit(f"{self.name} exited with status {result}")

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            os.kill(int((self.dir / "main_pid").read_text()), signal.SIGKILL)

    def stop(self):
        if self.is_active():
            os.kill(int(self.pid.read_text()), signal.SIGTERM)
        while self.is_active():
            time.sleep(0.01)


def main(verb, *words):
    if (verb, *words[:2]) == ("kill", "-s", "KILL"):
        return Unit(words[2]).kill()
    if (verb, *words[:2]) == ("disable", "--now", "--no-block"):
        return os.kill(int(Unit(words[2]).pid.read_text()), signal.SIGTERM)
    assert verb in ("supervise", "daemon-reload", "start", "stop", "restart", "try-restart") or (verb, words[0]) == ("enable", "--now"), verb
    units = [Unit(word) for word in words if word not in ("--now", "--no-block")]
    units = [unit for unit in units if "ExecStart" in unit.settings and (verb != "try-restart" or unit.is_active())]
    if verb == "supervise":
        return units[0].supervise()
    for unit in units:
        if verb in ("stop", "restart", "try-restart"):
            unit.stop()
        if verb != "stop":
            unit.start()
    if verb != "stop" and "--no-block" not in words:
        for unit in units:
            unit.await_start()


if __name__ == "__main__":
    main(*sys.argv[1:])
