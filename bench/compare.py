#!/usr/bin/env python3
"""Compares Quorate with `git http-backend` behind lighttpd, and a cluster with one node, in one run on one machine, and prints ratios.

All are driven by quorate-load over kept connections. The peer runs with fsync on (core.fsync=all), as Quorate always does. Machines
are noisy: every comparison alternates the servers and takes medians over rounds; read the ratios, not the absolute figures.
"""
import argparse
import json
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "test"))

from against import compare_builds, first_pushes, rest_row
from branch_writers import shared_branch_row
from churn import churn_rows
from day import day_rows
from failures import gap_rows, slow_disk_rows
from fairness import fairness_rows
from fleet import fleet_rows
from forks import fork_rows, pruning_rows
from gitea import gitea_rows
from history import make_history, make_noise
from imports import import_row
from jobs import job_rows
from large import large_rows
from launcher import Failure
from lfs import lfs_rows
from lfs_bucket import lfs_bucket_rows
from measure import Bench, Engine
from million import million_rows
from monorepo import make_monorepo
from nodes import Cluster
from paced import paced_rows
from queries import query_rows
from replicas import replica_rows
from round_trips import round_trip_rows
from rules import rule_rows
from scale import scale_rows
from servers import HttpBackend, Quorate, Server, git
from upkeep import clones_at_once, many_pushes, many_repositories, push_and_clone
from width import width_rows
from writes import write_rows

from access import access_rows
from archive import archive_rows
from cluster import Sizes, compare_cluster

PARTS = ("push", "syncs", "modes", "lsrefs", "manyrefs", "fetch", "create", "memory", "engine", "upkeep", "cluster",
         "replicas", "backup", "forks", "pruning", "access", "rules", "own", "day", "fleet", "queries", "lfs", "fairness", "large",
         "jobs", "trips", "gitea", "churn", "writes", "paced", "paced3", "scale", "million", "width", "bucket")
PARTS_WITH_OWN_SERVERS = {"cluster", "replicas", "backup", "forks", "pruning", "access", "rules", "queries", "lfs", "fairness", "large", "jobs",
                          "trips", "gitea", "churn", "writes", "paced", "paced3", "scale", "million", "width", "bucket"}
PARTS_AGAINST = ("push", "lsrefs", "fetch", "wake", "cluster", "rest")
QUICK = {"rounds": 1, "seconds": 0.5, "refs": 1000, "clone_megabytes": 2, "push_megabytes": 10, "replica_megabytes": 20, "pushes": 200,
         "repositories": 200, "archived": 20, "failovers": 1, "small": 40, "sleeping": 200, "many": 200, "lfs_megabytes": 20, "lfs_files": 20,
         "files": 1000, "commits": 1200, "job_pushes": 40, "cycles": 200, "scale": 300}

def small_pushes(bench: Bench, quorate: Quorate, peer: HttpBackend) -> None:
    for server in (quorate, peer):
        for i in range(16):
            server.create(f"push{i}")
    built = {"prebuilt": int(4000 * bench.seconds)}
    a, b, _ = bench.compare(quorate, peer, "push", "p50_us", prefix="push", connections=1, **built)
    bench.row("small push, 1 connection: p50 against peer", f"1/{b / a:.1f}", "<= 1/8", f"{a:.0f} us / {b:.0f} us", b / a >= 8)
    refused_all = 0
    for repositories, text in ((16, "16 repositories"), (1, "one repository")):
        a, b, refused = bench.compare(quorate, peer, "push", "rate", prefix="push", connections=16, repositories=repositories,
                                      prebuilt=int(1500 * bench.seconds))
        refused_all += refused
        bench.row(f"small pushes, 16 connections, {text}", f"{a / b:.1f}x", ">= 15x", f"{a:.0f}/s / {b:.0f}/s", a / b >= 15)
    bench.row("refused pushes to distinct refs, 16 connections", str(refused_all), "0", "", refused_all == 0)

    for connections in (1, 16):
        cpu, pushes = quorate.cpu_seconds(), 0
        for _ in range(bench.rounds):
            pushes += bench.run(quorate, "push", prefix="push", connections=connections, repositories=16, seconds=bench.seconds,
                                tag=bench.new_tag(), **built)["operations"]
        cost = (quorate.cpu_seconds() - cpu) / pushes * 1000
        bench.row(f"CPU per small push, {connections} connections", f"{cost:.2f} ms", "<= 2 ms", f"{pushes} pushes", cost <= 2)


