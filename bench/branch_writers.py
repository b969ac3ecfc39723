"""Commits through the JSON API of three nodes: writers that share one branch, against writers with a branch each."""

import asyncio
import json
import pathlib
import statistics
import sys
import time
import urllib.request

from measure import Bench
from nodes import Cluster
from servers import Server

WRITERS = 32


class JsonWriter:
    """Keeps its connection, and does little work, so that the processors are left to the nodes."""

    def __init__(self, streams: tuple[asyncio.StreamReader, asyncio.StreamWriter], repository: str) -> None:
        self.reader, self.writer = streams
        self.head = f"POST /api/v1/repositories/{repository}.git/commits HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"

    async def commit(self, branch: str, files: dict[str, str]) -> None:
        actions = [{"path": path, "content": content} for path, content in files.items()]
        body = json.dumps({"branch": branch, "message": "work", "files": actions})
        self.writer.write(f"{self.head}Content-Length: {len(body)}\r\n\r\n{body}".encode())
        head = await self.reader.readuntil(b"\r\n\r\n")
        answer = await self.reader.readexactly(int(head.lower().partition(b"content-length:")[2].split()[0]))
        if not head.startswith(b"HTTP/1.1 200"):
            sys.exit(f"a commit was refused: {answer!r}")


async def commit_rate(cluster: Cluster, repository: str, branches: list[str], seconds: float) -> float:
    """Commits per second. Each writer changes its own file in its branch."""
    addresses = [cluster.nodes[i % len(cluster.nodes)].http.split(":") for i in range(len(branches))]
    writers = [JsonWriter(await asyncio.open_connection(host, int(port)), repository) for host, port in addresses]

    async def work(i: int) -> int:
        count = 0
        while time.monotonic() < begin + seconds:
            await writers[i].commit(branches[i], {f"file{i}": f"{i} {time.time_ns()}\n"})
            count += 1
        writers[i].writer.close()
        return count

    begin = time.monotonic()
    counts: list[int] = await asyncio.gather(*map(work, range(len(branches))))
    return sum(counts) / (time.monotonic() - begin)


def shared_branch_row(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server]) -> None:
    cluster = Cluster(binary, folder)
    servers.append(cluster)
    cluster.start()
    cluster.create("shared")
    own = [f"branch{i}" for i in range(WRITERS)]
    files = [{"path": f"file{i}", "content": ""} for i in range(WRITERS)]
    for branch in ["main", *own]:  # All folders have the same size.
        body = json.dumps({"branch": branch, "old": None, "message": "first", "files": files}).encode()
        url = f"{cluster.nodes[0].url}/api/v1/repositories/shared.git/commits"
        urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"})).read()
    shared, separate = [], []
    for _ in range(bench.rounds):
        shared.append(asyncio.run(commit_rate(cluster, "shared", ["main"] * WRITERS, bench.seconds)))
        separate.append(asyncio.run(commit_rate(cluster, "shared", own, bench.seconds)))
    a, b = statistics.median(shared), statistics.median(separate)
    bench.row(
        f"{WRITERS} writers on one branch against a branch each", f"{a / b:.2f}x", ">= 0.5x", f"{a:.0f} / {b:.0f} commits per second", a / b >= 0.5
    )
    servers.pop().stop()
