"""What each background job costs on three nodes with a large repository and an archive.

Jobs that run once in days get a phase of their own: the nodes restart with a setting that makes the job due.
"""

import collections
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

from measure import Bench
from monorepo import Developer
from nodes import Cluster, Node, wait_until
from servers import Server, git
from usage import MemoryWatch, family_seconds, wait_idle

NAME = "large"
MAIN = "refs/heads/main"
BURST = 200  # Pushes between two pauses, in which the nodes repack.
PUSH_SECONDS = 0.05
DEADLINE = 3600
# The first of these that is among the arguments of a `git` process names its job.
GIT_JOBS = {
    "--thin": "packs for the archive",
    "pack-objects": "repack",
    "multi-pack-index": "multi-pack index and bitmap",
    "commit-graph": "commit-graph",
    "rev-list": "search for reachable objects",
    "index-pack": "check of received packs",
}


class Jobs:
    def __init__(self, bench: Bench, binary: pathlib.Path, folder: pathlib.Path) -> None:
        self.bench, self.folder = bench, folder
        self.times = folder / "git-times"
        for name in ("archive", "bin"):
            (folder / name).mkdir(parents=True)
        paths = [f"-DREAL_GIT={json.dumps(shutil.which('git'))}", f"-DGIT_TIMES={json.dumps(str(self.times))}"]
        subprocess.run(["cc", *paths, "-o", folder / "bin/git", pathlib.Path(__file__).with_name("timed_git.c")], check=True)
        self.cluster = Cluster(binary, folder, config=self.config(), environment={"PATH": f"{folder}/bin:{os.environ['PATH']}"})

    def config(self, prune_days: int = 10, scrub_ms: int = 0, keep: str = "") -> str:
        return (
            f'[backup]\ntarget = "{self.folder}/archive"\nkeep = "{keep}"\nrehearsal_interval_ms = 0\ntrial_bytes_per_second = {1 << 30}\n'
            f"[git]\nprune_days = {prune_days}\n[scrub]\ninterval_ms = {scrub_ms}\n"
        )

    def restart(self, config: str) -> None:
        self.cluster.stop()
        for node in self.cluster.nodes:
            node.config = config
            node.start()

    def wait_logged(self, event: str) -> None:
        wait_until(lambda: any(event in node.read_log() for node in self.cluster.nodes), f"a node has logged '{event}'", DEADLINE, 1)

    def wait_archived(self) -> None:
        wait_until(lambda: "archive is up to date" in self.cluster.nodes[0].cluster("status"), "the archive is up to date", DEADLINE, 2)

    @contextlib.contextmanager
    def phase(self, work: str, settles: bool = True) -> Iterator[None]:
        """Reports what all nodes use during the `with` block, and with `settles` until they are idle."""
        nodes = self.cluster.nodes
        self.times.write_text("")
        begin, before = time.monotonic(), family_seconds(nodes)
        with MemoryWatch(nodes) as memory:
            yield
            if settles:
                wait_idle(nodes)
        seconds = family_seconds(nodes) - before
        self.bench.row(work, f"{seconds:.1f} s", "", f"+{memory.growth / 1e6:.0f} MB on a node, within {time.monotonic() - begin:.0f} s")
        runs = collections.defaultdict(list)
        for line in self.times.read_text().splitlines():
            microseconds, kilobytes, *arguments = line.split()
            runs[next((job for word, job in GIT_JOBS.items() if word in arguments), "other")].append((int(microseconds) / 1e6, int(kilobytes) * 1024))
        for job, samples in runs.items():
            times, sizes = zip(*samples, strict=True)
            self.bench.row(f"  git: {job}", f"{sum(times):.1f} s", "", f"{len(times)} runs, at most {max(times):.2f} s and {max(sizes) / 1e6:.0f} MB")

    def push(self, developer: Developer, main: str, pushes: int) -> None:
        """Every tenth push creates a branch and deletes the previous one, which leaves work for pruning."""
        deletion: list[tuple[str | None, str, str]] = []
        for number in range(1, pushes + 1):
            commit = developer.commit_on(main, int(time.time()))
            if number % 10 == 0:
                developer.push([(None, commit, f"refs/heads/topic{number}"), *deletion])
                deletion = [(commit, developer.zero, f"refs/heads/topic{number}")]
            else:
                developer.push([(main, commit, MAIN)])
                main = commit
            time.sleep(PUSH_SECONDS)
            if number % BURST == 0:
                developer.connection.close()
                wait_idle(self.cluster.nodes)

    def fill(self, source: pathlib.Path, revision: str, pushes: int) -> None:
        self.cluster.create(NAME)
        node = self.cluster.nodes[0]
        url, main = f"{node.url}/{NAME}.git", git("rev-parse", f"{revision}^{{commit}}", folder=source).strip()
        with self.phase("import, with its indexes and its archive"):
            git("push", "--quiet", url, f"{main}:{MAIN}", folder=source)
            self.wait_archived()
        self.restart(self.config())  # Otherwise housekeeping would pause for four times as long as it has just worked.
        wait_idle(self.cluster.nodes)
        with self.phase("idle nodes"):
            pass
        with self.phase("measurement for a quota"):
            subprocess.run([node.binary, "quota", "set", NAME, "--each", "1t", "--server", node.url], check=True, capture_output=True)
        with self.phase(f"{pushes} pushes, with their upkeep"), contextlib.closing(Developer(url, source)) as developer:
            self.push(developer, main, pushes)
            self.wait_archived()

    def prune(self) -> None:
        self.restart(self.config(prune_days=0))
        with self.phase("pruning: plan and second witness", settles=False):
            self.wait_logged("objects removed")
        with self.phase("pruning: removal from the packs"):
            wait_idle(self.cluster.nodes)  # By then each node has listed the objects in that file.
            wait_until(lambda: not any(self.folder.glob("node*/data/partitions/*/objects/info/dropped")), "the bytes are gone", DEADLINE, 1)

    def scrub(self) -> None:
        def has_passed(node: Node) -> bool:
            record = node.folder / "data/scrub"  # Begins with the time of the last complete pass.
            return record.exists() and record.read_text()[:1] not in ("", "0")

        self.restart(self.config(scrub_ms=86_400_000))
        with self.phase("scrubbing and comparison of the inventory", settles=False):
            wait_until(lambda: all(map(has_passed, self.cluster.nodes)), "all nodes have scrubbed", DEADLINE, 1)

    def renew_archive(self) -> None:
        self.restart(self.config(keep="10s"))
        with self.phase("base of the archive", settles=False):
            self.wait_logged("base written")
        first = min((self.folder / "archive/repositories").glob("*/*.changes"))
        with self.phase("expiry, with its trial restore"):
            wait_until(lambda: not first.exists(), "the first segment has expired", DEADLINE, 1)

    def copy_replica(self) -> None:
        witness, lost = self.cluster.nodes[0], self.cluster.nodes[-1]
        lost.kill()
        shutil.rmtree(lost.folder / "data")
        wait_until(lambda: bool(witness.cluster("remove-node", self.cluster.ids[lost])), "the lost node is removed", interval=1)
        lost.start()

        def votes() -> bool:
            return len(set(witness.partition(NAME).get("voters", [])) - {int(self.cluster.ids[lost])}) == len(self.cluster.nodes)

        with self.phase("copy to an empty node, with its check"):
            wait_until(votes, "the new replica votes", DEADLINE, 1)


def job_rows(
    bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], source: pathlib.Path, revision: str, pushes: int
) -> None:
    jobs = Jobs(bench, binary, folder.resolve())
    servers.append(jobs.cluster)
    jobs.cluster.start()
    jobs.fill(source, revision, pushes)
    jobs.prune()
    jobs.scrub()
    jobs.copy_replica()
    jobs.renew_archive()
    servers.pop().stop()