def syncs_per_push(bench: Bench, quorate: Quorate) -> None:
    for i in range(64):
        quorate.create(f"sync{i}")
    # So that what a first push to a repository costs (opening it) is not in the figure.
    bench.run(quorate, "push", prefix="sync", connections=64, repositories=64, operations=1, prebuilt=1, tag=bench.new_tag())
    for connections, target in ((1, 1), (64, 0.2)):
        before = quorate.metric("quorate_log_syncs_total")
        result = bench.run(quorate, "push", prefix="sync", connections=connections, repositories=64, seconds=bench.seconds,
                           prebuilt=int(4000 * bench.seconds / connections) + 200, tag=bench.new_tag())
        value = (quorate.metric("quorate_log_syncs_total") - before) / result["operations"]
        met = value <= 1.001 if connections == 1 else value < target
        bench.row(f"fsyncs per push, {connections} clients", f"{value:.3f}", "1" if connections == 1 else "< 0.2",
                  f"{result['operations']} pushes", met)


def raft_against_local(bench: Bench, raft: Quorate, local: Quorate) -> None:
    for server in (raft, local):
        server.create("mode0")
    a, b, _ = bench.compare(raft, local, "push", "p50_us", prefix="mode", connections=1, prebuilt=int(4000 * bench.seconds))
    bench.row("small push, raft against local log: p50", f"{a / b:.2f}x", "<= 1.15x", f"{a:.0f} us / {b:.0f} us", a / b <= 1.15)


def ls_refs(bench: Bench, quorate: Quorate, peer: HttpBackend) -> None:
    for count, target in ((10, 25), (10_000, 10)):
        for server in (quorate, peer):
            server.create(f"refs{count}-0")
            bench.run(server, "refs", prefix=f"refs{count}-", refs=count)
        git_directory = peer.repositories / f"refs{count}-0.git"
        git("-C", str(git_directory), "pack-refs", "--all")  # The peer at its best.
        a, b, _ = bench.compare(quorate, peer, "ls-refs", "rate", prefix=f"refs{count}-", connections=4, refs=count)
        bench.row(f"v2 ls-refs, {count} refs, 4 connections", f"{a / b:.1f}x", f">= {target}x", f"{a:.0f}/s / {b:.0f}/s", a / b >= target)


def many_refs(bench: Bench, quorate: Quorate, count: int) -> None:
    for name, refs in (("few", 10), ("many", count)):
        quorate.create(f"{name}0")
        bench.run(quorate, "refs", prefix=name, refs=refs)
    found: dict[str, list[float]] = {"few": [], "many": []}
    for _ in range(bench.rounds):
        for name, values in found.items():
            values.append(bench.run(quorate, "push", prefix=name, connections=1, seconds=bench.seconds, tag=bench.new_tag(),
                                    prebuilt=int(4000 * bench.seconds))["p50_us"])
    many, few = statistics.median(found["many"]), statistics.median(found["few"])
    bench.row(f"one-ref push into {count} refs against 10", f"{many / few:.2f}x", "<= 1.5x", f"{many:.0f} us / {few:.0f} us",
              many / few <= 1.5)


def fetches(bench: Bench, quorate: Quorate, peer: HttpBackend, folder: pathlib.Path, megabytes: int) -> None:
    make_history(folder, megabytes)
    tip = git("-C", str(folder), "rev-parse", "main").strip()
    before = git("-C", str(folder), "rev-parse", "main~1").strip()
    size = sum(file.stat().st_size for file in (folder / ".git/objects").rglob("*") if file.is_file())
    for server in (quorate, peer):
        server.create("history0")
        # In one piece: the peer's web server takes no chunked body for a CGI program.
        git("-C", str(folder), "-c", f"http.postBuffer={4 * megabytes * 1_000_000}", "push", "--quiet", f"{server.url}/history0.git", "main")
    a, b, _ = bench.compare(quorate, peer, "fetch", "p50_us", prefix="history", want=tip, have=before)
    bench.row("fetch of one new commit: p50", f"{b / a:.2f}x", ">= 1.3x", f"{a / 1000:.1f} ms / {b / 1000:.1f} ms", b / a >= 1.3)
    saved, bench.seconds = bench.seconds, max(bench.seconds, 5)
    a, b, _ = bench.compare(quorate, peer, "fetch", "p50_us", prefix="history", want=tip)
    bench.seconds = saved
    bench.row(f"full clone, {size / 1e6:.0f} MB: p50", f"{b / a:.2f}x", ">= 1.0x", f"{a / 1000:.0f} ms / {b / 1000:.0f} ms", b / a >= 1.0)


