#!/usr/bin/env python3
"""Finds messages of the server that name a flag of the command.

The web UI and other clients of the API have no flags. A message names the request's field instead, and each client words
that for itself (src/base/field_error.h). ALLOWED lists the messages whose reader has only a command as the remedy.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

SOURCES = Path(__file__).resolve().parent.parent / "src"
# These modules send no text to a client of the API.
OTHER_MODULES = {"cli", "exporter", "gitlab", "server", "sim", "ssh"}

ALLOWED = {
    # For Git and Git LFS.
    "query/write/plain_diff.cc": "--git",
    "query/write/plain_mail.cc": "--git",
    "service/lfs/locks.cc": "--force",
    "service/push/first_push.cc": "--object-format --reuse-name",
    # For an operator who starts, repairs or restores a node.
    "archive/contents/roster.cc": "--skip-failing",
    "cluster/disk/disk_fault.cc": "--accept-damaged-wal --accept-loss --data --join",
    "cluster/joiner.cc": "--advertise --help --join --peer --read-replica",
    "cluster/node_opening.cc": "--join",
    "cluster/other_nodes.cc": "--join",
    "health/checks.cc": "--data --join --prune --unshare --zone",
    # In the whole command for another task. No field of the refused request helps.
    "access/people.cc": "--admin",
    "access/renaming.cc": "--scope",
    "archive/contents/contents.cc": "--long",
    "archive/restore/restore.cc": "--revive-purged",
    "cluster/housekeeping/quotas.cc": "--prune",
    "cluster/partition/group_survey.cc": "--force",
    "cluster/placement/removal_waits.cc": "--force",
    "mirror/missing_files.cc": "--missing",
    "service/advice.cc": "--expires --level --refs --scope --server --user",
    "service/authenticate.cc": "--admin",
    "service/authorize.cc": "--server",
    "txn/usage.cc": "--prune",
}

LITERAL = r'R"(?P<mark>\w*)\((?P<raw>.*?)\)(?P=mark)"|"(?P<plain>(?:[^"\\\n]|\\.)*)"'
TOKEN = re.compile(rf"//[^\n]*|'(?:[^'\\\n]|\\.)'|{LITERAL}|\S", re.DOTALL)
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z-]*")
FLAGS_OF_GIT = {"--all", "--follow", "--force", "--list", "--prune", "--refs", "--strict"}  # Our commands have these too.
OTHER_COMMAND = re.compile(r"`(?:git|iconv) [^`]*`")
# An argument of a child process has no spaces, except in a format for Git.
ARGUMENT = re.compile(r"\S*|--[a-z-]+=.*", re.DOTALL)


def texts_in(source: str) -> Iterator[str]:
    """Yields the string literals, with adjacent ones joined."""
    text = ""
    for token in TOKEN.finditer(source):
        if token[0].startswith("//"):
            continue
        literal = token["plain"] if token["raw"] is None else token["raw"]
        if literal is not None:
            text += literal
        elif text:
            yield text
            text = ""


def flags_of_commands() -> set[str]:
    definitions = (path.read_text() for path in SOURCES.glob("cli/*/*_command_line.cc"))
    return {text for source in definitions for text in texts_in(source) if FLAG.fullmatch(text)} - FLAGS_OF_GIT


def flags_in(source: str, own_flags: set[str]) -> set[str]:
    """A flag that stands alone is a part of a message if only our commands have it."""
    messages = (OTHER_COMMAND.sub("", text) for text in texts_in(source) if text in own_flags or not ARGUMENT.fullmatch(text))
    return {flag for message in messages for flag in FLAG.findall(message)}


def is_of_server(path: Path) -> bool:
    is_test = "testing" in path.parts or path.stem.endswith(("_test", "_fuzz"))
    return path.suffix in (".cc", ".h") and path.parts[0] not in OTHER_MODULES and not is_test


def main() -> int:
    own_flags = flags_of_commands()
    example = 'f("give it with "\n "--host-key", "--no-lfs", {"--stdout"}, "`git push --all`"); // --no'
    assert flags_in(example, own_flags) == {"--host-key", "--no-lfs"}
    paths = filter(is_of_server, (path.relative_to(SOURCES) for path in SOURCES.rglob("*")))
    sources = {str(path): (SOURCES / path).read_text() for path in paths}
    found = {name: flags_in(source, own_flags) for name, source in sources.items() if "--" in source}
    faults = []
    for name in sorted(found.keys() | ALLOWED.keys()):
        named, allowed = found.get(name, set()), set(ALLOWED.get(name, "").split())
        faults += [f"src/{name}: a message names {flag}; name the request's field instead" for flag in sorted(named - allowed)]
        faults += [f"src/{name}: no message names {flag}; remove it from ALLOWED" for flag in sorted(allowed - named)]
    print("\n".join(faults) or "flags: ok")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
