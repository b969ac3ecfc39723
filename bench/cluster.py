"""What a cluster of three nodes costs and gives, compared with a single node in the same run. All of them share this machine."""
import contextlib
import math
import pathlib
import statistics
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from history import make_noise, newest_two
from measure import Bench, Load, Result, middle
from nodes import SIZE, Cluster, Node, Nodes, wait_until
from servers import Quorate, git

PUSHES_MISSED = 1000
GAP_REPOSITORIES = ["gap0", "gap1", "gap2"]


@dataclass(frozen=True)
class Sizes:
    push_megabytes: int  # Of the large push.
    replica_megabytes: int  # Of the repository whose replica was away.
    failovers: int  # Of each kind.


def compare_cluster(bench: Bench, single: Quorate, cluster: Cluster, folder: pathlib.Path, sizes: Sizes) -> None:
    refused = len(bench.refusals)
    one_connection(bench, single, cluster)
    many_connections(bench, single, cluster)
    syncs(bench, single, cluster)
    reads(bench, single, cluster, folder / "read")
    large_pushes(bench, single, cluster, folder / "large", sizes.push_megabytes)
    changes_of_leaders(bench, cluster, sizes.failovers)
    returning_replica(bench, cluster, folder / "missed", sizes.replica_megabytes)
    refusals = bench.refusals[refused:]
    bench.row("refused requests in all other runs", str(len(refusals)), "0", refusals[0] if refusals else "", not refusals)


def ratio(ours: list[Result], single: list[Result], field: str) -> float:
    """The median over the rounds, each of which measured both."""
    return float(statistics.median(a[field] / b[field] for a, b in zip(ours, single, strict=True)))


def one_connection(bench: Bench, single: Quorate, cluster: Cluster) -> None:
    for server in (single, cluster):
        server.create("small0")
    leader = cluster.leader("small0")
    other = cluster.without(leader).nodes[0]
    alone, *ours = bench.alternate((single, leader, other), "push", prefix="small", connections=1, prebuilt=int(4000 * bench.seconds))
    for through, results, target in (("the leader", ours[0], 2.0), ("another node", ours[1], 2.5)):
        value = ratio(results, alone, "p50_us")
        bench.row(f"small push through {through}, 1 connection: p50", f"{value:.2f}x", f"<= {target:g}x",
                  f"{middle(results, 'p50_us'):.0f} us / {middle(alone, 'p50_us'):.0f} us", value <= target)


def many_connections(bench: Bench, single: Quorate, cluster: Cluster) -> None:
    for server in (single, cluster):
        server.create_all("spread", 16)
    alone, ours = bench.alternate((single, cluster), "push", prefix="spread", connections=16, repositories=16, prebuilt=int(1500 * bench.seconds))
    value = ratio(ours, alone, "rate")
    bench.row("small pushes through all nodes, 16 connections", f"{value:.2f}x", ">= 0.4x",
              f"{middle(ours, 'rate'):.0f}/s / {middle(alone, 'rate'):.0f}/s", value >= 0.4)
    cost, cost_alone = (statistics.median(result["cpu_seconds"] / result["operations"] * 1000 for result in results) for results in (ours, alone))
    bench.row("CPU per small push, all nodes together", f"{cost / cost_alone:.2f}x", "<= 2x", f"{cost:.2f} ms / {cost_alone:.2f} ms",
              cost / cost_alone <= 2)


def syncs(bench: Bench, single: Quorate, cluster: Cluster) -> None:
    connections = 64

    def per_push(server: Quorate | Nodes, nodes: int) -> float:
        before = server.metric("quorate_log_syncs_total")
        result = bench.run(server, "push", prefix="sync", connections=connections, repositories=connections, seconds=bench.seconds,
                           prebuilt=int(4000 * bench.seconds / connections) + 200, tag=bench.new_tag())
        return (server.metric("quorate_log_syncs_total") - before) / nodes / float(result["operations"])

    for server in (single, cluster):
        server.create_all("sync", connections)
    rounds = [(per_push(cluster, SIZE), per_push(single, 1)) for _ in range(bench.rounds)]
    value = statistics.median(ours / alone for ours, alone in rounds)
    ours, alone = (statistics.median(column) for column in zip(*rounds, strict=True))
    bench.row(f"fsyncs per push and node, {connections} connections", f"{value:.2f}x", "<= 2x", f"{ours:.3f} / {alone:.3f}", value <= 2)


