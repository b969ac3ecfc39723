"""Real commits at the pace of people. A colleague fetches each, and the nodes have time for their upkeep before the next."""

import pathlib
import statistics
import sys
import time
from collections.abc import Sequence

from forks import bytes_on_disk
from measure import Bench
from nodes import Cluster, wait_until
from servers import HttpBackend, Quorate, Server, git
from write_costs import Meter, clone_bytes, disk_row, git_seconds, push, size_row

# Repositories, commits for each, and seconds from one commit to the next.
PACE, QUICK_PACE = (6, 16, 12.0), (2, 2, 0.5)
GC_OBJECTS = 6700  # Git collects garbage when it has that many loose objects.


def play(source: pathlib.Path, commits: list[str], colleagues: dict[str, pathlib.Path], pause: float) -> None:
    """`colleagues` has a clone for each URL."""
    begin = time.monotonic()
    for number, commit in enumerate(commits):
        time.sleep(max(begin + number * pause - time.monotonic(), 0))
        for url, clone in colleagues.items():
            push(source, url, commit)
            git("-c", "maintenance.auto=false", "fetch", "--quiet", url, "main:main", folder=clone)
            if git("rev-parse", "main", folder=clone).strip() != commit:
                sys.exit(f"{url} did not return the commit that was pushed")


def paced_rows(
    bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], source: pathlib.Path, revision: str, clustered: bool, quick: bool
) -> None:
    """On one node, or with `clustered` on three nodes that write an archive."""
    part, target = ("paced3", 0.6) if clustered else ("paced", 0.2)
    count, rounds, pause = QUICK_PACE if quick else PACE
    first, *commits = git("rev-list", "--first-parent", "--reverse", f"--max-count={rounds + 1}", revision, folder=source).split()
    if not commits:
        sys.exit(f"{part}: {revision} has no parent")
    start, archive = folder / "start", folder / "archive"
    archive.mkdir(parents=True)
    git("init", "--quiet", "--bare", "--initial-branch=main", str(start))
    push(source, str(start), first)
    git("gc", "--quiet", folder=start)

    cluster = Cluster(binary, folder, config=f'[backup]\ntarget = "{archive}"\n') if clustered else None
    nodes: Sequence[Quorate]
    if cluster:
        servers.append(cluster)
        cluster.start()
        nodes = cluster.nodes
    else:
        nodes = [Quorate(binary, folder / "node")]
        servers.append(nodes[0])
    peer = HttpBackend(folder / "peer")
    servers.append(peer)

    homes = {f"paced{number}": nodes[number % len(nodes)] for number in range(count)}
    colleagues = {}
    for name, node in homes.items():
        node.create(name)
        push(start, f"{node.url}/{name}.git", first)
        git("clone", "--quiet", "--bare", "--config=receive.fsckObjects=true", str(start), f"{name}.git", folder=peer.repositories)
        for side, server in (("ours", node), ("theirs", peer)):
            colleagues[f"{server.url}/{name}.git"] = clone = folder / side / name
            git("clone", "--quiet", "--bare", str(start), str(clone))

    def wait_archived() -> None:
        if cluster:
            witness = cluster.nodes[0]
            wait_until(lambda: "archive is up to date" in witness.cluster("status"), "the archive is up to date", 600, pause)

    wait_archived()
    meter = Meter(nodes, peer, quick)
    play(source, commits, colleagues, pause)
    time.sleep(pause)
    wait_archived()
    ours, idle, theirs = meter.end()

    # The peer pays the share of a `git gc` that the pushed objects bring about.
    collected = peer.repositories / "paced0.git"
    objects = int(git("rev-list", "--objects", "--count", f"{first}..{commits[-1]}", folder=source))
    theirs += count * git_seconds("gc", "--quiet", folder=collected) * objects / GC_OBJECTS
    each = 1000 / (count * len(commits))
    detail = f"{ours * each:.1f} ms / {theirs * each:.1f} ms; idling adds {idle * each:.1f} ms"
    bench.row(f"{part}: processor time of a push and its fetch", f"{ours / theirs:.2f}x", f"<= {target}x", detail, ours / theirs <= target)
    disk_row(bench, part, nodes, count, collected)
    if cluster:
        size_row(bench, f"{part}: archive of a repository", bytes_on_disk(archive) / count, bytes_on_disk(collected / "objects"))
    sent = statistics.mean(clone_bytes(f"{node.url}/{name}.git", folder / "clone") for name, node in homes.items())
    size_row(bench, f"{part}: bytes of a clone", sent, clone_bytes(f"{peer.url}/paced0.git", folder / "clone"))
    for running in (servers.pop(), servers.pop()):
        running.stop()
