"""The steps that destroy data. After a fault the product may refuse each of them; the judge looks only at what is left."""

import contextlib
import functools
import random
import re
import time
from collections.abc import Callable

import client
from content import Content, Push, lfs_id
from launcher import PATIENCE
from processes import Cluster, Node
from programs import GRACE, eventually, promise, refusal_of, require
from subject import Subject

JOINT_INDEX = "pack-" + "[0-9a-f]" * 40 + ".idx"
JOIN_SECONDS = 12  # A join waits for the flush of the pushes, and for five seconds without one.


def age_archive(cluster: Cluster, node: Node) -> None:
    """Has manifests written until all present files are two seconds old. Age is running time, of which a new leader loses some."""

    def read_manifests() -> list[bytes]:
        return [file.read_bytes() for file in sorted(cluster.archive.glob("server/*")) if file.suffix in (".all", ".changes") and file.is_file()]

    def require_listed(scope: str) -> None:
        require(any(scope.encode() in manifest for manifest in read_manifests()), "no manifest has the change")

    def write_manifest() -> list[int]:
        """Returns the running times of all manifests, in microseconds."""
        scope = f"unused{time.time_ns()}/"
        eventually(node.request, "PUT", f"/api/v1/quotas?scope={scope}", b'{"repositories": 1}')
        eventually(require_listed, scope)
        return [int(found[1]) for manifest in read_manifests() if (found := re.search(rb"\nran (\d+)\n", manifest))]

    due = max(write_manifest()) + 2_000_000
    time.sleep(2)
    eventually(lambda: require(write_manifest()[-1] >= due, "the running time stands still"))


def expire(cluster: Cluster) -> bytes:
    """Deletes all that the moments since age_archive() do not need. Returns the list of files."""
    return cluster.product.run("backup", "expire", cluster.archive, "--keep", "1s")


class Steps:
    """With `insist`, for a cluster without a fault, each step is repeated until it has had its effect."""

    def __init__(self, cluster: Cluster, content: Content, seed: int, insist: bool) -> None:
        self.cluster, self.content, self.seed, self.insist = cluster, content, seed, insist

    def run_in_repository(self, subject: Subject) -> None:
        """The order varies, because the first step may find or overwrite the damage."""
        steps: list[Callable[[Subject], None]] = [self.read, self.push, self.prune, self.purge, self.write_base]
        random.Random(f"{self.seed} {subject.case}").shuffle(steps)
        for step in steps:
            with subject.failing_as(f"in the step {step.__name__}"):
                self._attempt([subject], step.__name__, functools.partial(step, subject), seconds=1)

    def _attempt(self, subjects: list[Subject], name: str, action: Callable[[], None], seconds: float) -> None:
        if self.insist:
            eventually(action, seconds=PATIENCE)
        elif refusal := refusal_of(lambda: eventually(action, seconds=seconds)):
            for subject in subjects:
                subject.refusals[name] = refusal

    def _intact_voter(self, subject: Subject) -> Node:
        voters = [node for node in self.cluster.status().voters(subject.name) if node is not self.cluster.victim]
        require(voters, "no intact node votes")
        return voters[0]

    def _leader(self, subject: Subject) -> Node:
        """Gives the leadership to the node that the role asks for. A victim that knows of its damage may decline."""
        victim = self.cluster.victim
        if victim and subject.victim_leads and not refusal_of(self.cluster.lead, subject.name, victim):
            return victim
        node = self._intact_voter(subject)
        self.cluster.lead(subject.name, node)
        return node

    def _require_gone(self, node: Node, subject: Subject, push: Push) -> None:
        require(refusal_of(client.browse, node, subject.name, [push]), f"the objects of {push.ref} stay")
        for file in push.lfs_files:
            require(refusal_of(client.download, node, subject.name, [push]), f"the LFS file {lfs_id(file)} stays")

    def read(self, subject: Subject) -> None:
        client.read_all(self.cluster.victim or self.cluster.witness, subject.name, subject.pushes)

    def push(self, subject: Subject) -> None:
        self._send(subject, self.content.after_fault)

    def _send(self, subject: Subject, push: Push) -> None:
        if refusal_of(lambda: client.send(self._leader(subject), subject.name, push)):
            refusal = refusal_of(eventually, lambda: client.send(self._intact_voter(subject), subject.name, push))
            promise(not refusal, f"the intact majority takes no push: {refusal}")
        subject.pushes.append(push)

    def prune(self, subject: Subject) -> None:
        """Removes objects and LFS files from all replicas, and repacks that of the leader."""
        node = self._leader(subject)
        node.post(f"repositories/{subject.name}/gc", prune_seconds=0)
        self._require_gone(node, subject, self.content.garbage)

    def purge(self, subject: Subject) -> None:
        """Every replica also repacks, truncates its log and compacts RocksDB's tables."""
        node = self._leader(subject)
        result = node.post(f"repositories/{subject.name}/purge", objects=[self.content.secret.new])
        require(result.get("missed_nodes") == [], f"the purge is not complete: {result}")
        self._require_gone(node, subject, self.content.secret)

    def write_base(self, subject: Subject) -> None:
        self._leader(subject).post(f"repositories/{subject.name}/archive")

    def join(self, subjects: list[Subject]) -> None:
        """Has housekeeping join the victim's packs, which the server does without Git. That also removes the old ones."""
        node = self.cluster.victim or self.cluster.witness

        def is_joined(subject: Subject) -> bool:
            indexes = (node.data / "partitions" / str(subject.partition) / "objects/pack").glob(JOINT_INDEX)
            with contextlib.suppress(OSError):
                return any(bytes.fromhex(self.content.ballast[-1].new) in index.read_bytes() for index in indexes)
            return False

        def require_joined() -> None:
            waiting[:] = [subject for subject in waiting if not is_joined(subject)]
            require(not waiting, "the packs are not joined")

        # The others leave the damage to the later steps.
        waiting = [
            subject
            for subject in subjects
            if self.insist or ("/objects/" in subject.case and random.Random(f"{self.seed} join {subject.case}").random() < 1 / 2)
        ]
        for subject in waiting:
            with subject.failing_as("in the step join"):
                for push in self.content.ballast:
                    self._send(subject, push)
        self._attempt(waiting, "join", require_joined, JOIN_SECONDS)

    def age_archive(self, subjects: list[Subject]) -> None:
        self._attempt(subjects, "expire", functools.partial(age_archive, self.cluster, self.cluster.witness), seconds=0)

    def expire(self, subjects: list[Subject]) -> None:
        def action() -> None:
            deleted = expire(self.cluster)
            require(b".pack" in deleted or not self.insist, "no pack expires")

        self._attempt(subjects, "expire", action, seconds=0)

    def move(self, subjects: list[Subject]) -> None:
        """Replaces both intact replicas of every repository. Draining their nodes makes the victim the leader, and so the source."""
        cluster = self.cluster
        leaving = cluster.intact_nodes()[-2:]

        def drain(node: Node) -> None:
            cluster.witness.request("POST", f"/api/v1/cluster/nodes/{cluster.status().node(node)['id']}/drain")

        def require_moved() -> None:
            status = cluster.status()
            waiting[:] = [subject for subject in subjects if set(status.voters(subject.name)) & set(leaving)]
            require(not waiting, "the replicas do not move")

        for node in leaving:
            self._attempt(subjects, "drain", functools.partial(drain, node), GRACE)
            cluster.add_node()
        waiting = list(subjects)
        self._attempt(waiting, "move", require_moved, GRACE)
