"""What clients of the other nodes notice when one of three nodes fails, or its disk becomes slow."""

import contextlib
import os
import pathlib
import statistics
import subprocess
import time
from collections.abc import Iterator

from measure import Bench, Result, middle
from nodes import SIZE, Cluster, Node

from cluster import GAP_REPOSITORIES, change_leader, ratio, steady_pushes

SLOWER = 100
SETTLING_SECONDS = 10


@contextlib.contextmanager
def running(cluster: Cluster) -> Iterator[Cluster]:
    try:
        cluster.start()
        for name in GAP_REPOSITORIES:
            cluster.create(name)
        yield cluster
    finally:
        cluster.stop()


def gap_rows(bench: Bench, new: pathlib.Path, old: pathlib.Path, folder: pathlib.Path, count: int) -> None:
    """The builds take turns. Each failure gets a new cluster, because a node that has failed repeatedly may not lead."""
    for what, change, rest in (("kill -9 of the leader", Node.kill, 2), ("the leader is paused", Node.pause, 4)):
        gaps: dict[str, list[float]] = {"new": [], "old": []}
        failed = dict.fromkeys(gaps, 0)
        builds = [("new", new), ("old", old)]
        for number in range(count):
            for build, binary in builds if number % 2 == 0 else reversed(builds):
                with running(Cluster(binary, folder / bench.new_tag())) as cluster:
                    result = change_leader(bench, cluster, cluster.nodes[number % SIZE], change, rest)
                gaps[build] += [longest / 1000 for longest in result["longest_us"]]
                failed[build] += result["failed"] + result["refused"]
        # An election takes one turn or several, and the median would jump between these.
        ours, theirs = (statistics.mean(values) for values in gaps.values())
        bench.row(
            f"write gap, {what}: mean",
            f"{ours / theirs:.2f}x",
            "<= 1.2x",
            f"{ours:.0f} ms / {theirs:.0f} ms, longest {max(gaps['new']):.0f} ms / {max(gaps['old']):.0f} ms, "
            f"failed {failed['new']} / {failed['old']}",
            ours <= 1.2 * theirs and not failed["new"],
        )


def sync_seconds(path: pathlib.Path) -> float:
    """The median, for appends like those of a log."""
    times = []
    with open(path, "wb", buffering=0) as file:
        for _ in range(101):
            file.write(bytes(1000))
            begin = time.monotonic()
            os.fdatasync(file.fileno())
            times.append(time.monotonic() - begin)
    return statistics.median(times)


def slow_disk_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, earlier: pathlib.Path | None = None) -> None:
    folder.mkdir()
    library = folder.resolve() / "slow_syncs.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_name("slow_syncs.c")], check=True)
    delay = (SLOWER - 1) * sync_seconds(folder / "synced")

    def measure(build: pathlib.Path) -> tuple[float, int, str]:
        before: list[Result] = []
        after: list[Result] = []
        failed = longest = 0
        for number in range(bench.rounds):
            with running(Cluster(build, folder / bench.new_tag(), preload=library)) as cluster:
                results = slow_down(bench, cluster, cluster.nodes[number % SIZE], delay)
            before.append(results[0])
            longest = max(longest, *results[1]["longest_us"])
            after.append(results[-1])
            failed += sum(result["failed"] + result["refused"] for result in results)
        times = f"{middle(after, 'p99_us') / 1000:.1f} ms / {middle(before, 'p99_us') / 1000:.1f} ms before"
        times += f", longest meanwhile {longest / 1000:.0f} ms"
        return ratio(after, before, "p99_us"), failed, f"{times}, syncs {delay * 1000:.1f} ms longer, failed {failed}"

    value, failed, detail = measure(binary)
    bench.row(
        f"pushes {SETTLING_SECONDS} s after the leader's syncs slow {SLOWER}x: p99", f"{value:.2f}x", "<= 2x", detail, value <= 2 and not failed
    )
    if earlier:
        value, _, detail = measure(earlier)
        bench.row("the same with the earlier build", f"{value:.2f}x", "", detail)


def slow_down(bench: Bench, cluster: Cluster, node: Node, delay: float) -> list[Result]:
    """Pushes through the other nodes: before, while the cluster settles, and afterwards."""

    def push(seconds: float) -> Result:
        with steady_pushes(bench, cluster.without(node), connections=8, prefix="gap", repositories=len(GAP_REPOSITORIES)) as load:
            time.sleep(seconds)
            return load.end()

    push(1)  # Opens the repositories on all nodes.
    cluster.lead(dict.fromkeys(GAP_REPOSITORIES, node))
    before = push(bench.seconds)
    cluster.lead(dict.fromkeys(GAP_REPOSITORIES, node))
    node.delay_syncs(delay)
    return [before, push(SETTLING_SECONDS), push(bench.seconds)]
