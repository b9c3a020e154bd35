"""clang_tidy.py BUILD_DIR FILE...: runs clang-tidy on these sources and headers, and reports findings in no others.

BUILD_DIR is configured without unity builds. clang-tidy spends most of its time in library headers, so files with equal
flags are checked as one translation unit. A clean result is cached by the content of all that the unit includes.
"""
import dataclasses
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = "clang-tidy-22"  # Older versions also match their checks against library headers, and take four times as long.
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kvbus/clang-tidy"


@dataclasses.dataclass
class Unit:
    flags: list[str]
    files: list[Path]


def flags_by_source(build: Path) -> dict[Path, tuple[str, ...]]:
    flags: dict[Path, tuple[str, ...]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        own = tuple(word for word in words[1 : words.index("-o")] if not word.startswith(("-Werror", "--param")))
        flags.setdefault(Path(entry["file"]).resolve(), own)
    return flags


def units_of(files: list[Path], build: Path) -> list[Unit]:
    """A header gets the flags of the nearest source."""
    flags = flags_by_source(build)
    groups: dict[tuple[str, ...], list[Path]] = defaultdict(list)
    for file in sorted(files):
        nearest = file if file in flags else max(flags, key=lambda source: len(os.path.commonprefix([source, file])))
        groups[flags[nearest]].append(file)
    return sorted((Unit(list(shared), group) for shared, group in groups.items()), key=lambda unit: -len(unit.files))


@functools.cache
def digest_of(file: str) -> str:
    return hashlib.sha256(Path(file).read_bytes()).hexdigest()


@functools.cache
def tool_identity() -> str:
    version = subprocess.check_output([PROGRAM, "--version"], text=True)
    return version + digest_of(str(ROOT / ".clang-tidy")) + digest_of(__file__)


def included_by(source: str, flags: list[str]) -> list[str]:
    """Empty when the preprocessor fails."""
    rule = subprocess.run(["c++", "-M", *flags, source], capture_output=True, text=True)
    return shlex.split(rule.stdout.replace("\\\n", " "))[2:] if rule.returncode == 0 else []


def findings_in(unit: Unit, wanted: set[str]) -> str:
    """A template shows some faults only where it is used, so each unit reports on all wanted headers that it includes."""
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as source:
        source.writelines(f'#include "{file}"  // NOLINT(bugprone-suspicious-include)\n' for file in unit.files)
        source.flush()
        included = included_by(source.name, unit.flags)
        reported = sorted(wanted.intersection(included) | set(map(str, unit.files)))
        key = repr((tool_identity(), unit.flags, reported, [digest_of(file) for file in included]))
        clean = CACHE / hashlib.sha256(key.replace(str(ROOT), "").encode()).hexdigest()
        if included and clean.exists():
            return ""
        done = subprocess.run([PROGRAM, "--quiet", f"--config-file={ROOT}/.clang-tidy", "--header-filter=.*",
                               "--line-filter=" + json.dumps([{"name": name} for name in reported]), source.name, "--", *unit.flags],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    findings = "" if done.returncode == 0 else done.stdout or f"clang-tidy ended with status {done.returncode}\n"
    if "clang-diagnostic-error" in findings and len(unit.files) > 1:  # two files may define the same local name
        half = len(unit.files) // 2
        findings = "".join(findings_in(Unit(unit.flags, part), wanted) for part in (unit.files[:half], unit.files[half:]))
    if not findings:
        clean.touch()
    return findings


def unused_declarations(file: Path) -> list[str]:
    """clang-tidy looks for these only in the main file of a unit, which is a list of includes here."""
    text = file.read_text()
    return [f"{file}: the using-declaration of {name} is unused\n" for name in re.findall(r"(?m)^using [\w:]*::(\w+);", text)
            if len(re.findall(rf"\b{name}\b", text)) == 1]


def main(build: str, *names: str) -> int:
    CACHE.mkdir(parents=True, exist_ok=True)
    files = [Path(name).resolve() for name in names]
    units = units_of(files, Path(build))
    unused = [finding for file in files if file.suffix == ".cc" for finding in unused_declarations(file)]
    sys.stdout.writelines(unused)
    is_clean = not unused
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = pool.map(functools.partial(findings_in, wanted=set(map(str, files))), units)
        for number, (unit, findings) in enumerate(zip(units, results), 1):
            print(f"[{number}/{len(units)}] {os.path.relpath(unit.files[0].parent)}\n{findings}", end="", flush=True)
            is_clean = is_clean and not findings
    return 0 if is_clean else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
