#!/usr/bin/env python3
"""Prints the words of the manual, as `wc -w` counts them. Run it at the top of the tree.

The manual is all pages below docs/, except for the reference and the pages for developers.
"""

from collections import Counter
from pathlib import Path

DOCS = Path("docs")
NOT_COUNTED = {"reference", "internals", "formats", "decisions", "developing.md"}


def main() -> None:
    words: Counter[str] = Counter()
    for page in sorted(DOCS.rglob("*.md")):
        part = page.relative_to(DOCS).parts[0]
        if part not in NOT_COUNTED:
            words[part] += len(page.read_bytes().split())
    parts = ", ".join(f"{part} {count:,}" for part, count in words.most_common())
    print(f"The manual has {words.total():,} words: {parts}")


if __name__ == "__main__":
    main()