def creation_and_restart(bench: Bench, quorate: Quorate) -> None:
    first = bench.run(quorate, "create", prefix="first", operations=1, seconds=30)["p50_us"] / 1000
    bench.run(quorate, "create", prefix="more", operations=998, seconds=300)
    last = bench.run(quorate, "create", prefix="last", operations=1, seconds=30)["p50_us"] / 1000
    bench.row("create a repository, first and 1,000th", f"{first:.1f}/{last:.1f} ms", "<= 20 ms", "", first <= 20 and last <= 20)
    quorate.kill()
    begin = time.monotonic()
    quorate.start()
    ready = quorate.ready_seconds
    bench.run(quorate, "push", prefix="more0-5", repositories=1, operations=1, prebuilt=1, tag=bench.new_tag())
    write = time.monotonic() - begin
    bench.row("start to /readyz with 1,000 repositories", f"{ready * 1000:.0f} ms", "<= 1 s", "after kill -9", ready <= 1)
    bench.row("first write after kill -9, from process start", f"{write * 1000:.0f} ms", "<= 500 ms", "driver's start included", write <= 0.5)


def memory(bench: Bench, quorate: Quorate, folder: pathlib.Path, megabytes: int) -> None:
    idle = quorate.resident_bytes()
    make_noise(folder, megabytes)
    quorate.create("heavy")
    push = subprocess.Popen(["git", "-C", str(folder), "push", "--quiet", f"{quorate.url}/heavy.git", "main"], env=dict(os.environ, no_proxy="*"))
    peak = idle
    while push.poll() is None:
        peak = max(peak, quorate.resident_bytes())
        time.sleep(0.05)
    if push.returncode:
        sys.exit("the heavy push failed")
    bench.row("resident memory, idle", f"{idle / 2**20:.0f} MiB", "<= 64 MiB", "", idle <= 64 * 2**20)
    bench.row(f"its growth while {megabytes} MB are pushed", f"{(peak - idle) / 2**20:.0f} MiB", "<= 150 MiB", "", peak - idle <= 150 * 2**20)


def engine_rows(bench: Bench, engine: Engine) -> None:
    # As many clients as writers of raw puts: 64 clients on 64 partitions are one for each, 512 are eight.
    for partitions, clients in ((1, 64), (64, 64), (64, 256), (64, 512)):
        options: dict[str, object] = {"partitions": partitions, "in_flight": clients}
        raw, *modes = engine.medians("rate", ("raw", {"in_flight": clients}),
                                     *(("commits", options | {"mode": mode}) for mode in ("local", "raft1", "raft3")))
        for mode, rate, target in zip(("local", "raft1", "raft3"), modes, (0.7, 0.7, 0.5), strict=True):
            bench.row(f"{clients} clients, {partitions} partitions, {mode}, against raw puts", f"{rate / raw:.2f}x", f">= {target}x",
                      f"{rate:.0f}/s / {raw:.0f}/s", rate / raw >= target)
    memory = pathlib.Path("/dev/shm")
    if memory.is_dir():
        # As many in flight as keep the processors busy: no sync is waited for.
        for mode in ("local", "raft1"):
            (rate,) = engine.medians("rate", ("commits", {"folder": memory, "mode": mode, "in_flight": 256}))
            bench.row(f"transactions, 1 partition, {mode}, on a disk in memory", f"{rate:.0f}/s", ">= 50000/s", "", rate >= 50_000)
    few, many = engine.medians("begin_us", ("begin", {"refs": 10}), ("begin", {"refs": 1_000_000}))
    bench.row("Begin, 10 and 1,000,000 references", f"{few:.1f}/{many:.1f} us", "<= 20 us", "", max(few, many) <= 20)
    none, thousand = engine.medians("rate", ("commits", {"refs": 1000}), ("commits", {"refs": 1000, "reads": 1000}))
    bench.row("a read set of 1,000 references: cost against none", f"{none / thousand:.2f}x", "<= 2x", f"{thousand:.0f}/s / {none:.0f}/s",
              none / thousand <= 2)


