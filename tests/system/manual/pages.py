"""Reads the manual: its headings, and the commands of its `console` blocks and blocks of settings."""
import dataclasses
import re
import shlex
import textwrap
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]


@dataclasses.dataclass
class Command:
    program: str | None  # None: both kvd and kvbus-etcd
    prompt: str
    text: str
    expected: list
    is_check: bool  # the reader may have to repeat it

    def accepts(self, status, output):
        lines = iter(output.splitlines())
        patterns = [".*".join(map(re.escape, line.split("…"))) for line in self.expected]
        must_fail = any(line.startswith("Error") for line in self.expected)
        return (status != 0) == must_fail and all(any(re.fullmatch(pattern, line) for line in lines) for pattern in patterns)


def sections_of(page):
    """Maps each heading's anchor to the text below the heading."""
    parts = re.split(r"(?m)^#+ (?!(?:all|n\d): )(.*)\n", page.read_text(encoding="utf-8"))
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-"): text for title, text in zip(parts[1::2], parts[2::2])}


def setting_command(block):
    """A block of settings begins with `# HOST: FILE`. Its lines go to the top of that file, and replace those of the same names."""
    header, *lines = textwrap.dedent(block).splitlines()
    host, file = re.fullmatch(r"# (all|n\d): (\S+)", header).groups()
    names = "|".join(re.match(r"[\w-]+", line)[0] for line in lines)
    script = f"touch {file}; kept=$(sed -E '/^({names}) *=/d' {file}); printf '%s\\n' {shlex.join(lines)} \"$kept\" > {file}"
    return Command("kvd" if file.endswith(".toml") else "kvbus-etcd", f"{host}#", script, [], False)


def commands_in(section):
    commands = []
    parts = re.split(r"(?s)```(console\n|(?:ini|toml)\n(?= *# (?:all|n\d): ))(.*?) *```", section)
    for prose, kind, block in zip(parts[::3], parts[1::3], parts[2::3]):
        if kind != "console\n":
            commands.append(setting_command(block))
            continue
        step = re.split(r"\n\n|\n\d+\. ", prose.strip())[-1]
        lines = textwrap.dedent(block).replace("\\\n", "").splitlines()
        for number, line in enumerate(lines):
            if typed := re.match(r"(?:\((kvd|kvbus-etcd)\) )?(\$|all#|each#|n\d#) (.*)", line):
                is_check = bool(re.search(r"(?i)\b(check|wait)\b", step)) and "systemctl" not in "".join(lines[number:])
                commands.append(Command(*typed.groups(), [], is_check))
            else:
                commands[-1].expected.append(line)
    return commands


def procedures():
    """The commands of each section that has any, by anchor."""
    found = {}
    for page in [SOURCE / "README.md", *SOURCE.glob("deploy/*.md")]:
        for anchor, section in sections_of(page).items():
            if commands := commands_in(section):
                assert anchor not in found, f"two procedures are named {anchor}"
                found[anchor] = commands
    return found
