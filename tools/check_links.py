#!/usr/bin/env python3
"""Checks that each page and heading exists to which a Markdown file links, or which any file names: alerts, messages, the chart and so on.

A file names a page by its path below docs/ or /usr/share/doc/quorate/. Text that users see, in packaging/ and in the strings of src/, may
also name it without that prefix or by its base name. Base names must therefore be unique below docs/. Tests rely on that, too.
"""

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
MENTION = re.compile(
    r"(?P<prefix>\bdocs/|/usr/share/doc/quorate/|(?<![\w/.-])(?![\w/.-]*docs/)(?=[a-z]))"
    r"(?P<page>[\w/.-]+\.md)\b(?P<anchor>#[\w-]+)?"
)
SPLIT_STRING = re.compile(r'"(?:[^"\\\n]|\\.)*"(?:\s*"(?:[^"\\\n]|\\.)*")*')
TEST = re.compile(r"^(test|bench)/|_test\.|/testing/")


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


def joined(literals: re.Match[str]) -> str:
    """Joins adjacent C++ string literals, because clang-format may split a path. Keeps the numbers of later lines."""
    return re.sub(r'"\s+"', "", literals[0]) + "\n" * literals[0].count("\n")


def dead_links(page: Path) -> Iterator[tuple[re.Match[str], str]]:
    """Yields the broken links of a page."""
    for match in LINK.finditer(CODE_SPAN.sub("", without_code_blocks(page))):
        if not exists(page, page.parent, match[1]):
            yield match, match[1]


def names_page(file: Path, match: re.Match[str]) -> bool:
    """Tells the names of the manual's pages from those of other Markdown files, such as the content of a test's repository."""
    if match["prefix"] == "docs/":
        return "/" in match["page"] or not TEST.search(str(file))
    line = match.string[match.string.rfind("\n", 0, match.start()) + 1 : match.start()]
    is_message = file.parts[0] == "src" and file.suffix in (".cc", ".h") and line.count('"') % 2 == 1 and not TEST.search(str(file))
    return bool(match["prefix"]) or is_message or (file.parts[0] == "packaging" and file.suffix != ".md")


def dead_mentions(file: Path) -> Iterator[tuple[re.Match[str], str]]:
    """Yields the pages and headings that a file names, and that do not exist."""
    text = file.read_text(encoding="utf-8", errors="replace")
    if ".md" not in text or file.name == "CHANGELOG.md":
        return
    text = LINK.sub("", text) if file.suffix == ".md" else SPLIT_STRING.sub(joined, text) if file.suffix in (".cc", ".h") else text
    for match in MENTION.finditer(text):
        folders = [Path("docs"), *([] if match["prefix"] else Path("docs").glob("*/"))]
        folders += [Path()] if match["page"] == "CHANGELOG.md" else []
        if names_page(file, match) and not any(exists(file, folder, match["page"] + (match["anchor"] or "")) for folder in folders):
            yield match, match[0]


def broken_links(file: Path) -> Iterator[str]:
    for match, link in [*(dead_links(file) if file.suffix == ".md" else []), *dead_mentions(file)]:
        line = match.string.count("\n", 0, match.start()) + 1
        yield f"{file}:{line}: no such file or heading: {link}"


def repeated_names() -> Iterator[str]:
    first: dict[str, Path] = {}
    for page in sorted(Path("docs").rglob("*.md")):
        if first.setdefault(page.name, page) != page and page.name != "README.md":
            yield f"{page}: {first[page.name]} has the same base name"


def main() -> int:
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", ":!engine"]
    files = [Path(name) for name in subprocess.check_output(command, text=True).split("\0")]
    problems = [problem for file in files if file.is_file() for problem in broken_links(file)] + list(repeated_names())
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