def cluster_rows(bench: Bench, binary: pathlib.Path, arguments: argparse.Namespace, folder: pathlib.Path, servers: list[Server]) -> None:
    single = Quorate(binary, folder / "single")
    servers.append(single)
    cluster = Cluster(binary, folder)
    servers.append(cluster)
    cluster.start()
    compare_cluster(bench, single, cluster, folder, Sizes(arguments.push_megabytes, arguments.replica_megabytes, arguments.failovers))
    for server in (servers.pop(), servers.pop()):
        server.stop()


def large_repository(bench: Bench, binary: pathlib.Path, arguments: argparse.Namespace, folder: pathlib.Path, servers: list[Server]) -> None:
    source = (arguments.repository or folder / "monorepo").resolve()
    if not arguments.repository:
        make_monorepo(source, arguments.files, arguments.commits)
    if "large" in arguments.only:
        quorate = Quorate(binary, folder / "large")
        servers.append(quorate)
        peer = HttpBackend(folder.resolve() / "large-peer")
        servers.append(peer)
        large_rows(bench, quorate, peer, source, arguments.revision)
        for server in (servers.pop(), servers.pop()):
            server.stop()
    if "jobs" in arguments.only:
        job_rows(bench, binary, folder / "jobs", servers, source, arguments.revision, arguments.job_pushes)


