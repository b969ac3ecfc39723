"""Processor time and memory of servers, with the processes that they have running."""

import contextlib
import pathlib
import threading
import time
from collections.abc import Sequence

from servers import TICKS, Server

QUIET_SECONDS = 12  # Longer than a node waits before it repacks.
IDLE_SHARE = 0.03  # Of one core, for each server.


def read_family(server: Server, file: str) -> list[str]:
    """A file of /proc, for the server and each of its descendants."""
    texts, family = [], [str(server.process.pid)]
    for pid in family:
        with contextlib.suppress(OSError):  # It has ended.
            texts.append(pathlib.Path("/proc", pid, file).read_text())
            for children in pathlib.Path("/proc", pid).glob("task/*/children"):
                family += children.read_text().split()
    return texts


def family_seconds(servers: Sequence[Server]) -> float:
    return sum(int(field) for server in servers for stat in read_family(server, "stat") for field in stat.rpartition(")")[2].split()[11:15]) / TICKS


def family_bytes(server: Server) -> int:
    """Without mapped files, which are the kernel's cache."""
    return sum(int(status.partition("RssAnon:")[2].split()[0]) * 1024 for status in read_family(server, "status") if "RssAnon:" in status)


def wait_idle(servers: Sequence[Server], seconds: int = QUIET_SECONDS) -> None:
    used = [family_seconds(servers)]
    while len(used) <= seconds or used[-1] - used[-1 - seconds] > IDLE_SHARE * seconds * len(servers):
        time.sleep(1)
        if any(len(read_family(server, "stat")) > 1 for server in servers):  # On a busy machine, a background process gets little time.
            used.clear()
        used.append(family_seconds(servers))


class MemoryWatch:
    """`growth` is the most that one of the servers has added within the `with` block."""

    def __init__(self, servers: Sequence[Server]) -> None:
        self.before = {server: family_bytes(server) for server in servers}
        self.growth = 0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.watch)

    def watch(self) -> None:
        while not self.ended.wait(0.2):
            self.sample()
        self.sample()

    def sample(self) -> None:
        self.growth = max(self.growth, *(family_bytes(server) - before for server, before in self.before.items()))

    def __enter__(self) -> MemoryWatch:
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.thread.join()
