"""What the clients of a soak test were told, and what the server may therefore have."""

import dataclasses
import math
import random
import threading
import time

from launcher import need
from locks import PathLock

BRANCHES = ("main", "topic")


@dataclasses.dataclass
class Push:
    commit: str | None  # None: the branch does not exist.
    sent: float
    known: float = math.inf  # When it was acknowledged, or first read.
    is_inherited: bool = False  # By a fork.


class Branch:
    """Has one writer, and each push replaces what that writer has read. So a later push takes the place of an earlier one for good."""

    def __init__(self, name: str, commit: str | None) -> None:
        self.name = name
        self.pushes = [Push(commit, sent=0, known=0, is_inherited=True)]
        self.lock = threading.Lock()  # Held during a push.

    def possible(self, begin: float, end: float = math.inf) -> list[Push]:
        """What a read between these times may return."""
        pushes = list(self.pushes)
        floor = max(index for index, push in enumerate(pushes) if push.known <= begin)
        return [push for push in pushes[floor:] if push.sent <= end]

    def check(self, commit: str | None, begin: float, end: float = math.inf) -> Push:
        possible = self.possible(begin, end)
        found = [push for push in possible if push.commit == commit]
        need(found, f"{self.name} is at {commit}, and not at one of {[push.commit for push in possible]}")
        return found[0]

    def note_read(self, commit: str | None, begin: float) -> None:
        push = self.check(commit, begin)
        push.known = min(push.known, time.time())


class Repository:
    def __init__(self, name: str, tips: dict[str, str]) -> None:
        self.name = name  # The first one. It leads here after renames, too.
        self.names = [name]  # With those whose rename was acknowledged.
        self.branches = {branch: Branch(f"{branch} of {name}", tips.get(branch)) for branch in BRANCHES}
        self.path_lock = PathLock()
        self.created = time.time()  # With its rule.
        self.doomed = math.inf  # When its deletion began.
        self.deleted = math.inf  # When that was acknowledged.


class Model:
    def __init__(self) -> None:
        self.repositories: list[Repository] = []
        self.tokens: dict[str, str] = {}  # Of each user.
        self.spare_tokens: dict[str, bool] = {}  # Whether each is valid. One whose revocation has no answer is left out.

    def existing(self, begin: float, end: float = math.inf) -> list[Repository]:
        """Those that were there for all of this time."""
        return [one for one in self.repositories if one.created <= begin and end <= one.doomed]

    def choose(self, chance: random.Random) -> Repository:
        return chance.choice(self.existing(time.time()))

    def free_names(self) -> list[str]:
        last = {one.name: one for one in self.repositories}
        return [name for name, one in last.items() if one.deleted < math.inf]
