"""Counts the round trips between nodes that a client waits for, with three and five replicas and one node more.

The count is the best time with delayed links, less the best time without a delay, divided by the delay.
"""

import json
import os
import pathlib
import shutil
import subprocess
import time
import urllib.request
from collections.abc import Callable

from measure import Bench
from nodes import Node, wait_until
from servers import Server, git
from slow_links import SlowLinks

ROUND_TRIP_SECONDS = 0.2
REPOSITORY = "trips"
ROLES = ("leader", "follower", "no replica")

Work = Callable[[Node], float]  # Returns the seconds that the client has waited.


class FarNode(Node):
    """Other nodes reach it through slow links, and clients directly."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, join: str, links: SlowLinks) -> None:
        self.links = links
        super().__init__(binary, folder, join)

    def serve_command(self) -> list[str | pathlib.Path]:
        return [*super().serve_command(), "--advertise", self.links.relay(self.peer), "--advertise-http", self.links.relay(self.http)]


class Client:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        git("init", "--quiet", "--initial-branch=main", str(folder))

    def timed_git(self, *arguments: str) -> float:
        begin = time.monotonic()
        git(*arguments, folder=self.folder)
        return time.monotonic() - begin

    def call(self, node: Node, route: str, body: bytes | None = None) -> float:
        request = urllib.request.Request(f"{node.url}/api/v1/repositories/{REPOSITORY}.git/{route}", body, {"Content-Type": "application/json"})
        begin = time.monotonic()
        urllib.request.urlopen(request).read()
        return time.monotonic() - begin

    def commit(self, node: Node) -> float:
        change = {"branch": "json", "start": "main", "message": "work", "files": [{"path": "note", "content": os.urandom(8).hex()}]}
        return self.call(node, "commits", json.dumps(change).encode())

    def fetch(self, node: Node) -> float:
        return self.timed_git("fetch", f"{node.url}/{REPOSITORY}.git", "main")

    def clone(self, node: Node) -> float:
        shutil.rmtree(self.folder / "clone", ignore_errors=True)
        return self.timed_git("clone", "--bare", f"{node.url}/{REPOSITORY}.git", "clone")

    def push(self, node: Node, size: int = 10) -> float:
        (self.folder / "file").write_bytes(os.urandom(size))
        git("add", "file", folder=self.folder)
        git("commit", "--message=work", folder=self.folder)
        return self.timed_git("push", f"{node.url}/{REPOSITORY}.git", "main")


def find_roles(nodes: dict[int, Node], replicas: int) -> dict[str, Node]:
    """Waits until the repository has a leader and all its voters."""
    roles: dict[str, Node] = {}

    def settled() -> bool:
        for number, node in nodes.items():
            group = node.partition(REPOSITORY)
            if group.get("leader") == number and len(group["voters"]) == replicas and not group["learners"]:
                voters = set(group["voters"])
                roles.update(zip(ROLES, (node, nodes[min(voters - {number})], nodes[min(nodes.keys() - voters)]), strict=True))
                return True
        return False

    wait_until(settled, f"the repository has a leader and {replicas} voters", interval=0.3)
    return roles


def count_trips(work: Work, node: Node, links: SlowLinks, rounds: int) -> float:
    near = min(work(node) for _ in range(rounds + 1))  # The first request opens connections between the nodes.
    links.round_trip_seconds = ROUND_TRIP_SECONDS
    far = min(work(node) for _ in range(rounds))
    links.round_trip_seconds = 0
    time.sleep(ROUND_TRIP_SECONDS)  # The links drain.
    return (far - near) / ROUND_TRIP_SECONDS


def add_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], replicas: int) -> None:
    links, client = SlowLinks(), Client(folder / "client")
    nodes: dict[int, Node] = {}  # By id, which follows the order of joining.
    for number in range(1, replicas + 2):
        nodes[number] = FarNode(binary, folder / f"node{number}", nodes[1].peer if nodes else "", links)
        servers.append(nodes[number])
    subprocess.run([binary, "cluster", "replicas", str(replicas), "--server", nodes[1].url], check=True, stdout=subprocess.DEVNULL)
    nodes[1].create(REPOSITORY)
    client.push(nodes[1])
    works: dict[str, Work] = {
        "JSON read": lambda node: client.call(node, "refs"),
        "fetch with nothing new": client.fetch,
        "clone": client.clone,
        "JSON commit": client.commit,
        "small push": client.push,
        "push of 1 MB": lambda node: client.push(node, 1_000_000),
    }
    for name, work in works.items():
        roles: dict[str, Node] = {}
        while (present := find_roles(nodes, replicas)) != roles:  # Measures again if the balancer has changed a role.
            roles = present
            counts = [count_trips(work, node, links, bench.rounds) for node in roles.values()]
        bench.row(f"round trips, {replicas} replicas: {name}", "/".join(f"{count:.1f}" for count in counts), "", " / ".join(ROLES))
    for _ in nodes:
        servers.pop().stop()


def round_trip_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server]) -> None:
    for replicas in (3, 5):
        add_rows(bench, binary, folder / f"replicas{replicas}", servers, replicas)
