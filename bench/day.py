"""A working day on a real repository, with stock Git: each commit is pushed, then fetched as colleagues and CI jobs do."""

import collections
import concurrent.futures
import pathlib
import shutil
import time

from measure import Bench
from raw_client import RawClient
from servers import HttpBackend, Quorate, Server, git

# The work, and the most that it should cost against the peer. The part paced reports the push and its fetch, with their upkeep.
TARGETS = {
    "fetch --depth=20": 0.2,
    "clone --depth=1": 0.15,
    "fetch --unshallow": 0.4,
    "clone --filter=blob:none": 1.1,
    "clone --no-tags": 1.1,
}
CLONES = {"--depth=1": 4, "--filter=blob:none": 20, "--no-tags": 20}  # One in so many commits is cloned that way.
UNSHALLOW_EVERY = 20


class Day:
    """The clients of one server, and what they have cost it."""

    def __init__(self, server: Server, folder: pathlib.Path, source: pathlib.Path) -> None:
        self.server, self.folder, self.source = server, folder, source
        self.url = f"{server.url}/day.git"
        self.seconds: dict[str, float] = collections.defaultdict(float)
        self.elapsed: dict[str, float] = collections.defaultdict(float)  # Includes the client's own work.
        self.first_push_seconds = 0.0
        self.pack_bytes: collections.Counter[str] = collections.Counter()
        self.count: collections.Counter[str] = collections.Counter()
        folder.mkdir(parents=True)

    def begin(self, commit: str, hidden_refs: int) -> None:
        self.server.create("day")
        begin = time.monotonic()
        git("-c", "http.postBuffer=2000000000", "push", "--quiet", self.url, f"{commit}:refs/heads/main", folder=self.source)
        self.first_push_seconds = time.monotonic() - begin
        git("clone", "--quiet", "--bare", self.url, "colleague", folder=self.folder)
        if hidden_refs:
            commits = git("rev-list", commit, folder=self.source).split()
            RawClient(self.url).create_refs({f"refs/keep-around/{i:040}": commits[i % len(commits)] for i in range(hidden_refs)})
            self.server.configure("day", "transfer.hideRefs", "refs/keep-around")
        self.server.repack("day")
        git("clone", "--quiet", "--bare", "--depth=20", self.url, "runner", folder=self.folder)

    def measure(self, work: str, folder: pathlib.Path, *arguments: str) -> None:
        received = self.folder / "received"
        received.write_bytes(b"")
        before, begin = self.server.cpu_seconds(), time.monotonic()
        git("-c", "gc.auto=0", *arguments, folder=folder, variables={"GIT_TRACE_PACKFILE": str(received)})
        self.elapsed[work] += time.monotonic() - begin
        time.sleep(0.03)  # The server reaps its children.
        self.seconds[work] += self.server.cpu_seconds() - before
        self.pack_bytes[work] += received.stat().st_size
        self.count[work] += 1

    def step(self, number: int, commit: str) -> None:
        self.measure("push", self.source, "push", self.url, f"{commit}:refs/heads/main")
        self.measure("fetch", self.folder / "colleague", "fetch", self.url, "main:main")
        self.measure("fetch --depth=20", self.folder / "runner", "fetch", "--depth=20", self.url, "+main:main")
        for option, every in CLONES.items():
            if number % every == 0:
                self.measure(f"clone {option}", self.folder, "clone", "--bare", option, self.url, "job")
                if option == "--depth=1" and number % UNSHALLOW_EVERY == 0:
                    self.measure("fetch --unshallow", self.folder / "job", "fetch", "--unshallow", self.url, "main")
                shutil.rmtree(self.folder / "job")

    def check(self) -> None:
        for clone in ("colleague", "runner"):
            git("fsck", "--connectivity-only", folder=self.folder / clone)


def play(days: tuple[Day, Day], source: pathlib.Path, revision: str, steps: int, hidden_refs: int) -> None:
    """The servers take turns at every commit."""
    first, *commits = git("rev-list", "--first-parent", "--reverse", f"--max-count={steps + 1}", revision, folder=source).split()
    for day in days:
        day.begin(first, hidden_refs)
    for number, commit in enumerate(commits, start=1):
        for day in days:
            day.step(number, commit)
    for day in days:
        day.check()


def day_rows(
    bench: Bench, quorate: Quorate, peer: HttpBackend, folder: pathlib.Path, source: pathlib.Path, revision: str, steps: int, hidden_refs: int
) -> None:
    ours, theirs = Day(quorate, folder / "ours", source), Day(peer, folder / "theirs", source)
    play((ours, theirs), source, revision, steps, hidden_refs)
    for work, count in ours.count.items():
        a, b = ours.seconds[work], max(theirs.seconds[work], 0.001)
        if work in TARGETS:
            detail = f"{a / count * 1000:.1f} ms / {b / count * 1000:.1f} ms"
            bench.row(f"{work}: processor time", f"{a / b:.2f}x", f"<= {TARGETS[work]}x", detail, a / b <= TARGETS[work])
        if theirs.pack_bytes[work]:
            a, b = ours.pack_bytes[work], theirs.pack_bytes[work]
            bench.row(f"{work}: bytes sent", f"{a / b:.2f}x", "<= 1.25x", f"{a / count / 1000:.1f} kB / {b / count / 1000:.1f} kB", a / b <= 1.25)
    a, b = sum(ours.seconds.values()), max(sum(theirs.seconds.values()), 0.001)
    bench.row("the whole day: processor time", f"{a / b:.2f}x", "<= 0.3x", f"{a:.2f} s / {b:.2f} s", a / b <= 0.3)
    memory_row(bench, quorate, git("rev-list", "--first-parent", "--max-count=100", revision, folder=source).split())


def memory_row(bench: Bench, quorate: Quorate, commits: list[str]) -> None:
    before = peak = quorate.resident_bytes()
    with concurrent.futures.ThreadPoolExecutor(len(commits)) as pool:
        clones = [pool.submit(RawClient(f"{quorate.url}/day.git").fetch, commit, depth=1) for commit in commits]
        while concurrent.futures.wait(clones, timeout=0.01).not_done:
            peak = max(peak, quorate.resident_bytes())
        sent = sum(clone.result() for clone in clones)
    more = (peak - before) / 1e6
    bench.row(
        f"memory for {len(commits)} shallow clones of different commits", f"+{more:.0f} MB", "<= 512 MB", f"{sent / 1e6:.0f} MB sent", more <= 512
    )
