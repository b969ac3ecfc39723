"""Pushes of every size, and forks, on a real history. The processor time includes the background work that they cause."""

import functools
import os
import pathlib
import resource
import subprocess
import time
from collections.abc import Callable

from measure import Bench
from servers import HttpBackend, Quorate, Server, git

# Commits in a push, the number of pushes, and the most that they should cost against the peer.
HISTORY_PUSHES = ((1, 40, None), (30, 20, 0.35), (500, 2, None))
# The same for the kilobytes of one new file.
FILE_PUSHES = ((300, 20, 0.2), (30_000, 2, None))
FORKS = 5
QUIET_SECONDS = 7  # Longer than the interval in which a node writes its new objects.


def has_children(server: Server) -> bool:
    return subprocess.run(["pgrep", "--parent", str(server.process.pid)], capture_output=True, check=False).returncode == 0


class Writes:
    """One client that writes the same to both servers."""

    def __init__(self, bench: Bench, quorate: Quorate, peer: HttpBackend, client: pathlib.Path, quiet_seconds: float) -> None:
        self.bench, self.quorate, self.peer, self.client, self.quiet_seconds = bench, quorate, peer, client, quiet_seconds
        self.idle_share = self.busy_share()

    def busy_share(self) -> float:
        before = self.quorate.cpu_seconds()
        time.sleep(self.quiet_seconds)
        return (self.quorate.cpu_seconds() - before) / self.quiet_seconds

    def settle(self) -> None:
        for _ in range(200):
            if self.busy_share() < self.idle_share + 0.015 and not has_children(self.quorate):
                return
        raise SystemExit(f"{self.quorate.name} does not become quiet")

    def our_seconds(self, work: Callable[[], None]) -> float:
        before, begin = self.quorate.cpu_seconds(), time.monotonic()
        work()
        self.settle()
        return max(self.quorate.cpu_seconds() - before - self.idle_share * (time.monotonic() - begin), 0)

    def push(self, server: Server, name: str, branch: str, commits: list[str]) -> None:
        for commit in commits:
            target = (f"{server.url}/{name}.git", f"{commit}:refs/heads/{branch}")
            git("-c", "http.postBuffer=2000000000", "push", "--quiet", *target, folder=self.client)

    def push_to_peer(self, name: str, branch: str, commits: list[str]) -> float:
        before = self.peer.cpu_seconds()
        self.push(self.peer, name, branch, commits)
        time.sleep(0.2)  # The server reaps its children.
        return self.peer.cpu_seconds() - before

    def row(self, work: str, ours: float, theirs: float, target: float | None) -> None:
        ratio = ours / max(theirs, 0.001)
        self.bench.row(
            f"{work}: processor time",
            f"{ratio:.2f}x",
            f"<= {target}x" if target else "",
            f"{ours * 1000:.0f} ms / {theirs * 1000:.0f} ms",
            ratio <= target if target else None,
        )

    def push_row(self, work: str, branch: str, commits: list[str], target: float | None) -> None:
        ours = self.our_seconds(functools.partial(self.push, self.quorate, "writes", branch, commits))
        self.row(work, ours / len(commits), self.push_to_peer("writes", branch, commits) / len(commits), target)

    def add_files(self, parent: str, kilobytes: int, count: int) -> list[str]:
        """Commits that each add a file of random bytes."""
        git("read-tree", parent, folder=self.client)
        commits = [parent]
        for number in range(count):
            name = f"noise-{kilobytes}-{number}"
            (self.client / name).write_bytes(os.urandom(kilobytes * 1000))
            git("add", "--force", name, folder=self.client)
            tree = git("write-tree", folder=self.client).strip()
            commits.append(git("commit-tree", "-p", commits[-1], "-m", name, tree, folder=self.client).strip())
        return commits[1:]

    def fork_row(self, which: str, change: list[str]) -> None:
        names = [f"writes-{which}-fork{number}" for number in range(FORKS)]

        def fork_push_delete() -> None:
            for name in names:
                subprocess.run([self.quorate.binary, "repo", "fork", "writes", name, "--server", self.quorate.url], check=True, capture_output=True)
                self.push(self.quorate, name, "main", change)
            self.settle()
            for name in names:
                self.quorate.delete(name)

        ours, theirs = self.our_seconds(fork_push_delete), 0.0
        for name in names:  # The peer's fork is a local clone.
            before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
            git("clone", "--quiet", "--bare", "writes.git", f"{name}.git", folder=self.peer.repositories)
            theirs += sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
            theirs += self.push_to_peer(name, "main", change)
        self.row(f"fork, push to it, delete, the {which} {FORKS}", ours / FORKS, theirs / FORKS, 1)


def write_rows(bench: Bench, quorate: Quorate, peer: HttpBackend, folder: pathlib.Path, source: pathlib.Path, revision: str, quick: bool) -> None:
    """Leaves out the pushes for which the history is too short."""
    git("clone", "--quiet", "--shared", "--no-checkout", str(source), str(folder))
    needed = 1 + sum(size * count for size, count, _ in HISTORY_PUSHES)
    tip, *rest = git("rev-list", "--first-parent", "--reverse", f"--max-count={needed}", revision, folder=source).split()
    quorate.create("writes")
    peer.create("writes")
    writes = Writes(bench, quorate, peer, folder, 0.3 if quick else QUIET_SECONDS)
    peer.configure("writes", "receive.fsckObjects", "true")
    writes.push_row("first push", "main", [tip], None)
    quorate.repack("writes")
    peer.repack("writes")
    writes.settle()
    for size, count, target in HISTORY_PUSHES:
        if commits := rest[size - 1 :: size][: 1 if quick else count]:
            writes.push_row(f"push of {size} commit{'s' if size > 1 else ''}", "main", commits, target)
            tip, rest = commits[-1], rest[size * len(commits) :]
    for size, count, target in FILE_PUSHES[: 1 if quick else None]:
        writes.push_row(f"push of a file of {size:,} kB", f"files-{size}", writes.add_files(tip, size, 1 if quick else count), target)
    for which in ("first", "next"):
        writes.fork_row(which, writes.add_files(tip, 1, 1))
