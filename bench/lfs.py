"""What LFS files cost on three nodes, compared with a single node. All of them share this machine."""

import concurrent.futures
import hashlib
import os
import pathlib
import subprocess
import time
import urllib.request

from measure import Bench, Result, middle
from nodes import Cluster, Node, wait_until
from servers import Quorate, Server

from cluster import ratio, steady_pushes

FILE_BYTES = 200_000  # Too large to travel in an entry.


def file_url(server: Server, repository: str, digest: str) -> str:
    return f"{server.url}/{repository}.git/info/lfs/objects/{digest}"


def make_file(path: pathlib.Path, megabytes: int) -> str:
    """Returns the id."""
    digest = hashlib.sha256()
    with path.open("wb") as file:
        for _ in range(megabytes):
            piece = os.urandom(1_000_000)
            digest.update(piece)
            file.write(piece)
        os.fsync(file.fileno())
    return digest.hexdigest()


def transfer(servers: list[Quorate], *arguments: str) -> Result:
    """Runs curl. Returns its time, and the most by which the memory of one server grew."""
    before = [server.resident_bytes() for server in servers]
    growth = 0
    begin = time.monotonic()
    with subprocess.Popen(["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--output", os.devnull, *arguments]) as curl:
        while curl.poll() is None:
            growth = max(growth, *(server.resident_bytes() - was for server, was in zip(servers, before, strict=True)))
            time.sleep(0.01)
    if curl.returncode:
        raise SystemExit(f"curl {' '.join(arguments)} failed")
    return {"seconds": time.monotonic() - begin, "growth": growth}


def one_round(bench: Bench, server: Quorate | Cluster, prefix: str, path: pathlib.Path, digest: str) -> Result:
    """Uploads and downloads the file alone, and uploads it to a second repository while others push small commits to that."""
    nodes: list[Quorate] = [*server.nodes] if isinstance(server, Cluster) else [server]
    quiet, busy = f"{prefix}quiet", f"{prefix}0"
    for name in (quiet, busy):
        server.create(name)
    upload = transfer(nodes, "--upload-file", str(path), file_url(nodes[0], quiet, digest))
    download = transfer(nodes, file_url(nodes[0], quiet, digest))
    os.sync()

    def p99(beside_upload: bool) -> float:
        with steady_pushes(bench, server, prefix=prefix, connections=4) as load:
            if beside_upload:
                transfer(nodes, "--upload-file", str(path), file_url(nodes[0], busy, digest))
            else:
                time.sleep(bench.seconds)
            return float(load.end()["p99_us"])

    result = {
        "upload": upload["seconds"],
        "download": download["seconds"],
        "growth": max(upload["growth"], download["growth"]),
        "p99_quiet": p99(beside_upload=False),
        "p99_beside": p99(beside_upload=True),
    }
    # The disk must have finished these deletions before the next measurement.
    for name in (quiet, busy):
        nodes[0].delete(name)
    wait_until(lambda: not any(any(node.folder.glob(f"**/{digest}")) for node in nodes), "the file is deleted", deadline=120, interval=0.5)
    os.sync()
    return result


def large_file_rows(bench: Bench, single: Quorate, cluster: Cluster, path: pathlib.Path, megabytes: int) -> None:
    digest = make_file(path, megabytes)
    both: list[Quorate | Cluster] = [cluster, single]
    rounds = [[one_round(bench, server, f"lfs{number}-", path, digest) for server in both] for number in range(bench.rounds)]
    path.unlink()
    ours, alone = [pair[0] for pair in rounds], [pair[1] for pair in rounds]
    value = ratio(ours, alone, "upload")
    bench.row(
        f"LFS upload of {megabytes} MB", f"{value:.2f}x", "<= 2x", f"{middle(ours, 'upload'):.1f} s / {middle(alone, 'upload'):.1f} s", value <= 2
    )
    bench.row("its download", f"{megabytes / middle(ours, 'download'):.0f} MB/s", "", f"one node: {megabytes / middle(alone, 'download'):.0f} MB/s")
    growth = max(result["growth"] for result in ours + alone)
    bench.row("memory that a node needs for them", f"{growth / 1e6:.0f} MB", "< 64 MB", "", growth < 64e6)
    for name, results in (("three nodes", ours), ("one node", alone)):
        quiet = min(result["p99_quiet"] for result in results)  # A virtual disk may still be busy with an earlier file.
        value = middle(results, "p99_beside") / quiet
        bench.row(
            f"small pushes beside it, against none, {name}: p99",
            f"{value:.2f}x",
            "<= 2x",
            f"{middle(results, 'p99_beside') / 1000:.1f} ms / {quiet / 1000:.1f} ms",
            value <= 2,
        )


def upload_noise(node: Node, repository: str) -> str:
    """Returns the id."""
    content = os.urandom(FILE_BYTES)
    digest = hashlib.sha256(content).hexdigest()
    urllib.request.urlopen(urllib.request.Request(file_url(node, repository, digest), content, method="PUT")).read()
    return digest


def missed_file_row(bench: Bench, cluster: Cluster, count: int) -> None:
    cluster.create("many")
    leader = cluster.leader("many")
    away = cluster.without(leader).nodes[0]
    others = cluster.without(away)

    def stored() -> int:
        return sum(1 for _ in (away.folder / "data/partitions").glob("*/lfs/??/*"))

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        digests = list(pool.map(lambda _: upload_noise(leader, "many"), range(count - 1)))
    wait_until(lambda: stored() == len(digests), "all nodes have the files", interval=0.2)
    away.kill()
    upload_noise(leader, "many")
    time.sleep(bench.seconds * 3)  # The others stop waiting for it.
    before = others.metric("quorate_peer_sent_bytes_total")
    away.bring_back()
    wait_until(lambda: stored() == count, "the node has the file that it missed", deadline=120, interval=0.2)
    sent = (others.metric("quorate_peer_sent_bytes_total") - before) / FILE_BYTES
    bench.row(f"files sent to a replica that missed one of {count}", f"{sent:.1f}", "< 2", "", sent < 2)


def lfs_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], megabytes: int, files: int) -> None:
    single = Quorate(binary, folder / "single")
    servers.append(single)
    cluster = Cluster(binary, folder)
    servers.append(cluster)
    cluster.start()
    missed_file_row(bench, cluster, files)
    cluster.wait_complete()
    large_file_rows(bench, single, cluster, folder / "file", megabytes)
    for server in (servers.pop(), servers.pop()):
        server.stop()
