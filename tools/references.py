#!build/python/bin/python3
"""Rewrites the generated pages of docs/reference. Run it at the top of the tree. Only the page of commands needs a build.

page                    where to edit
configuration_keys.md   the comments of packaging/quorate.toml
metrics.md              the help texts in src/. The page keeps its order and notes: move a new metric from its end to a section
log_events.md           the page has the meanings: add a row for a new event. Severities and fields come from src/
conditions.md           the comments at the checks in src/. --check also compares the codes with the headings of docs/runbooks
http_api.md             docs/openapi.yaml
commands.md             the texts of --help
"""

import argparse
import sys
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True

from reference_pages import commands, conditions, http_api, keys, log_events, metrics  # noqa: E402
from reference_pages.source import SourceError, read  # noqa: E402

FOLDER = Path("docs/reference")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a page is out of date")
    parser.add_argument("--program", type=Path, help="a current build of quorate. Without it, commands.md is left out")
    options = parser.parse_args()
    pages: dict[str, Callable[[], str]] = {
        "configuration_keys.md": keys.keys_page,
        "metrics.md": metrics.metrics_page,
        "log_events.md": log_events.events_page,
        "conditions.md": conditions.conditions_page,
        "http_api.md": http_api.api_page,
    }
    if options.program:
        pages["commands.md"] = lambda: commands.commands_page(options.program)
    remedy = "tools/references.py" + (f" --program {options.program}" if options.program else "")
    problems = []
    for name, generate in pages.items():
        try:
            page = generate()
            if not options.check:
                (FOLDER / name).write_text(page, encoding="utf-8")
            elif read(FOLDER / name) != page:
                problems.append(f"{FOLDER / name} is out of date: run {remedy}")
        except (SourceError, OSError) as error:
            problems.append(str(error))
    if options.check and not problems:
        problems = conditions.compare_with_runbooks()
    sys.exit("\n".join(problems) or None)


if __name__ == "__main__":
    main()
