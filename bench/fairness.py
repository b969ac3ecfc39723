"""One user's latency and the node's memory, beside a caller that keeps 200 costly requests open."""

import asyncio
import contextlib
import itertools
import pathlib
import random
import shutil
import statistics
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator

from history import make_history
from measure import Bench
from queries import with_children_bytes
from servers import Quorate, Server, git

BUDGET = 512 << 20
REQUESTS = 200
ROUTES = ("diff", "diff?rev=main~1", "file?path=medium", "archive", "blame?path=sorted")


def commit_all(folder: pathlib.Path) -> None:
    git("add", ".", folder=folder)
    git("commit", "--quiet", "--message=change", folder=folder)


def make_costly(folder: pathlib.Path, scale: float) -> None:
    """One commit adds a line to a table of 20 MB, and the next one reorders a table of 1 MB."""
    git("init", "--quiet", "--initial-branch=main", str(folder))
    rows = [f"{i},the name of a customer,a street and a town,2024-01-01\n" for i in range(int(330_000 * scale))]
    numbers = [f"{i}\n" for i in range(int(150_000 * scale))]
    (folder / "medium").write_text("".join(rows[: len(rows) // 3]))
    for large, order in ((rows[:-1], numbers), (rows, numbers), (rows, random.Random(1).sample(numbers, len(numbers)))):
        (folder / "large").write_text("".join(large))
        (folder / "sorted").write_text("".join(order))
        commit_all(folder)


async def ask_forever(port: int, route: str) -> None:
    """From another address than the user's. Reads 640 KiB a second."""
    while True:
        reader, writer = await asyncio.open_connection("127.0.0.1", port, local_addr=("127.0.0.2", 0))
        with contextlib.closing(writer):
            writer.write(f"GET /api/v1/repositories/costly.git/{route} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".encode())
            while await reader.read(1 << 16):
                await asyncio.sleep(0.1)


@contextlib.contextmanager
def greedy_caller(server: Server, memory: list[int]) -> Iterator[None]:
    """Appends samples of the node's memory."""
    ended = threading.Event()

    async def run() -> None:
        port = urllib.parse.urlsplit(server.url).port or 80
        clients = [asyncio.create_task(ask_forever(port, ROUTES[i % len(ROUTES)])) for i in range(REQUESTS)]
        while not ended.is_set():
            memory.append(with_children_bytes(server))
            await asyncio.sleep(0.2)
        for client in clients:
            client.cancel()

    thread = threading.Thread(target=lambda: asyncio.run(run()))
    thread.start()
    try:
        time.sleep(1)
        yield
    finally:
        ended.set()
        thread.join()


def timed(work: Callable[[], object]) -> float:
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def user_work(server: Server, folder: pathlib.Path) -> dict[str, Callable[[], float]]:
    """With stock clients. Each returns its seconds, and ends the program if it fails."""
    url, own, numbers = f"{server.url}/own.git", folder / "own", itertools.count()
    make_history(own, 2)
    git("reset", "--quiet", "--hard", folder=own)
    git("push", "--quiet", url, "main", folder=own)

    def push() -> float:
        (own / "counter").write_text(str(next(numbers)))
        commit_all(own)
        return timed(lambda: git("push", "--quiet", url, "main", folder=own))

    def clone() -> float:
        shutil.rmtree(folder / "clone", ignore_errors=True)
        return timed(lambda: git("clone", "--quiet", "--bare", "--depth=1", url, str(folder / "clone")))

    def read() -> float:
        file = f"{server.url}/api/v1/repositories/own.git/file?path=counter"
        return timed(lambda: subprocess.run(["curl", "--fail", "--noproxy", "*", file], check=True, capture_output=True))

    return {"push": push, "shallow clone": clone, "file read": read}


def fairness_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], scale: float) -> None:
    server = Quorate(binary, folder / "node", config=f"[limits]\nmemory_bytes = {BUDGET}\n")
    servers.append(server)
    threads = len(list(pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()))
    bench.row("threads of an idle node", str(threads), "< 50", "the target is for two cores", threads < 50)
    for name in ("costly", "own"):
        server.create(name)
    make_costly(folder / "costly", scale)
    git("push", "--quiet", f"{server.url}/costly.git", "main", folder=folder / "costly")
    work = user_work(server, folder)
    memory: list[int] = []
    seconds: dict[tuple[str, bool], list[float]] = {}
    for _, busy in itertools.product(range(bench.rounds), (False, True)):
        with greedy_caller(server, memory) if busy else contextlib.nullcontext():
            for _, name in itertools.product(range(max(2, int(12 * bench.seconds))), work):
                seconds.setdefault((name, busy), []).append(work[name]())
        time.sleep(1)  # The node ends the work of the clients that have left.
    for name in work:
        idle, loaded = (statistics.quantiles(seconds[name, busy], n=100, method="inclusive")[-1] * 1000 for busy in (False, True))
        detail = f"{loaded:.1f} ms / {idle:.1f} ms"
        bench.row(f"{name} beside {REQUESTS} costly requests: p99", f"{loaded / idle:.2f}x", "<= 3x", detail, loaded <= 3 * idle)
    peak = max(memory)
    bench.row("peak memory of the node and its processes", f"{peak >> 20} MiB", f"<= {BUDGET >> 20} MiB", "without mapped files", peak <= BUDGET)
    servers.pop().stop()