def reads(bench: Bench, single: Quorate, cluster: Cluster, folder: pathlib.Path) -> None:
    tag = bench.new_tag()  # The same for both, and with it the object ids.
    for server in (single, cluster):
        server.create("read0")
        bench.run(server, "push", prefix="read", operations=10, prebuilt=10, seconds=60, tag=tag)
        bench.run(server, "refs", prefix="read", refs=10)
    tip, before = newest_two(f"{single.url}/read0.git", f"refs/heads/{tag}-0", folder)
    works: dict[str, dict[str, object]] = {"ls-refs": {"refs": 10}, "fetch": {"want": tip, "have": before}}
    leader = cluster.leader("read0")
    nodes = [leader, *cluster.without(leader).nodes]
    for work, name in (("ls-refs", "v2 ls-refs, 11 refs"), ("fetch", "fetches of one new commit")):
        for connections in (64, 4):
            alone, *ours = bench.alternate((single, *nodes), work, prefix="read", connections=connections, **works[work])
            values = [ratio(results, alone, "rate") for results in ours]
            each = ", ".join(f"{middle(results, 'rate'):.0f}" for results in ours)
            what, value = f"{name}, {connections} connections, slowest node", f"{min(values):.2f}x"
            detail = f"leader and others: {each}/s / {middle(alone, 'rate'):.0f}/s"
            if connections == 64:
                bench.row(what, value, ">= 0.5x", detail, min(values) >= 0.5)
            else:  # Few reads share a question to the majority, which one node need not ask.
                bench.row(what, value, "", detail)


def large_pushes(bench: Bench, single: Quorate, cluster: Cluster, folder: pathlib.Path, megabytes: int) -> None:
    """Each into a new repository, while others push small commits to it."""
    make_noise(folder, megabytes)
    alone: list[Result] = []
    ours: dict[str, list[Result]] = {"the leader": [], "another node": []}
    for number in range(bench.rounds):
        single.create(f"large{number}-0")
        alone.append(large_push(bench, single, single, f"large{number}-", folder))
        single.delete(f"large{number}-0")
        for through, results in ours.items():
            prefix = f"large{number}-{len(through)}-"
            cluster.create(f"{prefix}0")
            leader = cluster.leader(f"{prefix}0")
            receiver = leader if through == "the leader" else cluster.without(leader).nodes[0]
            results.append(large_push(bench, cluster, receiver, prefix, folder))
            leader.delete(f"{prefix}0")
    for through, results in ours.items():
        value = ratio(results, alone, "push_seconds")
        bench.row(f"push of {megabytes} MB through {through}", f"{value:.2f}x", "<= 2x",
                  f"{middle(results, 'push_seconds'):.1f} s / {middle(alone, 'push_seconds'):.1f} s", value <= 2)
        value = ratio(results, alone, "p99_us")
        bench.row(f"small pushes beside one through {through}: p99", f"{value:.2f}x", "<= 2x",
                  f"{middle(results, 'p99_us') / 1000:.0f} ms / {middle(alone, 'p99_us') / 1000:.0f} ms", value <= 2)


def large_push(bench: Bench, server: Quorate | Nodes, receiver: Quorate, prefix: str, folder: pathlib.Path) -> Result:
    with steady_pushes(bench, server, prefix=prefix, connections=4) as load:
        begin = time.monotonic()
        git("push", "--quiet", f"{receiver.url}/{prefix}0.git", "main", folder=folder)
        took = time.monotonic() - begin
        result = load.end()
    bench.refusals += [f"beside a large push: {result.get('first_failure')}"] * (result["refused"] + result["failed"])
    return result | {"push_seconds": took}


@contextlib.contextmanager
def steady_pushes(bench: Bench, server: Quorate | Nodes, connections: int, **options: object) -> Iterator[Load]:
    """Small pushes that have begun: at most 25 a second on each connection, which leaves the nodes mostly idle."""
    before = server.metric("quorate_pushes_total")
    with bench.begin(server, "push", connections=connections, pause_ms=40, prebuilt=0, seconds=600, tag=bench.new_tag(),
                     **options) as load:
        wait_until(lambda: server.metric("quorate_pushes_total") >= before + connections, "small pushes arrive")
        yield load


