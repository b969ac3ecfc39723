#!/usr/bin/env python3
"""Prints the words of the manual, as `wc -w` counts them, and fails above the limit. Run it at the top of the tree.

The manual is all pages below docs/, except for the reference and the pages for developers.
"""

import sys
from collections import Counter
from pathlib import Path

LIMIT = 55_000
DOCS = Path("docs")
NOT_COUNTED = {"reference", "internals", "formats", "decisions", "developing.md"}


def main() -> None:
    words: Counter[str] = Counter()
    for page in sorted(DOCS.rglob("*.md")):
        part = page.relative_to(DOCS).parts[0]
        if part not in NOT_COUNTED:
            words[part] += len(page.read_bytes().split())
    parts = ", ".join(f"{part} {count:,}" for part, count in words.most_common())
    print(f"The manual has {words.total():,} words: {parts}", flush=True)
    if words.total() > LIMIT:
        sys.exit(f"The limit is {LIMIT:,} words. Remove {words.total() - LIMIT:,}: see docs/developing.md#the-manual")


if __name__ == "__main__":
    main()
