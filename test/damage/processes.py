"""The processes of one cluster on loopback, and their HTTP interface."""

import dataclasses
import json
from pathlib import Path
from typing import Any, Self

import launcher
from launcher import ENVIRONMENT, PATIENCE
from programs import eventually, require, run, stretch

Json = dict[str, Any]
FOUNDERS = (1, 2, 3)
CONFIGURATION = """
server.threads = 1
server.socket = "none"
repositories.create_on_push = false
limits.inline_pack_bytes = 2048
cache.pack_bytes = 0
timeouts.announce_stop_ms = 0
timeouts.drain_ms = 1000
scrub.interval_ms = {scrub_ms}
backup.target = "{target}"
"""


@dataclasses.dataclass(frozen=True)
class Product:
    binary: Path
    variables: dict[str, str]

    def run(self, *words: str | Path) -> bytes:
        return run(self.binary, *words, variables=self.variables)


class Node(launcher.Node):
    def __init__(self, product: Product, data: Path) -> None:
        super().__init__(product.binary, data.name, data, data.with_suffix(".log"))
        self.product, self.advertised, self.url = product, self.peer, f"http://{self.http}"

    def start(self, join: str = "", archive: Path | None = None, scrubs: bool = False) -> None:
        self.config = CONFIGURATION.format(scrub_ms=1000 if scrubs else 0, target=archive or "")
        self.options = ["--advertise", self.advertised, *(["--join", join] if join else [])]
        self.environment = ENVIRONMENT | self.product.variables
        self.launch()

    def exit_status(self) -> int | None:
        return self.process.poll()

    def require_ready(self) -> None:
        self.check_running()
        self.request("GET", "/readyz")

    def stop(self) -> None:
        """Accepts any exit status, because the trial judges it."""
        self.process.terminate()
        eventually(lambda: require(not self.runs(), f"{self.name} does not stop"))

    def request(self, method: str, path: str, body: bytes | None = None, content_type: str = "application/json") -> bytes:
        seconds = stretch(PATIENCE)
        answer = launcher.request(self.http, method, path, body, {"Content-Type": content_type}, seconds=seconds, body_seconds=seconds / 2)
        require(0 < answer.status < 300, f"{self.name}: {method} {path}: {answer.status} {answer.body[:400].decode(errors='replace').strip()}")
        return answer.body

    def post(self, route: str, **members: object) -> Json:
        """Of a job, returns the result."""
        lines = self.request("POST", f"/api/v1/{route}", json.dumps(members).encode()).splitlines()
        last = json.loads(lines[-1])
        require("error" not in last and "progress" not in last, f"{self.name}: {route}: {last}")
        return dict(last.get("result", last))


class Cluster:
    """Has the folders `node1`, `node2`, ... and `archive`. The end of a `with` block kills the nodes."""

    def __init__(self, product: Product, folder: Path, victim: int = 0, copy_of: Cluster | None = None) -> None:
        product = Product(product.binary, dict(product.variables))
        self.product, self.folder, self.archive = product, folder, folder / "archive"
        self.nodes = {number: Node(product, folder / f"node{number}") for number in FOUNDERS}
        for number, original in copy_of.nodes.items() if copy_of else ():
            self.nodes[number].advertised = original.advertised
            product.variables[f"PORT_{original.peer_port.number}"] = str(self.nodes[number].peer_port.number)  # For surroundings.c.
        self.victim = self.nodes.get(victim)
        self.witness = self.nodes[3]  # Is never the victim.
        self.join = ",".join(node.advertised for node in self.nodes.values())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def kill(self) -> None:
        for node in self.nodes.values():
            node.kill()

    def intact_nodes(self) -> list[Node]:
        return [node for node in self.nodes.values() if node is not self.victim]

    def start(self, archives: bool = True, scrubs: bool = False) -> None:
        for node in self.nodes.values():
            if not node.runs():
                node.start(self.join, self.archive if archives else None, scrubs)
        for node in self.intact_nodes():
            eventually(node.require_ready)

    def add_node(self) -> None:
        number = len(self.nodes) + 1
        self.nodes[number] = Node(self.product, self.folder / f"node{number}")
        self.nodes[number].start(self.join, self.archive)

    def status(self) -> Status:
        self.witness.check_running()
        return Status(self, json.loads(self.witness.request("GET", "/api/v1/cluster")))

    def require_healthy(self) -> None:
        self.product.run("cluster", "health", "--server", self.witness.url)

    def lead(self, repository: str, node: Node) -> None:
        status = self.status()
        node.post("cluster/leader", partition=status.partition(repository)["id"], node=status.node(node)["id"])


@dataclasses.dataclass
class Status:
    """One answer of `cluster status`. Nodes are found by address, because a node that joins anew gets another id."""

    cluster: Cluster
    json: Json

    def node(self, node: Node) -> Json:
        found: list[Json] = [one for one in self.json["nodes"] if one["peer"] == node.advertised]
        require(found, f"the status lacks {node.name}")
        return found[-1]

    def partition(self, repository: str) -> Json:
        found: list[Json] = [one for one in self.json["partitions"] if repository in one["repositories"]]
        require(found, f"the status lacks {repository}")
        return found[0]

    def voters(self, repository: str) -> list[Node]:
        addresses = [one["peer"] for one in self.json["nodes"] if one["id"] in self.partition(repository)["voters"]]
        return [node for node in self.cluster.nodes.values() if node.advertised in addresses]

    def reports_damage(self, node: Node, repository: str) -> bool:
        return any(self.partition(repository)["id"] in (self.node(node)[key] or []) for key in ("fenced_partitions", "damaged_partitions"))

    def archive_failures(self) -> list[str]:
        return [failure["what"] for failure in self.json["archive"]["failing"]]

    def require_archived(self) -> None:
        archive = self.json["archive"]
        require(not (archive["behind_seconds"] or archive["failing"] or archive["unknown"]), f"the archive is not up to date: {archive}")
