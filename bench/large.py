"""Clones and queries of a large repository, against Git with a bitmap and changed-path filters.

Each round pushes one more commit, so no answer comes from a cache. The client only counts the bytes of a pack.
"""

import collections
import concurrent.futures
import pathlib
import resource
import statistics
import subprocess
import sys
import time
import urllib.parse
import urllib.request

from measure import Bench
from raw_client import packet
from servers import HttpBackend, Quorate, git
from usage import MemoryWatch, family_seconds, wait_idle

CLONES = 20


def pack_bytes(url: str, arguments: list[str]) -> int:
    """Fetches with protocol v2."""
    body = packet("command=fetch\n") + b"0001" + b"".join(packet(f"{line}\n") for line in (*arguments, "ofs-delta", "no-progress", "done")) + b"0000"
    headers = {"Content-Type": "application/x-git-upload-pack-request", "Git-Protocol": "version=2"}
    size = 0
    with urllib.request.urlopen(urllib.request.Request(f"{url}/large.git/git-upload-pack", body, headers)) as answer:
        while (head := answer.read(4)) != b"0000":
            line = answer.read(max(int(head, 16) - 4, 0)) if head else b"\3the answer is cut off"
            if line.startswith((b"\3", b"ERR ")):
                sys.exit(f"{url}: a fetch failed: {line[:300]!r}")
            size += len(line) - 1 if line.startswith(b"\1") else 0
    return size


class Comparison:
    """The samples of each work, with its target: first Quorate's, then Git's."""

    def __init__(self, quorate: Quorate, peer: HttpBackend) -> None:
        self.quorate, self.peer = quorate, peer
        self.plain = peer.repositories / "large.git"
        self.seconds: dict[tuple[str, float], tuple[list[float], list[float]]] = collections.defaultdict(lambda: ([], []))
        self.sent: dict[str, list[int]] = collections.defaultdict(lambda: [0, 0])

    def push(self, source: pathlib.Path, commit: str) -> None:
        for url in (str(self.plain), f"{self.quorate.url}/large.git"):
            git("push", "--quiet", url, f"{commit}:refs/heads/main", folder=source)
        wait_idle([self.quorate])

    def fetch(self, work: str, target: float, *arguments: str) -> None:
        for side, server in enumerate((self.quorate, self.peer)):
            before = family_seconds([server])
            self.sent[work][side] += pack_bytes(server.url, list(arguments))
            time.sleep(0.05)  # Its processes end.
            self.seconds[work, target][side].append(family_seconds([server]) - before)

    def query(self, work: str, target: float, route: str, path: str, *command: str) -> None:
        ours, theirs = self.seconds[work, target]
        before = family_seconds([self.quorate])
        urllib.request.urlopen(f"{self.quorate.url}/api/v1/repositories/large.git/{route}path={urllib.parse.quote(path)}").read()
        time.sleep(0.05)
        ours.append(family_seconds([self.quorate]) - before)
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        subprocess.run(["git", *command, "main", "--", path or "."], cwd=self.plain, stdout=subprocess.DEVNULL, check=True)
        theirs.append(sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before)

    def play_round(self, commit: str, share: float) -> None:
        """`share` chooses the files: 0 is the beginning of the tree, and 1 its end."""
        entries = [entry.split(maxsplit=3) for entry in git("ls-tree", "-rz", commit, folder=self.plain).split("\0") if entry.startswith("100")]
        files = entries[int(len(entries) * share) :][:1000]
        have = git("rev-list", "--first-parent", "--max-count=1001", commit, folder=self.plain).split()[-1]
        want, path = f"want {commit}", files[0][3]
        self.fetch("fetch of 1,000 commits", 0.3, want, f"have {have}")
        self.fetch("clone --depth=1", 0.05, want, "deepen 1")
        self.fetch("clone --depth=50", 0.15, want, "deepen 50")
        self.fetch("clone --filter=tree:0", 0.5, want, "filter tree:0")
        self.fetch("clone --filter=blob:none", 0.5, want, "filter blob:none")
        self.fetch("1,000 blobs of a sparse checkout", 0.2, *sorted({f"want {file[2]}" for file in files}), "filter blob:none")
        self.fetch("full clone", 0.3, want)
        self.query("history of a file", 0.5, "commits?", path, "log", "--max-count=50")
        self.query("blame", 1.1, "blame?", path, "blame", "--porcelain")
        self.query("folder with last commits", 0.5, "tree?last_commits=true&", path.rpartition("/")[0], "log", "--raw", "--no-renames")

    def report(self, bench: Bench) -> None:
        for (work, target), (ours, theirs) in self.seconds.items():
            a, b = statistics.median(ours), max(statistics.median(theirs), 0.001)
            bench.row(f"{work}: processor time", f"{a / b:.2f}x", f"<= {target}x", f"{a * 1000:.0f} ms / {b * 1000:.0f} ms", a / b <= target)
            if work in self.sent:
                a, b = (size / len(ours) / 1e6 for size in self.sent[work])
                bench.row(f"{work}: bytes sent", f"{a / b:.2f}x", "<= 1.25x", f"{a:.2f} MB / {b:.2f} MB", a / b <= 1.25)


def memory_rows(bench: Bench, quorate: Quorate, commits: list[str]) -> None:
    """Each clone wants another commit, so that they share no answer."""
    kinds: dict[str, list[str]] = {"full": [], "shallow": ["deepen 1"]}
    for kind, arguments in kinds.items():
        quorate.stop()  # Otherwise the clones use memory that earlier work has freed.
        quorate.start()
        wait_idle([quorate])
        with MemoryWatch([quorate]) as memory, concurrent.futures.ThreadPoolExecutor(len(commits)) as pool:
            clones = [pool.submit(pack_bytes, quorate.url, [f"want {commit}", *arguments]) for commit in commits]
        more, sent = memory.growth / 1e6, sum(clone.result() for clone in clones) / 1e6
        bench.row(f"memory for {len(commits)} {kind} clones at once", f"+{more:.0f} MB", "<= 512 MB", f"{sent:.0f} MB sent", more <= 512)


def large_rows(bench: Bench, quorate: Quorate, peer: HttpBackend, source: pathlib.Path, revision: str) -> None:
    newest = git("rev-list", "--first-parent", f"--max-count={max(CLONES, bench.rounds + 1)}", revision, folder=source).split()
    first, *commits = reversed(newest[: bench.rounds + 1])
    comparison = Comparison(quorate, peer)
    quorate.create("large")
    peer.create("large")
    peer.configure("large", "receive.autogc", "false")
    comparison.push(source, first)
    git("repack", "-a", "-d", "--write-bitmap-index", folder=comparison.plain)
    git("commit-graph", "write", "--reachable", "--changed-paths", folder=comparison.plain)
    for number, commit in enumerate(commits, start=1):
        comparison.push(source, commit)
        comparison.play_round(commit, number / (len(commits) + 1))
    comparison.report(bench)
    memory_rows(bench, quorate, newest[:CLONES])
