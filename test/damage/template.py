"""Builds a stopped cluster with an archive, which trials copy."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import client
from content import Content, Push
from processes import Cluster, Product
from programs import eventually, refusal_of, require, run
from steps import age_archive

ORIGIN, FORK = "r1", "fork"
LEADER, FOLLOWER = 1, 2


def copy_tree(source: Path, target: Path) -> None:
    """Keeps the hard links between a fork and its origin."""
    run("cp", "--archive", source, target)


class Template:
    """`now` and `earlier` are two states of the cluster's folder. The object keeps the ports that the copies remember."""

    def __init__(self, product: Product, content: Content, folder: Path, repositories: int) -> None:
        self.content, self.now, self.earlier = content, folder / "now", folder / "earlier"
        self.repositories = [f"r{number + 1}" for number in range(repositories)]
        with Cluster(product, self.now) as self.cluster:
            self._leader = self.cluster.nodes[LEADER]
            self._found()
            self._for_each(self._begin)
            self._stop()
            copy_tree(self.now, self.earlier)

            self.cluster.start(scrubs=True)
            self._for_each(self._age)
            eventually(self._create, FORK, f"repositories/{ORIGIN}/fork")
            self.repositories.append(FORK)
            self._for_each(lambda name: self._push(name, content.after_base))
            self.partitions: dict[str, int] = {name: self.cluster.status().partition(name)["id"] for name in self.repositories}
            eventually(self._require_archived)
            age_archive(self.cluster, self._leader)
            self._stop()

            # The archive must get the last pushes from replicas that are damaged by then.
            self.cluster.start(archives=False)
            self._for_each(lambda name: self._push(name, content.large))
            self._for_each(lambda name: self._push(name, content.small))
            self._stop(archives=False)
        for log in self.now.glob("*.log"):
            log.rename(folder / log.name)

    def _for_each(self, action: Callable[[str], None]) -> None:
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(action, self.repositories))

    def _found(self) -> None:
        cluster = self.cluster
        cluster.archive.mkdir(parents=True)
        for node in cluster.nodes.values():
            node.start("" if node is self._leader else self._leader.peer, cluster.archive, scrubs=True)
            eventually(node.require_ready)
        eventually(cluster.require_healthy)

    def _create(self, name: str, route: str) -> None:
        if refusal_of(client.list_refs, self._leader, name):
            self._leader.post(route, name=name)

    def _begin(self, name: str) -> None:
        eventually(self._create, name, "repositories")
        self._push(name, self.content.first, self.content.garbage)
        self._repack(name)

    def _age(self, name: str) -> None:
        content = self.content
        self._push(name, content.second, content.secret, content.garbage.undone(), content.secret.undone())
        self._repack(name)
        eventually(self._leader.post, f"repositories/{name}/archive")

    def _push(self, name: str, *pushes: Push) -> None:
        for push in pushes:
            eventually(client.send, self._leader, name, push)
        eventually(self.cluster.lead, name, self._leader)
        for node in self.cluster.nodes.values():
            eventually(client.list_refs, node, name)  # Returns when that replica has applied the pushes.

    def _repack(self, name: str) -> None:
        for number in (FOLLOWER, LEADER):
            eventually(self.cluster.nodes[number].post, f"repositories/{name}/gc")

    def _require_archived(self) -> None:
        """The status allows the archive some seconds, so the files are searched, too."""
        status = self.cluster.status()
        status.require_archived()
        manifests = "".join(file.read_text() for file in self.cluster.archive.glob("server/*") if file.suffix in (".all", ".changes"))
        for name in self.repositories:
            segments = list(self.cluster.archive.glob(f"repositories/{status.partition(name)['id']}/*.changes"))
            text = "".join(segment.read_text() for segment in segments)
            require(all(value in text for value in client.list_refs(self._leader, name).values()), f"the archive lacks a push to {name}")
            require(name in manifests, f"the manifest lacks {name}")

    def _stop(self, archives: bool = True) -> None:
        if archives:
            eventually(self._require_archived)
        for node in reversed(self.cluster.nodes.values()):  # The leader stops last, so that it leads and archives after the next start.
            node.stop()
