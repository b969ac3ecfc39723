"""Judges the nodes: intact replicas stay whole, and the victim's is whole again or reported."""

import re
import shlex
import time
from pathlib import Path

import client
from content import Content, Push, lfs_files_of, lfs_id
from processes import Cluster, Node
from programs import GRACE, RefusedError, eventually, promise, refusal_of, require, run
from subject import Subject

COPY_NUMBERS = 1 << 40  # The folder of a copied replica has the partition's id plus a multiple of this.
COMMAND = re.compile(r"`quorate (repair [^`]*)`")


def require_complete(folder: Path, content: Content, pushes: list[Push]) -> None:
    """Asks stock Git, because a node could hide a loss by forwarding requests, or by mending a file on demand."""
    variables = {"GIT_DIR": str(content.folder), "GIT_OBJECT_DIRECTORY": str(folder / "objects")}
    require((folder / "objects").is_dir(), f"{folder} has no objects")
    run("git", "rev-list", "--objects", "--quiet", *(push.new for push in pushes), variables=variables)
    for file in lfs_files_of(pushes):
        path = folder / "lfs" / lfs_id(file)[:2] / lfs_id(file)
        try:
            require(path.read_bytes() == file, f"{path} is damaged")
        except FileNotFoundError as error:
            raise RefusedError(f"{path} is missing") from error


def find_cure(victim: Node) -> list[str]:
    """The command that a node names when it ends because of its disk."""
    promise(victim.exit_status() == 1, f"{victim.name} ends with status {victim.exit_status()}: {victim.last_words()}")
    commands = COMMAND.findall(victim.read_log())
    promise(commands, f"{victim.name} ends, and names no command that brings it back: {victim.last_words()}")
    return shlex.split(commands[-1])


class ReplicaJudge:
    def __init__(self, cluster: Cluster, content: Content, shares_cluster: bool) -> None:
        self.cluster, self.content, self.shares_cluster = cluster, content, shares_cluster

    def _require_whole(self, node: Node, subject: Subject) -> None:
        folders = [one for one in node.data.glob("partitions/*") if one.name.isdigit() and int(one.name) % COPY_NUMBERS == subject.partition]
        # The objects of a later push may be in memory and in the log only.
        refusals = [refusal_of(require_complete, folder, self.content, self.content.stored) for folder in folders]
        require("" in refusals, f"on the disk of {node.name}: {'; '.join(refusals) or 'there is no replica'}")
        client.read_all(node, subject.name, subject.pushes)
        require(not self.cluster.status().reports_damage(node, subject.name), f"{node.name} reports damage")

    def judge_intact(self, subject: Subject) -> None:
        def require_unharmed() -> None:
            for node in self.cluster.intact_nodes():
                node.check_running()
            voters = [node for node in self.cluster.status().voters(subject.name) if node is not self.cluster.victim]
            require(len(voters) >= 2, "fewer than two replicas are left beside the damaged one")
            for node in voters:
                self._require_whole(node, subject)

        with subject.failing_as("an intact replica is harmed"):
            eventually(require_unharmed)

    def _require_repaired(self, victim: Node, subject: Subject) -> None:
        require(not (subject.damage and subject.damage.remains()), "the damaged file is still there")
        voters = self.cluster.status().voters(subject.name)
        require(len(voters) >= 3, "a replica is missing")
        if victim in voters:
            self._require_whole(victim, subject)
        else:
            client.read_all(victim, subject.name, subject.pushes)

    def _is_reported(self, victim: Node, subject: Subject) -> bool:
        """Among several faults, the report of one must not excuse another."""
        if self.shares_cluster and not self.cluster.status().reports_damage(victim, subject.name):
            return False
        return "not healthy" in refusal_of(self.cluster.require_healthy)

    def judge_cure(self, victim: Node, subjects: list[Subject]) -> None:
        """Follows the advice of a node that has ended."""

        def require_back() -> None:
            victim.require_ready()
            for subject in subjects:
                self._require_repaired(victim, subject)

        if subjects[0].damage:
            subjects[0].damage.replace_disk()
        with subjects[0].failing_as("the named command does not bring the node back"):
            victim.product.run(*find_cure(victim))
            victim.start(self.cluster.join, self.cluster.archive, scrubs=True)
            eventually(require_back)

    def judge_victim(self, victim: Node, subject: Subject) -> None:
        repair_due = time.monotonic() + GRACE  # A repair destroys data, too, so a report does not end the trial at once.

        def find_outcome() -> str:
            if not victim.runs():
                promise(not self.shares_cluster, f"the fault of one replica ends the node: {victim.last_words()}")
                find_cure(victim)
                return "stopped"
            trouble = refusal_of(self._require_repaired, victim, subject)
            if not trouble:
                return "whole"
            require(time.monotonic() > repair_due and self._is_reported(victim, subject) and victim.runs(), trouble)
            refusal_of(client.read_all, victim, subject.name, subject.pushes)
            subject.refusals["repair"] = trouble
            return "reported"

        with subject.failing_as("neither repaired nor reported"):
            subject.outcome = eventually(find_outcome)
