"""A cluster of three nodes, each a process of its own on this machine."""
import json
import pathlib
import subprocess
import typing
from collections.abc import Callable, Iterable, Sequence

from launcher import wait_for
from servers import Quorate, Server

Description = dict[str, typing.Any]  # Of a node or a partition, as `quorate cluster status --json` prints it.
SIZE = 3


def wait_until(done: Callable[[], bool], what: str, deadline: float = 60, interval: float = 0.02) -> None:
    wait_for(f"this to hold: {what}", done, deadline, interval)


class Node(Quorate):
    """A member of a cluster."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, join: str = "", preload: pathlib.Path | None = None, config: str = "",
                 environment: dict[str, str] | None = None) -> None:
        variables = (environment or {}) | ({"LD_PRELOAD": str(preload), "SLOW_SYNCS": str(folder / "delay")} if preload else {})
        super().__init__(binary, folder, config=config, options=["--join", join] if join else [], variables=variables)

    def delay_syncs(self, seconds: float) -> None:
        """The node must have preloaded slow_syncs.c."""
        with open(self.folder / "delay", "wb") as file:
            file.truncate(int(seconds * 1e6))

    def cluster(self, *arguments: str) -> str:
        """The output of `quorate cluster`, or nothing if this node refused."""
        done = subprocess.run([self.binary, "cluster", *arguments, "--server", self.url], capture_output=True, text=True, check=False)
        return done.stdout if done.returncode == 0 else ""

    def status(self) -> Description:
        result: Description = json.loads(self.cluster("status", "--json") or '{"nodes": [], "partitions": []}')
        return result

    def partition(self, repository: str) -> Description:
        """As this node sees it; empty if it does not have it open."""
        return next((partition for partition in self.status()["partitions"] if repository in partition["repositories"]), {})

    def bring_back(self) -> None:
        """After kill() or pause()."""
        if self.runs():
            self.resume()
        else:
            self.start()

    def stop(self) -> None:
        if self.runs():
            self.resume()  # A paused process would not end.
        super().stop()


class Nodes(Server):
    """Several nodes as one server: the connections of the load driver take turns among them."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.name = f"{len(nodes)} nodes"
        self.nodes = list(nodes)
        self.url = ",".join(node.url for node in nodes)

    def cpu_seconds(self) -> float:
        return sum(node.cpu_seconds() for node in self.nodes)

    def metric(self, name: str) -> float:
        return sum(node.metric(name) for node in self.nodes)


class Cluster(Nodes):
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, preload: pathlib.Path | None = None, config: str = "",
                 environment: dict[str, str] | None = None) -> None:
        super().__init__([])
        self.binary, self.folder, self.preload = binary, folder, preload
        self.config, self.environment = config, environment

    def start(self) -> None:
        for i in range(SIZE):  # Each is in self.nodes as soon as it runs, so that stop() reaches it.
            join = self.nodes[0].peer if i else ""
            self.nodes.append(Node(self.binary, self.folder / f"node{i + 1}", join, self.preload, self.config, self.environment))
        super().__init__(self.nodes)
        self.wait_complete()
        ids: dict[str, int] = {}

        def all_known() -> bool:  # A node announces its address for clients a moment after it has joined.
            ids.update({node["http"]: node["id"] for node in self.nodes[0].status()["nodes"]})
            return all(node.http in ids for node in self.nodes)

        wait_until(all_known, "all nodes have announced their addresses")
        self.ids = {node: str(ids[node.http]) for node in self.nodes}

    def stop(self) -> None:
        for node in self.nodes:
            node.stop()

    def wait_complete(self, repositories: Iterable[str] = ()) -> None:
        """Until every node knows a leader and three voters of the groups of the directory and of these repositories.

        A node that has started again may not have opened others yet, and shows no leader for them."""
        needed = set(repositories)

        def complete() -> bool:
            for node in self.nodes:
                groups = [group for group in node.status()["partitions"] if not group["repositories"] or needed.intersection(group["repositories"])]
                if len(groups) <= len(needed) or not all(group["leader"] and len(group["voters"]) == SIZE for group in groups):
                    return False
            return True

        wait_until(complete, f"all groups have a leader and {SIZE} voters")

    def create(self, name: str) -> None:
        self.nodes[0].create(name)
        self.wait_complete([name])

    def create_all(self, prefix: str, count: int) -> None:
        """Led by all nodes in turn, so that a third of the driver's connections goes to the leader of its repository."""
        leaders = {f"{prefix}{i}": self.nodes[i // SIZE % SIZE] for i in range(count)}
        for name, node in leaders.items():
            node.create(name)
        self.wait_complete(leaders)
        self.lead(leaders)

    def leader(self, repository: str) -> Node:
        led_by = str(self.nodes[0].partition(repository)["leader"])
        return next(node for node, number in self.ids.items() if number == led_by)

    def without(self, node: Node) -> Nodes:
        return Nodes([other for other in self.nodes if other is not node])

    def lead(self, leaders: dict[str, Node]) -> None:
        """Has these nodes lead the groups of these repositories, and waits for it."""
        def led() -> bool:
            found = {name: group for group in self.nodes[0].status()["partitions"] for name in group["repositories"]}
            wrong = {name: node for name, node in leaders.items() if str(found[name]["leader"]) != self.ids[node]}
            for name, node in wrong.items():
                self.hand_over(found[name]["id"], node)
            return not wrong

        wait_until(led, "the nodes lead that should", interval=0.3)

    def wait_led_without(self, node: Node, repositories: list[str]) -> None:
        witness = self.without(node).nodes[0]
        wait_until(lambda: all(str(witness.partition(name)["leader"]) not in ("0", self.ids[node]) for name in repositories),
                   "other nodes have taken over")

    def hand_over(self, partition: int, node: Node) -> None:
        self.nodes[0].cluster("transfer-leader", str(partition), self.ids[node])
