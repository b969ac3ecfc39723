"""What the tests share that compare a cluster with its expected data."""

import json
import os
import re


def last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2][:300]


def covers(now: object, then: object) -> bool:
    if isinstance(then, dict):
        return isinstance(now, dict) and all(key in now and covers(now[key], value) for key, value in then.items())
    if isinstance(then, list):
        return isinstance(now, list) and len(now) == len(then) and all(map(covers, now, then, strict=True))
    return now == then


def is_whole(fsck_answer: str, replicas: int) -> bool:
    """Whether so many replicas were checked, and none needed a repair."""
    text = fsck_answer.strip().rpartition("\n")[2]
    whole = {"result": {"damages": 0, "replicas": [{"damages": 0, "replaced": False}] * replicas}}
    return text.startswith("{") and covers(json.loads(text), whole) and "not_checked" not in text


def mending_in(log: str) -> str:
    """The first event which shows that a node could not use its own data."""
    found = re.search(r'"(replica fenced|repository cannot be opened|replacing a damaged|store: damaged|old copy of a data).*', log)
    return found[0][:300] if found else ""


def isolate_git(home: str) -> None:
    os.environ.update(
        HOME=home,
        GIT_CONFIG_NOSYSTEM="1",
        GIT_TERMINAL_PROMPT="0",
        LC_ALL="C",
        no_proxy="*",
        GIT_AUTHOR_NAME="A",
        GIT_AUTHOR_EMAIL="a@example.org",
        GIT_COMMITTER_NAME="A",
        GIT_COMMITTER_EMAIL="a@example.org",
    )
