"""What the parts paced and writes share: processor time with all upkeep counted, and the state in which the upkeep leaves a repository."""

import pathlib
import resource
import shutil
import time
from collections.abc import Sequence

from forks import bytes_on_disk
from measure import Bench
from servers import HttpBackend, Quorate, git
from usage import family_seconds, wait_idle

QUIET_SECONDS = 30  # Longer than the pause after a repack of several seconds.


def push(source: pathlib.Path, url: str, commit: str, branch: str = "main") -> None:
    # In one piece: the peer's web server takes no chunked body for a CGI program.
    git("-c", "http.postBuffer=2000000000", "push", "--quiet", url, f"{commit}:refs/heads/{branch}", folder=source)


def git_seconds(*arguments: str, folder: pathlib.Path) -> float:
    """Runs a `git` command, and returns its processor time."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    git(*arguments, folder=folder)
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


class Meter:
    """Counts the processor time of the nodes and of the peer. Counting begins and ends when the nodes are idle."""

    def __init__(self, nodes: Sequence[Quorate], peer: HttpBackend, quick: bool) -> None:
        self.nodes, self.peer = nodes, peer
        self.quiet_seconds = 1 if quick else QUIET_SECONDS
        self.settle()
        self.begin, self.ours_before, self.theirs_before = time.monotonic(), family_seconds(nodes), family_seconds([peer])

    def settle(self) -> None:
        wait_idle(self.nodes, self.quiet_seconds)

    def end(self) -> tuple[float, float, float]:
        """Returns the seconds that the nodes have worked, that they would have used without clients, and that the peer has worked."""
        self.settle()
        elapsed, settled = time.monotonic() - self.begin, family_seconds(self.nodes)
        time.sleep(self.quiet_seconds)
        idle = (family_seconds(self.nodes) - settled) / self.quiet_seconds * elapsed
        return max(settled - self.ours_before - idle, 0), idle, max(family_seconds([self.peer]) - self.theirs_before, 0.001)


def size_row(bench: Bench, work: str, ours: float, theirs: float, remark: str = "") -> None:
    bench.row(f"{work}, against git gc", f"{ours / theirs:.2f}x", "", f"{ours / 1e6:.2f} MB / {theirs / 1e6:.2f} MB{remark}")


def disk_row(bench: Bench, part: str, nodes: Sequence[Quorate], repositories: int, collected: pathlib.Path) -> None:
    """The mean of all replicas. `collected` is one of the peer's repositories after `git gc`."""
    folders = [node.folder / "data/partitions" for node in nodes]
    replicas = len(nodes) * repositories
    packs = sum(1 for folder in folders for _ in folder.rglob("*.pack")) / replicas
    remark = f"; {packs:.1f} packs; data directory {max(bytes_on_disk(node.folder / 'data') for node in nodes) / 1e6:.0f} MB"
    size_row(bench, f"{part}: disk of a replica", sum(map(bytes_on_disk, folders)) / replicas, bytes_on_disk(collected / "objects"), remark)


def clone_bytes(url: str, folder: pathlib.Path, *options: str) -> int:
    """A clone keeps the pack as it has arrived."""
    git("clone", "--quiet", "--bare", *options, url, str(folder))
    size = sum(pack.stat().st_size for pack in folder.glob("objects/pack/*.pack"))
    shutil.rmtree(folder)
    return size
