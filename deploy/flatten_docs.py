"""Copies pages into one directory, as the packages install them. Usage: flatten_docs.py DIRECTORY NAME=PAGE...

A link to a page or an example follows it. Any other link into the repository becomes text."""
import re
import sys
from pathlib import Path


def with_flat_links(page: Path, names: dict[Path, str]) -> str:
    def replace(link: re.Match[str]) -> str:
        text, path, anchor = link.groups("")
        target = (page.parent / path).resolve()
        name = f"examples/{target.name}" if target.parent.name == "examples" else names.get(target)
        return f"[{text}]({name}{anchor})" if name else f"{text} (in the source tree)"
    return re.sub(r"!?\[([^]\n]+)\]\(([\w./-]+)(#[\w-]+)?\)", replace, page.read_text(encoding="utf-8"))


def main(directory: str, *pages: str) -> None:
    names = {Path(path).resolve(): name for name, _, path in (page.partition("=") for page in pages)}
    Path(directory).mkdir(exist_ok=True)
    for page, name in names.items():
        Path(directory, name).write_text(with_flat_links(page, names), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
