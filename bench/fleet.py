"""Automated writers that share one repository. Each commits 1 to 10 files of 2 KiB, and pushes them to a branch of its own."""

import concurrent.futures
import random
import time

from measure import Bench
from raw_client import RawClient
from servers import HttpBackend, Quorate, Server

# Writers, pushes after each shallow clone (0: no clones), abandoned branches, and the most that a push should cost against the peer.
FLEETS = ((64, 0, 0, 0.025), (64, 5, 0, 0.025), (8, 5, 20_000, 0.02))
BEGIN = 1_700_000_000


def change_files(client: RawClient, files: dict[str, str], chance: random.Random, count: int) -> None:
    for _ in range(count):
        files[f"file{chance.randrange(200)}"] = client.add("blob", chance.randbytes(1024).hex().encode())


def write(url: str, number: int, main: str, main_files: dict[str, str], pushes: int, session: int) -> None:
    client, chance = RawClient(url), random.Random(number)
    length = session or pushes
    for first in range(0, pushes, length):
        if session:
            client.fetch(main, depth=1)
        files, old = dict(main_files), None
        for i in range(first, min(pushes, first + length)):
            change_files(client, files, chance, chance.randint(1, 10))
            new = client.commit(files, old or main, BEGIN + 1 + i)
            client.push([(old, new, f"refs/heads/writer{number}-{first}")])
            old = new


def cost_of_push(server: Server, name: str, writers: int, pushes: int, session: int, branches: int) -> float:
    """In milliseconds of processor time, with its share of the clones."""
    server.create(name)
    url = f"{server.url}/{name}.git"
    client = RawClient(url)
    files: dict[str, str] = {}
    change_files(client, files, random.Random(-1_000_000), 100)
    main = client.commit(files, None, BEGIN)
    client.create_refs({"refs/heads/main": main} | {f"refs/heads/old{i}": main for i in range(branches)})
    server.repack(name)
    before = server.cpu_seconds()
    with concurrent.futures.ThreadPoolExecutor(writers) as pool:
        for done in [pool.submit(write, url, number, main, files, pushes, session) for number in range(writers)]:
            done.result()
    time.sleep(0.5)  # The server reaps its children and applies its log.
    return max(server.cpu_seconds() - before, 0.001) / (writers * pushes) * 1000


def cost_of_format(quorate: Quorate, name: str, object_format: str, count: int) -> tuple[float, float]:
    """Seconds of processor time for `count` small pushes, and for the fetches of them."""
    quorate.create(name, object_format)
    client, chance = RawClient(f"{quorate.url}/{name}.git", object_format), random.Random(1)
    files: dict[str, str] = {}
    commits: list[str | None] = [None]
    begin = quorate.cpu_seconds()
    for i in range(count):
        files[f"file{i % 20}"] = client.add("blob", chance.randbytes(100).hex().encode())
        commits.append(new := client.commit(files, commits[-1], BEGIN + i))
        client.push([(commits[-2], new, "refs/heads/main")])
    pushed = quorate.cpu_seconds()
    for have, want in zip(commits, commits[1:], strict=False):
        client.fetch(str(want), have)
    return max(pushed - begin, 0.001), max(quorate.cpu_seconds() - pushed, 0.001)


def fleet_rows(bench: Bench, quorate: Quorate, peer: HttpBackend) -> None:
    pushes = max(1, int(5 * bench.seconds))
    for number, (writers, session, branches, target) in enumerate(FLEETS):
        a, b = (cost_of_push(server, f"fleet{number}", writers, pushes, session, branches) for server in (quorate, peer))
        work = f"push of {writers} writers" + (f", a clone every {session}" if session else "") + (f", {branches} branches" if branches else "")
        bench.row(work, f"{a / b:.3f}x", f"<= {target}x", f"{a:.2f} ms / {b:.1f} ms of processor time", a / b <= target)
    each = int(500 * bench.seconds)
    costs: dict[str, list[tuple[float, float]]] = {"sha1": [], "sha256": []}
    for number in range(bench.rounds):
        for name in sorted(costs, reverse=number % 2 == 0):  # None always follows the other.
            costs[name].append(cost_of_format(quorate, f"{name}-{number}", name, each))
    count = each * bench.rounds
    sha1, sha256 = ([sum(column) for column in zip(*rounds, strict=True)] for rounds in costs.values())
    for work, a, b in zip(("pushes", "fetches"), sha256, sha1, strict=True):
        bench.row(
            f"small {work}, SHA-256 against SHA-1", f"{a / b:.2f}x", "<= 1.3x", f"{a / count * 1000:.2f} ms / {b / count * 1000:.2f} ms", a / b <= 1.3
        )
