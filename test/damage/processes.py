"""The processes of one cluster on loopback, and their HTTP interface."""

import dataclasses
import http.client
import json
import socket
import subprocess
import time
from pathlib import Path
from typing import Any, Self

from programs import ENVIRONMENT, PATIENCE, BrokenPromiseError, RefusedError, eventually, interrupted, require, run, stretch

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


class Port:
    """Stays bound while no node listens. Copies of one cluster would accept each other if a port went from one to the next."""

    def __init__(self) -> None:
        self.socket = socket.socket()
        self.socket.bind(("127.0.0.1", 0))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.number: int = self.socket.getsockname()[1]
        self.address = f"127.0.0.1:{self.number}"


def read_body(response: http.client.HTTPResponse) -> bytes:
    """A job that waits sends progress for ever, so the timeout of the socket would not end it."""
    begun, body = time.monotonic(), b""
    while piece := response.read1():
        body += piece
        if interrupted.is_set():
            raise KeyboardInterrupt
        if time.monotonic() - begun > stretch(PATIENCE / 2):
            raise TimeoutError(body[-200:])
    if response.length:
        raise http.client.IncompleteRead(body)
    return body


class Node:
    def __init__(self, product: Product, data: Path) -> None:
        self.product, self.data, self.name, self.log = product, data, data.name, data.with_suffix(".log")
        self.http, self.peer = Port(), Port()
        self.advertised = self.peer.address
        self.url = f"http://{self.http.address}"
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, join: str = "", archive: Path | None = None, scrubs: bool = False) -> None:
        configuration = self.data.with_suffix(".toml")
        configuration.write_text(CONFIGURATION.format(scrub_ms=1000 if scrubs else 0, target=archive or ""))
        command = [str(self.product.binary), "serve", "--data", str(self.data), "--config", str(configuration)]
        command += ["--http", self.http.address, "--peer", self.peer.address, "--advertise", self.advertised, *(["--join", join] if join else [])]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env=ENVIRONMENT | self.product.variables)

    def exit_status(self) -> int | None:
        assert self.process
        return self.process.poll()

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def last_words(self) -> str:
        return self.log.read_text(errors="replace").strip().rpartition("\n")[2]

    def check_runs(self) -> None:
        if not self.runs():
            raise BrokenPromiseError(f"{self.name} has ended with status {self.exit_status()}: {self.last_words()}")

    def require_ready(self) -> None:
        self.check_runs()
        self.request("GET", "/readyz")

    def stop(self) -> None:
        assert self.process
        self.process.terminate()
        eventually(lambda: require(not self.runs(), f"{self.name} does not stop"))

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def request(self, method: str, path: str, body: bytes | None = None, content_type: str = "application/json") -> bytes:
        connection = http.client.HTTPConnection(self.http.address, timeout=stretch(PATIENCE))
        try:
            connection.request(method, path, body, {"Content-Type": content_type})
            response = connection.getresponse()
            answer = read_body(response)
        except (OSError, http.client.HTTPException) as error:
            raise RefusedError(f"{self.name}: {method} {path}: {error!r}") from error
        finally:
            connection.close()
        require(response.status < 300, f"{self.name}: {method} {path}: {response.status} {answer[:400].decode(errors='replace').strip()}")
        return answer

    def post(self, route: str, **members: object) -> Json:
        """Of a job, returns the result."""
        lines = self.request("POST", f"/api/v1/{route}", json.dumps(members).encode()).splitlines()
        last = json.loads(lines[-1])
        require("error" not in last and "progress" not in last, f"{self.name}: {route}: {last}")
        return dict(last.get("result", last))


class Cluster:
    """Has the folders `node1`, `node2`, ... and `archive`. The end of a `with` block kills the nodes."""

    def __init__(self, product: Product, folder: Path, victim: int = 0, copy_of: "Cluster | None" = None) -> None:
        product = Product(product.binary, dict(product.variables))
        self.product, self.folder, self.archive = product, folder, folder / "archive"
        self.nodes = {number: Node(product, folder / f"node{number}") for number in FOUNDERS}
        for number, original in copy_of.nodes.items() if copy_of else ():
            self.nodes[number].advertised = original.advertised
            product.variables[f"PORT_{original.peer.number}"] = str(self.nodes[number].peer.number)  # For surroundings.c.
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

    def status(self) -> "Status":
        self.witness.check_runs()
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
