"""check_tiers.py SOURCE BUILD LABELS LONG_COMMAND...: fails if a test belongs to no tier.

Programs that BUILD lacks are not checked. LABELS are the ctest labels that some shard runs, with spaces between.
"""
import ast
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def labels_of(test: dict[str, Any]) -> set[str]:
    return {label for each in test.get("properties", []) if each["name"] == "LABELS" for label in each["value"]}


def compiled_files(build: Path) -> set[Path]:
    files = {Path(entry["file"]) for entry in json.loads((build / "compile_commands.json").read_text())}
    for unity in [file for file in files if file.parent.name == "Unity"]:
        files.update(map(Path, re.findall(r'#include "(.*)"', unity.read_text())))
    return {file.resolve() for file in files}


def cpp_orphans(tests: Path, build: Path, words: set[str]) -> Iterator[str]:
    compiled = compiled_files(build)
    for file in sorted(tests.rglob("*.cc")):
        text = file.read_text()
        if re.search(r"^(TYPED_)?TEST(_[FP])?\(|LLVMFuzzerTestOneInput", text, re.MULTILINE) and file not in compiled:
            yield f"{file} is in no test program"
        if "DISABLED_" in text:
            yield f"{file} has a disabled test"
    for program in sorted((build / "bin").glob("*_test*")):
        if program.name not in words:
            yield f"nothing runs the program {program.name}"


def python_orphans(tests: Path, words: set[str]) -> Iterator[str]:
    for file in sorted(tests.rglob("*.py")):
        module = f"{file.parent.name}.{file.stem}"
        if {str(file), module} & words:
            continue
        classes = [node for node in ast.parse(file.read_text()).body if isinstance(node, ast.ClassDef)]
        cases = [node.name for node in classes
                 if any(isinstance(member, ast.FunctionDef) and member.name.startswith("test") for member in node.body)]
        if file.stem.endswith("_test") and not cases:
            yield f"nothing runs {file}"
        # A class also runs the tests that it inherits.
        run = {name for node in classes if f"{module}.{node.name}" in words for name in (node.name, *map(ast.unparse, node.bases))}
        yield from (f"nothing runs {case} in {file}" for case in cases if case not in run)


def words_of(command: list[str], directory: Path) -> set[str]:
    """All that a command may name: modules, absolute paths, and programs, also those that its shell scripts start."""
    paths = [(directory / word).resolve() for word in command if not word.startswith("-")]
    words = {*command, *map(str, paths), *(path.name for path in paths), *(f"{path}.py" for path in paths)}
    for script in (path for path in paths if path.suffix == ".sh"):
        words.update(re.findall(r"/bin/(\w+)", script.read_text()))
    return words


def orphans(source: Path, build: Path, labels: set[str], long_commands: list[str]) -> Iterator[str]:
    words = {word for command in long_commands for word in words_of(command.split(), build)}
    for test in json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=build))["tests"]:
        if not labels_of(test) & labels and not test["name"].endswith("_NOT_BUILT"):
            yield f"no shard runs the ctest test {test['name']}, whose labels are {sorted(labels_of(test))}"
        directory = next(each["value"] for each in test["properties"] if each["name"] == "WORKING_DIRECTORY")
        words |= words_of(test.get("command", []), Path(directory))
    tests = source / "tests"
    yield from cpp_orphans(tests, build, words)
    yield from python_orphans(tests, words)
    yield from (f"nothing runs {file}" for file in sorted(tests.rglob("*test.sh")) if str(file) not in words)


def main(source: str, build: str, labels: str, *long_commands: str) -> None:
    found = list(orphans(Path(source).resolve(), Path(build).resolve(), set(labels.split()), list(long_commands)))
    if found:
        sys.exit("\n".join([*found, 'Give each test a tier: see "Adding a test" in tests/README.md.']))
    print("every test belongs to a tier")


if __name__ == "__main__":
    main(*sys.argv[1:])
