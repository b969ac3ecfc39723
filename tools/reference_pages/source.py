"""Reads the C++ sources, without a compiler."""

import re
from collections.abc import Iterator
from pathlib import Path

STRINGS = r'(?:"(?:[^"\\]|\\.)*"\s*)+'


class SourceError(Exception):
    """The sources contradict each other, or have a form that this program cannot read."""


def read(path: str | Path) -> str:
    return Path(path).read_text(encoding="utf-8")


def product_files() -> Iterator[Path]:
    for path in sorted([*Path("src").rglob("*.cc"), *Path("src").rglob("*.h")]):
        if not re.search(r"_test\.|_fuzz\.|/testing/|^src/sim/", str(path)):
            yield path


def text_of(strings: str) -> str:
    """Returns the value of adjacent string literals."""
    return re.sub(r'"\s+"', "", strings.strip())[1:-1].replace('\\"', '"')


def with_constants(source: str) -> str:
    """Replaces the constants that are a string or a number by their values."""
    for name, value in re.findall(rf"\b(k[A-Z]\w*) =\s*({STRINGS}|\d[\d'L <*]*);", source):
        source = value.join(re.split(rf"\b{name}\b", source))
    return source
