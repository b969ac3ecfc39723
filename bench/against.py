"""Compares two builds of the server in one run: what is faster or slower than in the earlier one."""
import contextlib
import pathlib
import statistics
import time

from history import make_history
from measure import Bench
from nodes import Cluster
from replicas import wait_asleep
from servers import Quorate, git

WOKEN = 100  # Repositories.


def row(bench: Bench, work: str, new: float, old: float, unit: str, more_is_better: bool) -> None:
    """The ratio is a speed: above 1, the new build is faster."""
    ratio = new / old if more_is_better else old / new
    bench.row(work, f"{ratio:.2f}x", "", f"{new:.0f} {unit} / {old:.0f} {unit}")


def pushes(bench: Bench, new: Quorate, old: Quorate) -> None:
    for server in (new, old):
        for i in range(16):
            server.create(f"push{i}")
    a, b, _ = bench.compare(new, old, "push", "p50_us", prefix="push", connections=1, prebuilt=int(4000 * bench.seconds))
    row(bench, "small push, 1 connection: p50", a, b, "us", False)
    time.sleep(10)  # Otherwise only the first server would pay for the housekeeping after those pushes.
    costs = [cpu_per_push(bench, server) for server in (new, old, old, new)]
    cost = [(costs[0] + costs[3]) / 2, (costs[1] + costs[2]) / 2]
    bench.row("CPU per small push, 16 connections, upkeep included", f"{cost[1] / cost[0]:.2f}x", "", f"{cost[0]:.2f} ms / {cost[1]:.2f} ms")
    for repositories in (16, 1):
        a, b, _ = bench.compare(new, old, "push", "rate", prefix="push", connections=16, repositories=repositories,
                                prebuilt=int(1500 * bench.seconds))
        row(bench, f"small pushes, 16 connections, repositories: {repositories}", a, b, "/s", True)


def cpu_per_push(bench: Bench, server: Quorate) -> float:
    """In milliseconds, with what the server does in the ten seconds after the pushes."""
    before = server.cpu_seconds()
    done = bench.run(server, "push", prefix="push", connections=16, repositories=16, seconds=bench.seconds, tag=bench.new_tag(),
                     prebuilt=int(1500 * bench.seconds))
    time.sleep(10)
    return (server.cpu_seconds() - before) / float(done["operations"]) * 1000


def ls_refs(bench: Bench, new: Quorate, old: Quorate) -> None:
    for count in (10, 10_000):
        for server in (new, old):
            server.create(f"refs{count}-0")
            bench.run(server, "refs", prefix=f"refs{count}-", refs=count)
        a, b, _ = bench.compare(new, old, "ls-refs", "rate", prefix=f"refs{count}-", connections=4, refs=count)
        row(bench, f"v2 ls-refs, {count} refs, 4 connections", a, b, "/s", True)


def fetches(bench: Bench, new: Quorate, old: Quorate, folder: pathlib.Path, megabytes: int) -> None:
    make_history(folder, megabytes)
    tip = git("rev-parse", "main", folder=folder).strip()
    before = git("rev-parse", "main~1", folder=folder).strip()
    for server in (new, old):
        server.create("history0")
        git("push", "--quiet", f"{server.url}/history0.git", "main", folder=folder)
    a, b, _ = bench.compare(new, old, "fetch", "p50_us", prefix="history", want=tip, have=before)
    row(bench, "fetch of one new commit: p50", a, b, "us", False)
    a, b, _ = bench.compare(new, old, "fetch", "p50_us", prefix="history", want=tip)
    row(bench, "full clone: p50", a, b, "us", False)


def first_pushes(bench: Bench, new: pathlib.Path, old: pathlib.Path, folder: pathlib.Path) -> None:
    """Repositories sleep after five minutes. The two clusters take turns for each push."""
    def push(cluster: Cluster, number: int) -> float:
        return float(bench.run(cluster, "push", prefix=f"asleep{number}-", connections=1, repositories=1, operations=1, prebuilt=1, seconds=60,
                               tag=bench.new_tag())["p50_us"])

    clusters = [Cluster(new, folder / "new"), Cluster(old, folder / "old")]
    times: dict[Cluster, list[float]] = {cluster: [] for cluster in clusters}
    with contextlib.ExitStack() as running:
        for cluster in clusters:
            running.callback(cluster.stop)
            cluster.start()
            for number in range(WOKEN):
                cluster.create(f"asleep{number}-0")
                push(cluster, number)
        for cluster in clusters:
            wait_asleep(cluster)
        for number in range(WOKEN):
            for cluster in clusters if number % 2 == 0 else reversed(clusters):
                times[cluster].append(push(cluster, number))
    a, b = (statistics.median(times[cluster]) for cluster in clusters)
    row(bench, "first push to a sleeping repository, 3 nodes: p50", a, b, "us", False)


def rest_row(bench: Bench, new: pathlib.Path, old: pathlib.Path, folder: pathlib.Path, seconds: float) -> None:
    """Both clusters run at the same time, with 16 open repositories each."""
    with contextlib.ExitStack() as stack:
        clusters = [Cluster(new, folder / "new"), Cluster(old, folder / "old")]
        for cluster in clusters:
            stack.callback(cluster.stop)
            cluster.start()
            cluster.create_all("rest", 16)
            bench.run(cluster, "push", prefix="rest", connections=16, repositories=16, operations=1, prebuilt=1, seconds=60, tag=bench.new_tag())
        time.sleep(1.5 * seconds)  # A node checks its replicas a minute after its start.
        before = [cluster.cpu_seconds() for cluster in clusters]
        time.sleep(seconds)
        ours, theirs = ((cluster.cpu_seconds() - was) / seconds * 1000 for cluster, was in zip(clusters, before, strict=True))
    bench.row("CPU of three nodes at rest, against the earlier build", f"{ours / theirs:.2f}x", "", f"{ours:.1f} / {theirs:.1f} ms a second")


def compare_builds(bench: Bench, new: Quorate, old: Quorate, only: set[str], folder: pathlib.Path, megabytes: int) -> None:
    if not only or "push" in only:
        pushes(bench, new, old)
    if not only or "lsrefs" in only:
        ls_refs(bench, new, old)
    if not only or "fetch" in only:
        fetches(bench, new, old, folder / "history", megabytes)
