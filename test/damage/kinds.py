"""Finds the kinds of file and folder in a tree. A kind is a path without its numbers and digests."""

import collections
import re
from pathlib import Path

Target = tuple[Path, ...]  # What one fault hits: a file, a folder, or the files of one stem.
VARIABLE = re.compile(r"(?<![A-Za-z0-9])([0-9]+|[0-9a-f]{8,})(?![A-Za-z0-9])")
FAN_OUT = re.compile(r"\b(lfs|objects)/[0-9a-f]{2}/")  # Elsewhere two such digits are a word, like `db`.


def generalize(path: str) -> str:
    return VARIABLE.sub(lambda match: {40: "SHA1", 64: "SHA256"}.get(len(match[0]), "N"), FAN_OUT.sub(r"\1/N/", path))


def discover(root: Path) -> dict[str, list[Target]]:
    """By kind, with paths relative to `root`. The kind of a folder ends with a slash, and that of a stem like `.idx+pack`."""
    kinds: dict[str, list[Target]] = collections.defaultdict(list)
    stems: dict[Path, list[Path]] = collections.defaultdict(list)
    for found in sorted(root.rglob("*")):
        path = found.relative_to(root)
        if found.is_dir():
            kinds[generalize(f"{path}/")].append((path,))
        elif found.is_file():
            kinds[generalize(str(path))].append((path,))
            if path.suffix[1:].isalpha():
                stems[path.parent / path.name.partition(".")[0]].append(path)
    for stem, paths in stems.items():
        endings = sorted({path.suffix[1:] for path in paths})
        if len(endings) > 1:
            kinds[f"{generalize(str(stem))}.{'+'.join(endings)}"].append(tuple(paths))
    return dict(kinds)
