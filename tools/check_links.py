#!/usr/bin/env python3
"""Checks the relative links of all Markdown files, and the pages below docs/ that other files name: the file and its heading must exist."""

import functools
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

CODE_BLOCK = re.compile(r"^ *(`{3,}).*?^ *\1", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"(`+).+?\1")
LINK = re.compile(r"\]\((?![a-z]+:)([^)\s]+)\)")
MENTION = re.compile(r"docs/(?:operating|formats|decisions)/[\w-]+\.md(?:#[\w-]+)?")


def without_code_blocks(page: Path) -> str:
    """Keeps the line numbers."""
    return CODE_BLOCK.sub(lambda block: "\n" * block[0].count("\n"), page.read_text(encoding="utf-8"))


@functools.cache
def anchors(page: Path) -> set[str]:
    """The anchors that GitHub gives to the headings."""
    headings = re.findall(r"^#+ (.*)", without_code_blocks(page), re.MULTILINE)
    names = Counter(re.sub(r"\]\(.*?\)|[^\w -]", "", heading.strip().lower()).replace(" ", "-") for heading in headings)
    return {f"{name}-{i}" if i else name for name, count in names.items() for i in range(count)}


def exists(source: Path, folder: Path, link: str) -> bool:
    path, _, anchor = link.partition("#")
    target = folder / path if path else source
    return target.exists() and (not anchor or target.suffix != ".md" or anchor in anchors(target.resolve()))


def broken_links(file: Path) -> Iterator[str]:
    is_page = file.suffix == ".md"
    text = CODE_SPAN.sub("", without_code_blocks(file)) if is_page else file.read_text(encoding="utf-8", errors="replace")
    for match in (LINK if is_page else MENTION).finditer(text):
        link, folder = (match[1], file.parent) if is_page else (match[0], Path())
        if not exists(file, folder, link):
            line = text.count("\n", 0, match.start()) + 1
            yield f"{file}:{line}: no such file or heading: {link}"


def main() -> int:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ":!engine"]
    files = [Path(name) for name in subprocess.check_output(command, text=True).split("\0")]
    problems = [problem for file in files if file.is_file() for problem in broken_links(file)]
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