def compare_with_git(bench: Bench, binary: pathlib.Path, arguments: argparse.Namespace, folder: pathlib.Path, servers: list[Server]) -> None:
    def wanted(name: str) -> bool:
        return not arguments.only or name in arguments.only

    def quorate(name: str, mode: str = "raft") -> Quorate:
        server = Quorate(binary, folder / name, mode)
        servers.append(server)
        return server

    if wanted("memory"):
        memory(bench, quorate("memory"), folder / "noise", arguments.push_megabytes)
        servers.pop().stop()
    if wanted("create"):
        creation_and_restart(bench, quorate("creation"))
        servers.pop().stop()
    if wanted("engine"):
        engine_rows(bench, Engine(arguments.build / "bench/quorate-transactions", folder, arguments.rounds, arguments.seconds))
    if wanted("cluster"):
        cluster_rows(bench, binary, arguments, folder, servers)
        slow_disk_rows(bench, binary, folder / "slow")
    if wanted("replicas"):
        replica_rows(bench, binary, folder, servers, arguments.small, arguments.sleeping, arguments.many)
    if wanted("backup"):
        archive_rows(bench, binary, folder / "backup", servers, arguments.pushes, arguments.archived, arguments.replica_megabytes)
    if wanted("forks"):
        fork_rows(bench, quorate("forks"), folder / "origin", arguments.replica_megabytes)
        servers.pop().stop()
    if wanted("pruning"):
        pruning_rows(bench, quorate("pruning"), folder / "pruned", arguments.replica_megabytes)
        servers.pop().stop()
    if wanted("fairness"):
        fairness_rows(bench, binary, folder / "fairness", servers, 0.02 if arguments.quick else 1)
    if wanted("lfs"):
        lfs_rows(bench, binary, folder / "lfs", servers, arguments.lfs_megabytes, arguments.lfs_files)
        import_row(bench, binary, folder / "import", servers, arguments.small)
    if wanted("rules"):
        rule_rows(bench, binary, folder / "rules", servers)
    if wanted("access"):
        access_rows(bench, binary, folder / "access", servers)
    if wanted("queries"):
        shared_branch_row(bench, binary, folder / "writers", servers)
    if arguments.repository and wanted("queries"):
        query_rows(bench, binary, folder / "queries", servers, arguments.repository.resolve(), 10 if arguments.quick else 1000)
    if arguments.repository and wanted("writes"):
        write_rows(bench, binary, folder.resolve() / "writes", servers, arguments.repository.resolve(), arguments.revision, arguments.quick)
    for part in ("paced", "paced3"):
        if part in arguments.only:
            paced_rows(bench, binary, folder.resolve() / part, servers, arguments.repository.resolve(), arguments.revision,
                       clustered=part == "paced3", quick=arguments.quick)
    if "width" in arguments.only:
        width_rows(bench, binary.resolve(), folder.resolve() / "width", servers, arguments.repository.resolve(), arguments.revision,
                   steps=2 if arguments.quick else 40)
    if arguments.minio and wanted("bucket"):
        lfs_bucket_rows(bench, binary, arguments.minio.resolve(), folder.resolve() / "bucket", servers, arguments.quick)
    if "trips" in arguments.only:
        round_trip_rows(bench, binary, folder / "trips", servers)
    if "scale" in arguments.only:
        scale_rows(bench, binary, folder / "scale", servers, arguments.scale)
    if "million" in arguments.only:
        million_rows(bench, arguments.build / "bench", folder, 20_000 if arguments.quick else 1_000_000)
    if "churn" in arguments.only:
        churn_rows(bench, binary, folder / "churn", servers, arguments.cycles)
    if arguments.gitea and wanted("gitea"):
        gitea_rows(bench, quorate("beside-gitea"), arguments.gitea.resolve(), folder, arguments.repository.resolve(), arguments.revision,
                   arguments.steps)
        servers.pop().stop()
    if arguments.only & {"large", "jobs"}:
        large_repository(bench, binary, arguments, folder, servers)
    if arguments.only and arguments.only <= PARTS_WITH_OWN_SERVERS:
        return
    main_server = quorate("main")
    peer = HttpBackend(folder / "peer")
    servers.append(peer)
    if wanted("lsrefs"):
        ls_refs(bench, main_server, peer)
    if wanted("push"):
        small_pushes(bench, main_server, peer)
    if wanted("syncs"):
        syncs_per_push(bench, main_server)
    if wanted("modes"):
        raft_against_local(bench, main_server, quorate("local", "local"))
    if wanted("fetch"):
        fetches(bench, main_server, peer, folder / "history", arguments.clone_megabytes)
    if wanted("manyrefs"):
        many_refs(bench, main_server, arguments.refs)
    if arguments.repository and wanted("own"):
        push_and_clone(bench, main_server, peer, folder / "own", arguments.repository)
    if arguments.repository and wanted("day"):
        day_rows(bench, main_server, peer, folder / "day", arguments.repository.resolve(), arguments.revision, arguments.steps, arguments.hidden_refs)
    if wanted("fleet"):
        fleet_rows(bench, main_server, peer)
    if wanted("upkeep"):
        many_pushes(bench, main_server, peer, folder, arguments.pushes)
        clones_at_once(bench, main_server, peer, folder / "storm", arguments.clone_megabytes, clones=100)
        many_repositories(bench, quorate("empty"), arguments.repositories)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, required=True, help="build folder with quorate and quorate-load")
    parser.add_argument("--binary", type=pathlib.Path, help="measure this quorate program instead of the one in the build folder")
    parser.add_argument("--against", type=pathlib.Path, metavar="BINARY",
                        help="compare with this earlier build of quorate instead (parts: push, lsrefs, fetch, and on request wake, cluster, rest)")
    parser.add_argument("--gitea", type=pathlib.Path, metavar="PROGRAM", help="a gitea program with SQLite (part: gitea)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=4)
    parser.add_argument("--refs", type=int, default=1_000_000, help="of the repository with many references")
    parser.add_argument("--clone-megabytes", type=int, default=70)
    parser.add_argument("--push-megabytes", type=int, default=500)
    parser.add_argument("--pushes", type=int, default=20_000, help="small pushes, before their upkeep is measured")
    parser.add_argument("--repositories", type=int, default=20_000, help="empty ones, before a start is measured")
    parser.add_argument("--archived", type=int, default=1000, help="small repositories, before they are restored")
    parser.add_argument("--replica-megabytes", type=int, default=300,
                        help="of the repository whose replica was away, or that is restored, forked, pruned")
    parser.add_argument("--minio", type=pathlib.Path, help="the program of MinIO, for the part bucket")
    parser.add_argument("--lfs-megabytes", type=int, default=2000, help="of the large LFS file")
    parser.add_argument("--lfs-files", type=int, default=1000, help="of the repository whose replica misses one")
    parser.add_argument("--failovers", type=int, default=10, help="of each kind")
    parser.add_argument("--small", type=int, default=1000, help="small repositories of the node that is wiped, or that are imported")
    parser.add_argument("--sleeping", type=int, default=10_000, help="repositories that nobody uses")
    parser.add_argument("--many", type=int, default=50_000, help="repositories with which a node starts and is replaced")
    parser.add_argument("--repository", type=pathlib.Path, metavar="FOLDER",
                        help="a repository to push and clone (parts: own, day, writes, paced, paced3, gitea, queries, width, large, jobs)")
    parser.add_argument("--revision", default="HEAD", help="the last commit of that repository to use")
    parser.add_argument("--files", type=int, default=300_000, help="of the monorepo that is generated without --repository")
    parser.add_argument("--commits", type=int, default=100_000, help="of that monorepo")
    parser.add_argument("--job-pushes", type=int, default=2000, help="pushes onto the large repository (part: jobs)")
    parser.add_argument("--cycles", type=int, default=50_000, help="repositories that are created and deleted (part: churn)")
    parser.add_argument("--scale", type=int, default=100_000, help="repositories with a commit each (part: scale)")
    parser.add_argument("--steps", type=int, default=40, help="commits of the day, along first parents")
    parser.add_argument("--hidden-refs", type=int, default=0, help="references that the repository of the day hides, as a forge does")
    parser.add_argument("--quick", action="store_true", help="tiny sizes, to try the program: the figures mean nothing")
    parser.add_argument("--only", default="", help=f"comma-separated: {', '.join(PARTS)}")
    parser.add_argument("--folder", type=pathlib.Path, help="where the data goes: a disk whose fsync is real (default: a temporary folder)")
    parser.add_argument("--json", type=pathlib.Path, help="also write the rows here")
    arguments = parser.parse_args()
    if arguments.quick:
        parser.set_defaults(**QUICK)
        arguments = parser.parse_args()
    known = PARTS_AGAINST if arguments.against else PARTS
    arguments.only = {name for name in arguments.only.split(",") if name}
    for name in arguments.only:
        if name not in known:
            parser.error(f"--only: there is no part '{name}' here; there are {', '.join(known)}")
    if arguments.only & {"own", "day", "writes", "paced", "paced3", "queries", "width"} and not arguments.repository:
        parser.error("--only own, day, writes, paced, paced3, queries, width: name the repository with --repository FOLDER")
    if (arguments.gitea or "gitea" in arguments.only) and not (arguments.repository and arguments.gitea and os.access(arguments.gitea, os.X_OK)):
        parser.error("the part gitea needs --gitea PROGRAM and --repository FOLDER")
    if (arguments.minio or "bucket" in arguments.only) and not (arguments.minio and os.access(arguments.minio, os.X_OK)):
        parser.error("the part bucket needs --minio PROGRAM")
    if arguments.against and not os.access(arguments.against, os.X_OK):
        parser.error(f"--against: {arguments.against} is not a program")
    if arguments.binary and not os.access(arguments.binary, os.X_OK):
        parser.error(f"--binary: {arguments.binary} is not a program")
    if arguments.scale < 2:
        parser.error("--scale: fewer than 2 leave nothing to compare")
    if arguments.job_pushes < 20:
        parser.error("--job-pushes: fewer than 20 leave nothing to prune")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))  # So that the servers are stopped, too.
    folder = pathlib.Path(tempfile.mkdtemp(prefix="quorate-bench.", dir=arguments.folder))
    binary = arguments.binary.resolve() if arguments.binary else arguments.build / "src/server/quorate"
    bench = Bench(arguments.build / "bench/quorate-load", arguments.rounds, arguments.seconds)
    servers: list[Server] = []
    try:
        other = "earlier build" if arguments.against else "peer, or cluster / one node"
        print(f"{'work':<58} {'value':>12}  {'target':<12} {'':<7} quorate / {other}")
        if arguments.against:
            new = Quorate(binary, folder / "new")
            servers.append(new)
            old = Quorate(arguments.against.resolve(), folder / "old")
            servers.append(old)
            compare_builds(bench, new, old, arguments.only, folder, arguments.clone_megabytes)
            if "wake" in arguments.only:
                first_pushes(bench, binary, arguments.against.resolve(), folder / "wake")
            if "rest" in arguments.only:
                rest_row(bench, binary, arguments.against.resolve(), folder / "rest", seconds=1 if arguments.quick else 60)
            if "cluster" in arguments.only:
                gap_rows(bench, binary, arguments.against.resolve(), folder / "gaps", arguments.failovers)
                slow_disk_rows(bench, binary, folder / "slow", arguments.against.resolve())
        else:
            compare_with_git(bench, binary, arguments, folder, servers)
    except Failure as failure:
        sys.exit(str(failure))
    finally:
        for server in servers:
            server.stop()
        shutil.rmtree(folder, ignore_errors=True)
    if arguments.json:
        arguments.json.write_text(json.dumps(bench.rows, indent=1) + "\n")
    judged = [row for row in bench.rows if row["met"] is not None]
    missed = [row["work"] for row in judged if not row["met"]]
    if judged:
        print(f"\n{len(judged) - len(missed)} of {len(judged)} targets met" + "".join(f"\nmissed: {work}" for work in missed))


if __name__ == "__main__":
    main()
