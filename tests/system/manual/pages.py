"""Reads the manual: its headings, its commands, and the changes of files that it asks for."""
import dataclasses
import re
import shlex
import textwrap
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]
QUOTED = r"`[^`]+`(?: and `[^`]+`)*"
# "set `LINE` in `FILE` on n1", or "remove `NAME` from `FILE` on all members". Without a host, the file is the workstation's.
EDIT = rf"\b(?:[Ss]et|[Rr]emove) ({QUOTED}) (?:in|from) (?=`[^`]*[./])({QUOTED})(?: on (all|n\d))?"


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


def edit_command(program, host, file, lines):
    """Does an editor's work. A line replaces that of the same name, a bare name only removes it, and `[NAME]` selects a section."""
    script, place = [f"test -s {file} || echo > {file}"], "1i"
    for line in filter(None, lines):
        if line.startswith("["):
            script.append(f"grep -qxF '{line}' {file} || echo '{line}' >> {file}")
            place = f"/^{re.escape(line)}/a"
            continue
        script.append(f"sed -i '/^{line.partition('=')[0].strip()} *=/d' {file}")
        if "=" in line:
            script.append(f"sed -i {shlex.quote(f'{place} {line}')} {file}")
    return Command(program, f"{host}#" if host else "$", "\n".join(script), [], False)


def edits_in_prose(program, prose):
    for lines, files, host in re.findall(EDIT, prose):
        for file in files.split("`")[1::2]:
            for name in ("n1", "n2", "n3") if "NAME" in file else ("NAME",):
                yield edit_command(program, host, file.replace("NAME", name), lines.replace("NAME", name).split("`")[1::2])


def edits_in_block(program, lines):
    """The settings of each file follow a line `# HOST: FILE`."""
    parts = re.split(r"(?m)^# (all|n\d): (\S+)\n", "\n".join(lines))
    return [edit_command(program, host, file, text.splitlines()) for host, file, text in zip(parts[1::3], parts[2::3], parts[3::3])]


def typed_commands(program, prose, lines):
    commands = []
    for number, line in enumerate(lines):
        if typed := re.match(r"(\$|all#|each#|n\d#) (.*)", line):
            is_check = bool(re.search(r"(?i)\b(check|wait)\b", prose)) and "systemctl" not in "".join(lines[number:])
            commands.append(Command(program, *typed.groups(), [], is_check))
        else:
            commands[-1].expected.append(line)
    return commands


def commands_in(section):
    """A program's part begins with "**With `PROGRAM`", and ends at the next such part, list item or unindented paragraph."""
    commands, program, prose = [], None, ""
    for piece in re.split(r"(?ms)(^ *```\w+\n.*?```)|\n\n|\n(?=\d+\. |- )", section):
        if not piece or piece.isspace():
            continue
        first, *lines = textwrap.dedent(piece).replace("\\\n", "").splitlines()
        if first == "```console":
            commands += typed_commands(program, prose, lines[:-1])
        elif first.startswith("```"):
            commands += edits_in_block(program, lines[:-1])
        else:
            prose = piece
            if part := re.search(r"\*\*With `(kvd|kvbus-etcd)`", prose):
                program = part[1]
            elif not prose.startswith(" "):
                program = None
            commands += edits_in_prose(program, prose)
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
