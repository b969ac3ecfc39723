"""What it takes a cluster to keep and to move many replicas. All nodes share this machine."""
import functools
import pathlib
import re
import shutil
import statistics
import sys
import time
from collections.abc import Callable

from measure import Bench, Result, middle
from nodes import SIZE, Cluster, Node, Nodes, wait_until
from servers import Server

from cluster import steady_pushes

CONNECTIONS = 20
IDLE = 1500  # Repositories that are open and unused, and then sleep through a restart.
IDLE_SECONDS = 30  # How long the processor time of unused repositories is measured.


def replica_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], small: int, sleeping: int, many: int) -> None:
    def with_cluster(name: str, measure: Callable[[Bench, Cluster], None]) -> None:
        cluster = Cluster(binary, folder / name)
        servers.append(cluster)
        cluster.start()
        measure(bench, cluster)
        servers.pop().stop()
        shutil.rmtree(folder / name)

    with_cluster("restarts", rolling_restart)
    with_cluster("wiped", lambda bench, cluster: wiped_node(bench, cluster, small))
    with_cluster("fourth", fourth_node)
    with_cluster("filled", functools.partial(filled_node, count=small))
    with_cluster("idle", lambda bench, cluster: idle_repositories(bench, cluster, min(sleeping, IDLE)))
    with_cluster("asleep", lambda bench, cluster: sleeping_repositories(bench, cluster, sleeping))
    for count in (max(many // 10, CONNECTIONS), many):
        with_cluster("many", functools.partial(many_repositories, count=count))


def create_many(bench: Bench, cluster: Nodes, prefix: str, count: int) -> None:
    """PREFIX0-0, PREFIX0-1 ... PREFIX1-0 ..."""
    result = bench.run(cluster, "create", prefix=prefix, connections=CONNECTIONS, operations=count // CONNECTIONS, seconds=1800)
    if result["operations"] < count // CONNECTIONS * CONNECTIONS:
        sys.exit(f"only {result['operations']} of {count} repositories were created: {result.get('first_failure')}")


def rolling_restart(bench: Bench, cluster: Cluster) -> None:
    """Clients use the other nodes, as a load balancer has it."""
    names = [f"roll{i}" for i in range(SIZE)]
    for name in names:
        cluster.create(name)
    gaps: list[float] = []
    quiet: list[float] = []  # The same without a restart: what the machine does to a push.
    pushes, failures = 0, []
    for _ in range(bench.rounds):
        with steady_pushes(bench, cluster, prefix="roll", repositories=SIZE, connections=8) as load:
            time.sleep(5)
            quiet += [longest / 1000 for longest in load.end().get("longest_us", [])]
        for node in cluster.nodes:
            others = cluster.without(node)
            with steady_pushes(bench, others, prefix="roll", repositories=SIZE, connections=8) as load:
                node.stop()
                node.start()
                cluster.wait_complete(names)
                result = load.end()
            gaps += [longest / 1000 for longest in result.get("longest_us", [])]
            failures += [str(result.get("first_failure"))] * (result["failed"] + result["refused"])
            pushes += result["operations"]
    bench.row("pushes that fail during a restart of all nodes, one by one", str(len(failures)), "0", ", ".join([f"{pushes} pushes", *failures[:1]]),
              not failures)
    with_restart, without = statistics.median(gaps), statistics.median(quiet)
    bench.row("longest push meanwhile", f"{max(gaps):.0f} ms", "<= 200 ms",
              f"median of {len(gaps)}: {with_restart:.0f} ms; without a restart {max(quiet):.0f} and {without:.0f} ms", max(gaps) <= 200)


def replace_node(cluster: Cluster, count: int) -> float:
    """The seconds from the start of an empty node until it has all replicas of a lost one."""
    lost, witness = cluster.nodes[-1], cluster.nodes[0]
    gone = int(cluster.ids[lost])
    lost.kill()
    shutil.rmtree(lost.folder / "data")
    wait_until(lambda: bool(witness.cluster("remove-node", cluster.ids[lost])), "the lost node is removed", interval=1)
    begin = time.monotonic()
    lost.start()

    def whole() -> bool:
        partitions = witness.status()["partitions"]
        return len(partitions) > count // CONNECTIONS * CONNECTIONS and all(
            len(group["voters"]) == SIZE and gone not in group["voters"] for group in partitions)

    wait_until(whole, "all replicas are there again", deadline=3600, interval=max(1, count / 5000))
    return time.monotonic() - begin


def create_small(bench: Bench, cluster: Nodes, prefix: str, count: int) -> None:
    """Each with one commit."""
    create_many(bench, cluster, prefix, count)
    each = count // CONNECTIONS
    for i in range(CONNECTIONS):
        bench.run(cluster, "push", prefix=f"{prefix}{i}-", connections=each, repositories=each, operations=1, prebuilt=1, seconds=600,
                  tag=bench.new_tag())


def wiped_node(bench: Bench, cluster: Cluster, count: int) -> None:
    create_small(bench, cluster, "wiped", count)
    took = replace_node(cluster, count)
    bench.row(f"a wiped node with {count} small repositories: whole again", f"{took:.0f} s", "<= 60 s", "", took <= 60)


def fourth_node(bench: Bench, cluster: Cluster) -> None:
    """Measured before, meanwhile, and after it has gone again, because other programs use the machine, too."""
    create_many(bench, cluster, "moved", 400)
    cluster.create_all("steady", 16)
    three = Nodes(cluster.nodes)

    def push() -> list[Result]:
        return [bench.run(three, "push", prefix="steady", connections=16, repositories=16, prebuilt=int(1500 * bench.seconds),
                          seconds=bench.seconds, tag=bench.new_tag()) for _ in range(bench.rounds)]

    def cost(results: list[Result]) -> float:
        return float(statistics.median(result["cpu_seconds"] / result["operations"] * 1000 for result in results))

    def moves() -> int:
        return len({partition for node in cluster.nodes for partition in re.findall(r"replica moves.* partition=(\d+)", node.read_log())})

    alone = push()
    fourth = Node(cluster.binary, cluster.folder / "node4", cluster.nodes[0].peer)
    try:
        wait_until(lambda: moves() > 0, "replicas move", interval=0.5)
        meanwhile = push()
        moved = moves()
    finally:
        fourth.stop()
    alone += push()
    ours, theirs = middle(meanwhile, "rate"), middle(alone, "rate")
    bench.row("small pushes while replicas move to a fourth node", f"{ours / theirs:.2f}x", ">= 0.8x",
              f"{ours:.0f}/s / {theirs:.0f}/s, {moved} moves; CPU per push {cost(meanwhile):.2f} / {cost(alone):.2f} ms", ours / theirs >= 0.8)


def filled_node(bench: Bench, cluster: Cluster, count: int) -> None:
    """From the start of a fourth node until it votes in nine tenths of its share. A client pushes to the repositories that move."""
    create_small(bench, cluster, "filled", count)
    three, each = Nodes(cluster.nodes), count // CONNECTIONS
    results: list[Result] = []
    begin = time.monotonic()
    fourth = Node(cluster.binary, cluster.folder / "node4", cluster.nodes[0].peer)
    votes = 0

    def has_share() -> bool:
        nonlocal votes
        results.append(bench.run(three, "push", prefix=f"filled{len(results) % CONNECTIONS}-", connections=each, repositories=each, operations=1,
                                 prebuilt=1, seconds=600, tag=bench.new_tag()))
        votes = sum(SIZE + 1 in group["voters"] for group in cluster.nodes[0].status()["partitions"])
        return votes >= 0.9 * each * CONNECTIONS * SIZE / (SIZE + 1)

    try:
        wait_until(has_share, "the new node has its share", deadline=3600, interval=0.5)
        rate = votes / (time.monotonic() - begin)
    finally:
        fourth.stop()
    failed = sum(result["failed"] + result["refused"] for result in results)
    bench.row("small replicas that a new node gets in a second", f"{rate:.1f}", ">= 20",
              f"{votes} replicas; {failed} of {each * len(results)} pushes failed", rate >= 20 and not failed)


def cpu_share(cluster: Cluster) -> float:
    """Of one processor, by the busiest node."""
    before = [node.cpu_seconds() for node in cluster.nodes]
    time.sleep(IDLE_SECONDS)
    return max(node.cpu_seconds() - used for node, used in zip(cluster.nodes, before, strict=True)) / IDLE_SECONDS


def wait_asleep(cluster: Cluster) -> None:
    """Repositories are closed five minutes after their last use."""
    wait_until(lambda: all(node.metric("quorate_partitions_open") == 0 for node in cluster.nodes), "all repositories sleep", deadline=1800,
               interval=5)


def idle_repositories(bench: Bench, cluster: Cluster, count: int) -> None:
    create_many(bench, cluster, "idle", count)
    time.sleep(IDLE_SECONDS)  # Until their objects are synced and their logs cut.
    share = cpu_share(cluster) * 1000 / count
    bench.row("CPU of each node for 1000 idle repositories that are open", f"{share:.1%}", "<= 1%", f"measured with {count}", share <= 0.01)

    wait_asleep(cluster)
    restarted = cluster.nodes[-1]
    restarted.stop()
    before = cluster.without(restarted).metric("quorate_raft_leaderships_total")
    restarted.start()
    time.sleep(IDLE_SECONDS)
    elections = cluster.metric("quorate_raft_leaderships_total") - before
    woken = restarted.metric("quorate_partitions_open")
    bench.row(f"groups that a restart wakes, of {count} that sleep", f"{woken:.0f}", "0", f"{elections:.0f} elections", woken == 0)


def sleeping_repositories(bench: Bench, cluster: Cluster, count: int) -> None:
    alone = cpu_share(cluster)
    memory = [node.resident_bytes() for node in cluster.nodes]
    create_many(bench, cluster, "asleep", count)
    wait_asleep(cluster)
    share = cpu_share(cluster) - alone
    more = max(node.resident_bytes() - used for node, used in zip(cluster.nodes, memory, strict=True)) / 1e6
    bench.row(f"CPU of each node for {count} sleeping repositories", f"{share:.1%}", "< 1%", f"{share + alone:.1%} / {alone:.1%}", share < 0.01)
    bench.row("memory of each node for them", f"{more:.0f} MB", "< 100 MB", "", more < 100)
    # ASLEEPi-10, each of which is used for the first time.
    first = [bench.run(cluster, "push", prefix=f"asleep{i}-1", connections=1, repositories=1, operations=1, prebuilt=1, seconds=60,
                       tag=bench.new_tag())["p50_us"] / 1000 for i in range(CONNECTIONS)]
    bench.row("first push to one of them", f"{statistics.median(first):.0f} ms", "<= 100 ms", f"longest of {len(first)}: {max(first):.0f} ms",
              statistics.median(first) <= 100)


def many_repositories(bench: Bench, cluster: Cluster, count: int) -> None:
    """What must not grow faster than the number of repositories. They are empty, and sleep after the restart."""
    def row(what: str, value: float, unit: str) -> None:
        bench.row(f"{count} repositories: {what}", f"{value:.2f} {unit}", "", f"{value * 1000 / count:.3f} {unit} for 1000")

    def seconds_of(action: Callable[[], object]) -> float:
        begin = time.monotonic()
        action()
        return time.monotonic() - begin

    row("creation", seconds_of(lambda: create_many(bench, cluster, "many", count)), "s")
    for node in cluster.nodes:
        node.stop()
    for node in cluster.nodes:
        node.start()
    cluster.nodes[-1].stop()
    row("start of a node", seconds_of(cluster.nodes[-1].start), "s")
    time.sleep(10)
    row("memory of a node", max(node.resident_bytes() for node in cluster.nodes) / 1e6, "MB")
    row("cluster status", statistics.median(seconds_of(cluster.nodes[0].status) for _ in range(3)), "s")
    row("replacement of a node", replace_node(cluster, count), "s")
