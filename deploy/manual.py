"""manual.py PAGE VERSION BIN [EMULATOR...]: writes a manual page, such as DIR/kvd.8.gz, from --help of the programs in BIN.

kvd.toml(5) has the flags of kvd and kvetcd as keys.
"""
import dataclasses
import datetime
import gzip
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

PAGES = {"kvd": (8, "a member of a kvbus cluster"), "kvetcd": (8, "serve the API of etcd from a kvbus cluster"),
         "kvbus-etcd": (8, "run a kvbus member from etcd's configuration"), "kvbus-migrate": (8, "move a running etcd to kvbus"),
         "kvctl": (1, "command-line client of kvbus"), "kvbench": (1, "benchmark a kvbus cluster"),
         "kvlab": (1, "interactive Raft sandbox"), "kvsim": (1, "simulate kvbus clusters under faults"),
         "kvd.toml": (5, "configuration of a kvbus node")}
NOT_IN_THE_FILE = {"help", "version", "config", "check-config"}
KVETCD_FLAGS_ONLY = {"log-level", "log-format", "socket-dir", "peer-tls"}


@dataclasses.dataclass
class Help:
    about: list[str] = dataclasses.field(default_factory=list)
    usage: str = ""
    lists: dict[str, list[list[str]]] = dataclasses.field(default_factory=dict)  # of [term, meaning], by heading
    examples: list[str] = dataclasses.field(default_factory=list)

    def entries(self, *endings: str) -> list[list[str]]:
        return [entry for heading, entries in self.lists.items() if heading.lower().endswith(endings) for entry in entries]


def parse(text: str) -> Help:
    parsed = Help()
    heading = "Options"
    for line in text.splitlines():
        if line.startswith("Usage:"):
            parsed.usage = line.removeprefix("Usage:").strip()
            parsed.about = [" ".join(parsed.about).strip()]  # the summary may be wrapped
        elif re.match("Examples?:", line):
            heading = "Example"
            parsed.examples += filter(None, [line.partition(":")[2].strip()])
        elif re.fullmatch(r"\w[\w ]{0,30}:", line):
            heading = line[:-1]
        elif not line.startswith(" "):
            parsed.about.append(line)
        elif heading == "Example":
            parsed.examples.append(line.strip())
        elif line.startswith("    ") and parsed.lists.get(heading):
            parsed.lists[heading][-1][1] += " " + line.strip()
        else:
            # The parser begins a meaning in column 30, also behind a single blank.
            term, _, meaning = line.strip().partition("  ")
            if not meaning and re.match(r".{29} [A-Z][a-z]", line):
                term, meaning = line[:30].strip(), line[30:]
            parsed.lists.setdefault(heading, []).append([term, meaning])
    return parsed


def roff(text: str) -> str:
    text = text.strip().replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    return r"\&" + "".join(letter if letter.isascii() else f"\\[u{ord(letter):04X}]" for letter in text)


def listed(entries: list[list[str]]) -> Iterator[str]:
    for term, meaning in entries:
        breakable = re.sub(r",(?=\S)", r",\\:", roff(term))  # A default may be a list that is longer than a line.
        yield f".TP\n\\fB{breakable}\\fR\n{roff(meaning)}"


def prose(lines: list[str]) -> Iterator[str]:
    for paragraph in filter(str.strip, "\n".join(lines).split("\n\n")):
        yield ".PP\n" + roff(" ".join(paragraph.split()))


def examples(lines: list[str]) -> Iterator[str]:
    yield from (f".IP\n\\fI{roff(line)}\\fR" for line in lines)


class Manual:
    def __init__(self, page: str, version: str, programs: str, *emulator: str) -> None:
        self.page, self.version, self.programs, self.emulator = Path(page), version, Path(programs), emulator

    def help(self, program: str, *command: str) -> Help:
        return parse(subprocess.run([*self.emulator, self.programs / program, *command, "--help"], env={"PATH": os.defpath},
                                    check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout)

    def write(self) -> None:
        name = self.page.name.rsplit(".", 2)[0]
        section, purpose = PAGES[name]
        body = self.configuration() if name == "kvd.toml" else self.program(name)
        day = datetime.date.fromtimestamp((self.programs / name.removesuffix(".toml")).stat().st_mtime)
        others = ", ".join(f"\\fB{other}\\fR({number})" for other, (number, _) in PAGES.items() if other != name)
        page = [f'.TH {name.upper()} {section} {day} "kvbus {self.version}"', ".nh\n.ad l", f".SH NAME\n{name} \\- {purpose}", *body,
                f".SH SEE ALSO\n{others}, and the pages in /usr/share/doc/kvbus.\n"]
        self.page.write_bytes(gzip.compress("\n".join(page).encode(), 9, mtime=0))

    def commands(self, words: list[str], parent: Help) -> Iterator[str]:
        for names, _ in parent.entries("commands"):
            command = [*words, names.split(",")[0]]
            own = self.help(*command)
            if not own.entries("commands"):
                yield f'.SS "{roff(own.usage)}"'
                yield from prose([own.about[0] + ".", *(line for line in own.about[1:] if "global options" not in line and line not in parent.about[1:] or not line)])
                yield from listed([entry for entry in own.entries("positionals", "options") if "--help" not in entry[0]])
                yield from examples([line for line in own.examples if line not in parent.examples or len(words) > 1])
            yield from self.commands(command, own)

    def program(self, name: str) -> Iterator[str]:
        top = self.help(name)
        yield f".SH SYNOPSIS\n{roff(top.usage or name)}\n.SH DESCRIPTION"
        yield from prose(top.about)
        for heading, entries in top.lists.items():
            yield f".SH {heading.upper()}"
            yield from listed(entries)
        yield from self.commands([name], top)
        if top.examples:
            yield ".SH EXAMPLES"
            yield from examples(top.examples)

    def keys_of(self, program: str) -> Iterator[str]:
        for term, meaning in self.help(program).entries("options"):
            # CLI11 2.1 prints a default as TEXT=n1, and later versions as TEXT [n1].
            flag = re.search(r"--([\w-]+)(?: TEXT(?:=(\S+)| \[(\S+)\]))?", term)
            if flag is None:
                raise ValueError(f"{program} --help has no flag in {term!r}")
            key, default = flag[1], flag[2] or flag[3]
            if key not in NOT_IN_THE_FILE and not (program == "kvetcd" and key in KVETCD_FLAGS_ONLY):
                yield from listed([[f'{key} = "{default}"' if default else key, meaning]])

    def configuration(self) -> Iterator[str]:
        yield ".SH SYNOPSIS\n/etc/kvbus/kvd.toml\n.SH DESCRIPTION"
        yield from prose(["A TOML file whose keys are the flags of kvd. Flags and KVD_ variables override the file.",
                          "SIGHUP, or systemctl reload kvd, reloads the settings marked [SIGHUP].",
                          "kvd --config FILE --check-config validates a file."])
        yield ".SH KEYS"
        yield from self.keys_of("kvd")
        yield ".SH KEYS OF THE SECTION [etcd]"
        yield from self.keys_of("kvetcd")


if __name__ == "__main__":
    Manual(*sys.argv[1:]).write()