def changes_of_leaders(bench: Bench, cluster: Cluster, count: int) -> None:
    """The gap of a connection is its longest push while the leader of its repository changes."""
    names = GAP_REPOSITORIES
    for name in names:
        cluster.create(name)

    def hand_over(leader: Node) -> None:
        for name in names:
            cluster.hand_over(leader.partition(name)["id"], cluster.without(leader).nodes[0])

    pushes, failures = 0, []
    changes: tuple[tuple[str, Callable[[Node], None], float], ...] = (
        ("kill -9 of the leader", Node.kill, 1), ("the leader is paused", Node.pause, 3), ("planned hand-over", hand_over, 0.2))
    for what, change, target in changes:
        gaps: list[float] = []
        for number in range(count):
            leader = cluster.nodes[number % SIZE]
            result = change_leader(bench, cluster, leader, change, rest=target + 1)
            if change is not hand_over:  # The cluster may give it back, so that each node leads its share.
                cluster.wait_led_without(leader, names)
                leader.bring_back()
            cluster.wait_complete(names)
            gaps += [longest / 1e6 for longest in result.get("longest_us", [])]
            failures += [f"{what}: {result.get('first_failure')}"] * (result["failed"] + result["refused"])
            pushes += result["operations"]
        worst = sorted(gaps)[int(len(gaps) * 0.99)] if gaps else math.inf
        bench.row(f"write gap through other nodes, {what}: p99", f"{worst * 1000:.0f} ms", f"<= {target * 1000:.0f} ms",
                  f"{len(gaps)} gaps, median {statistics.median(gaps or [worst]) * 1000:.0f} ms", worst <= target)
    bench.row("small pushes that failed meanwhile", str(len(failures)), "0", ", ".join([f"{pushes} pushes", *failures[:1]]), not failures)


def change_leader(bench: Bench, cluster: Cluster, leader: Node, change: Callable[[Node], None], rest: float) -> Result:
    """Has this node lead, and returns the pushes through the others during the change."""
    cluster.lead(dict.fromkeys(GAP_REPOSITORIES, leader))
    others = cluster.without(leader)
    options: dict[str, object] = {"prefix": "gap", "repositories": len(GAP_REPOSITORIES)}
    bench.run(others, "push", connections=6, operations=1, prebuilt=1, tag=bench.new_tag(), **options)  # Opens them on both nodes.
    with steady_pushes(bench, others, connections=8, **options) as load:
        change(leader)
        time.sleep(rest)
        return load.end()  # Pushes that still wait are measured to their end.


def returning_replica(bench: Bench, cluster: Cluster, folder: pathlib.Path, megabytes: int) -> None:
    """A node misses more log than the others keep, so that it has to copy the repository's state."""
    make_noise(folder, megabytes)
    cluster.create("missed0")
    leader = cluster.leader("missed0")
    git("push", "--quiet", f"{leader.url}/missed0.git", "main", folder=folder)
    away = cluster.without(leader).nodes[0]
    others = cluster.without(away)

    def caught_up() -> bool:
        return int(away.partition("missed0").get("applied", 0)) >= int(leader.partition("missed0")["applied"])

    wait_until(caught_up, "all nodes have the repository", deadline=600)
    away.stop()
    known = len(away.read_log())
    # Of 10 KB each: the others keep 8 MiB of log.
    bench.run(others, "push", prefix="missed", connections=10, operations=PUSHES_MISSED // 10, prebuilt=PUSHES_MISSED // 10, file_bytes=18_000,
              seconds=600, tag=bench.new_tag())
    time.sleep(15)  # They cut it every 5 s.
    before = others.metric("quorate_peer_sent_bytes_total")
    away.start()
    wait_until(caught_up, "the node that was away has caught up", deadline=600)
    sent = (others.metric("quorate_peer_sent_bytes_total") - before) / 1e6
    copied = "partition copied" in away.read_log()[known:]
    bench.row(f"sent to a node that missed {PUSHES_MISSED} pushes", f"{sent / megabytes:.1%}", "< 5%",
              f"{sent:.1f} MB / {megabytes} MB" + ("" if copied else ", but the log had not been cut"), copied and sent / megabytes < 0.05)
