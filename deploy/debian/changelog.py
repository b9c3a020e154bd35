"""changelog.py PACKAGE VERSION MAINTAINER FILE: writes Debian's changelog from git's history, one entry a release."""
import email.utils
import gzip
import re
import subprocess
import sys
import textwrap
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]


def git(*words: str) -> str:
    """Nothing where there is no history."""
    try:
        return subprocess.run(["git", "-C", SOURCE, *words], capture_output=True, check=True, encoding="utf-8").stdout
    except (OSError, subprocess.CalledProcessError):
        return ""


def releases() -> dict[str, list[tuple[int, str]]]:
    """The time and the subject of each commit, by the version that it had; the oldest first."""
    begun: dict[str, str] = {}
    for commit in git("log", "--format=%H", "-G^project.kvbus VERSION", "--", "CMakeLists.txt").split():
        if found := re.search(r"project\(kvbus VERSION (\S+)", git("show", f"{commit}:CMakeLists.txt")):
            begun[commit] = found[1]
    commits: dict[str, list[tuple[int, str]]] = {}
    version = "0.0.0"
    for line in git("log", "--reverse", "--topo-order", "--no-merges", "--format=%H %ct %s").splitlines():
        commit, time, subject = line.split(" ", 2)
        version = begun.get(commit, version)
        commits.setdefault(version, []).append((int(time), subject))
    return commits


def main(package: str, version: str, maintainer: str, file: str) -> None:
    commits = releases()
    commits.setdefault(version, [(int((SOURCE / "CMakeLists.txt").stat().st_mtime), f"Release {version}")])
    entries: list[str] = []
    time = 0
    for release, changes in commits.items():
        time = max(time + 1, changes[-1][0])
        lines = "\n".join(textwrap.fill(subject, 78, initial_indent="  * ", subsequent_indent="    ") for _, subject in changes)
        entries.append(f"{package} ({release}) unstable; urgency=medium\n\n{lines}\n\n"
                       f" -- {maintainer}  {email.utils.formatdate(time).replace('-0000', '+0000')}\n")
    Path(file).write_bytes(gzip.compress("\n".join(reversed(entries)).encode(), 9, mtime=0))


if __name__ == "__main__":
    main(*sys.argv[1:])
