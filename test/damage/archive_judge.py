"""Judges the archive by restoring it. A restore that exits with 0 has everything."""

import contextlib
import tempfile
from collections.abc import Iterator
from pathlib import Path

import client
from content import Content, Push, refs_after
from launcher import Failure
from processes import Cluster, Node
from programs import RefusedError, eventually, promise, refusal_of, require
from steps import expire
from subject import Subject


class ArchiveJudge:
    def __init__(self, cluster: Cluster, content: Content, subjects: list[Subject]) -> None:
        self.cluster, self.content, self.subjects = cluster, content, subjects
        self._behind = {subject.name for subject in subjects}  # These may lack what the template had not archived.

    @contextlib.contextmanager
    def _restored(self, *options: str) -> Iterator[Node]:
        node = Node(self.cluster.product, Path(tempfile.mkdtemp(prefix="restore-", dir=self.cluster.folder), "restored"))
        self.cluster.product.run("restore", self.cluster.archive, "--data", node.data, *options)
        node.start()
        try:
            eventually(node.require_ready)
            yield node
        finally:
            node.kill()

    def _expected(self, node: Node, subject: Subject) -> list[Push]:
        if subject.name in self._behind:
            refs = client.list_refs(node, subject.name)
            for count in range(len(self.content.archived), len(subject.pushes)):
                if refs == refs_after(subject.pushes[:count]):
                    return subject.pushes[:count]
        return subject.pushes

    def _restore(self, subjects: list[Subject], *options: str) -> None:
        with self._restored(*options) as node:
            listed = eventually(node.request, "GET", "/api/v1/repositories").decode()
            for subject in subjects:
                with subject.failing_as("a restore exits with 0 and lacks something"):
                    promise(f'"{subject.name}"' in listed, "the repository is missing")
                    eventually(lambda one: client.read_all(node, one.name, self._expected(node, one)), subject)

    def _restores_or_is_reported(self) -> bool:
        refusal = refusal_of(self._restore, self.subjects)
        if refusal:
            reported = refusal_of(self.cluster.product.run, "backup", "verify", self.cluster.archive, "--scratch", self.cluster.folder)
            promise(reported, f"`backup verify` passes, but {refusal}")
        return not refusal

    def judge_damaged(self) -> bool:
        """Returns whether the archive can be restored. Expiry must keep the files that make up for the damage."""
        restored = self._restores_or_is_reported()
        refusal_of(expire, self.cluster)
        if restored and (refusal := refusal_of(self._restore, self.subjects)):
            raise Failure(f"the archive could be restored until it expired: {refusal}")
        return restored

    def _has_last_push(self, subject: Subject) -> bool:
        files = [file for file in self.cluster.archive.glob(f"repositories/{subject.partition}/*") if file.suffix in (".changes", ".base")]
        return any(subject.pushes[-1].new.encode() in file.read_bytes() for file in files)

    def await_writer(self) -> None:
        """Waits until each repository is archived, or the status reports that it is not."""

        def require_settled() -> None:
            status = self.cluster.status()
            failing = set(status.archive_failures())
            names = {name for partition in status.json["partitions"] for name in partition["repositories"]}
            failing |= {subject.name for subject in self.subjects if subject.failures}  # These must not fail the other cases.
            self._behind = names if failing - names else failing
            for subject in self.subjects:
                require(subject.name in self._behind or self._has_last_push(subject), f"{subject.name} is not archived: {status.json['archive']}")
            # A node that reports a damaged replica cannot compare it with the archive.
            if not failing and all(subject.outcome != "reported" for subject in self.subjects):
                status.require_archived()

        eventually(require_settled)
        for subject in self.subjects:
            if subject.name in self._behind:
                subject.outcome = "reported"

    def judge_intact(self) -> None:
        """The fault was on a node, so the archive is one of the copies that must stay whole."""
        try:
            self._restore(self.subjects)
        except RefusedError:
            known = sum(len(subject.failures) for subject in self.subjects)
            for subject in self.subjects:
                with subject.failing_as("the intact archive is harmed"):
                    self._restore([subject], "--repository", subject.name)
            if known == sum(len(subject.failures) for subject in self.subjects):
                raise
