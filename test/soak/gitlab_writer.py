"""A user of GitLab who commits, merges, pushes and changes branches through any node, and remembers the answers."""

import collections
import dataclasses
import pathlib
import random
import re
import time
import urllib.parse

from gitaly import OK, Answer, call, message
from launcher import need
from processes import eventually, output_of, run

NAME = "gitlab/default/project"
REPOSITORY = message({2: "default", 3: "project.git", 6: "project-1"})
USER = message({1: "user-1", 2: "Ann", 3: "ann@example.org", 4: "ann"})


@dataclasses.dataclass
class Write:
    kind: str
    name: str  # The subject of its commit, or its branch.
    answer: Answer

    def may_have_landed(self) -> set[int]:
        """How often."""
        if self.answer.status is None or "outcome unknown" in urllib.parse.unquote(self.answer.text):
            return {0, 1}
        is_acknowledged = self.answer.status == OK and (self.kind != "push" or b"ok refs/heads/" in self.answer.data)
        return {int(is_acknowledged)}

    def commit(self) -> str | None:
        found = re.search(rb"\x28([0-9a-f]{40})", self.answer.data)  # A field of 40 bytes.
        return found[1].decode() if found and self.answer.status == OK else None


class GitLabWriter:
    def __init__(self, addresses: list[str], folder: pathlib.Path, seed: int) -> None:
        self.addresses, self.folder = addresses, folder
        self.chance = random.Random(seed)
        self.writes: list[Write] = []
        self.deletable: list[str] = []
        output_of(run("git", "init", "--quiet", "--bare", folder))

    def call(self, method: str, *requests: bytes, confirmation: bytes | None = None) -> Answer:
        return call(self.chance.choice(self.addresses), method, list(requests), confirmation)

    def note(self, kind: str, name: str, answer: Answer) -> Write:
        self.writes.append(Write(kind, name, answer))
        return self.writes[-1]

    def new_name(self) -> str:
        return f"write-{len(self.writes)}"

    def set_up(self) -> None:
        def find_trouble() -> str:
            self.call("RepositoryService/CreateRepository", message({1: REPOSITORY, 2: "main"}))
            return "" if self.commit() else f"GitLab cannot commit: {self.writes[-1]}"

        eventually(find_trouble)

    def act(self) -> None:
        self.chance.choice((self.commit, self.merge, self.push, self.create_branch, self.delete_branch) * 5 + (self.prune,))()
        time.sleep(self.chance.random() / 4)

    def commit(self, on_new_branch: bool = False) -> str | None:
        name = self.new_name()
        branch: dict[int, int | str | bytes] = {3: name, 7: "main"} if on_new_branch else {3: "main"}
        header = message({1: message({1: REPOSITORY, 2: USER, 4: name} | branch)})
        actions = (message({2: message(action)}) for action in ({1: message({2: name})}, {2: self.content()}))
        return self.note("commit", name, self.call("OperationService/UserCommitFiles", header, *actions)).commit()

    def merge(self) -> None:
        if source := self.commit(on_new_branch=True):
            name = self.new_name()
            request = message({1: REPOSITORY, 2: USER, 3: source, 4: "main", 5: name})
            self.note("merge", name, self.call("OperationService/UserMergeBranch", request, confirmation=message({6: 1})))

    def content(self) -> str:
        return self.chance.randbytes(200_000 if self.chance.randrange(20) == 0 else 100).hex()  # A large pack travels beside the log.

    def git(self, *words: str | pathlib.Path, text: str = "") -> str:
        return output_of(run("git", "-C", self.folder, *words, text=text))

    def push(self) -> None:
        name = self.new_name()
        blob = self.git("hash-object", "-w", "--stdin", text=self.content())
        commit = self.git("commit-tree", "-m", name, self.git("mktree", text=f"100644 blob {blob}\tfile\n"))
        checksum = self.git("pack-objects", "--quiet", "--revs", self.folder / "push", text=commit + "\n")
        command = f"{'0' * 40} {commit} refs/heads/{name}\0report-status"
        data = f"{len(command) + 4:04x}{command}0000".encode() + (self.folder / f"push-{checksum}.pack").read_bytes()
        answer = self.call("SmartHTTPService/PostReceivePack", message({1: REPOSITORY, 3: "user-1", 4: "project-1"}), message({2: data}))
        self.note("push", name, answer)

    def create_branch(self) -> None:
        name = self.new_name()
        answer = self.call("OperationService/UserCreateBranch", message({1: REPOSITORY, 2: name, 3: USER, 4: "main"}))
        if self.note("branch", name, answer).answer.status == OK:
            self.deletable.append(name)

    def delete_branch(self) -> None:
        if len(self.deletable) > 2:
            name = self.deletable.pop(self.chance.randrange(len(self.deletable)))
            self.note("deletion", name, self.call("OperationService/UserDeleteBranch", message({1: REPOSITORY, 2: name, 3: USER})))

    def prune(self) -> None:
        self.call("RepositoryService/PruneUnreachableObjects", message({1: REPOSITORY}))

    def summary(self) -> dict[str, int]:
        return dict(collections.Counter(f"{write.kind} {write.answer.status}" for write in self.writes))

    def check(self, branches: set[str], commits: list[tuple[str, str]]) -> None:
        """Takes the subject and the id of each commit."""
        subjects = collections.Counter(subject for subject, _ in commits)
        deleted = {write.name for write in self.writes if write.kind == "deletion"}
        for write in self.writes:
            exists = write.name in branches
            landed = {"branch": exists or write.name in deleted, "deletion": not exists}.get(write.kind, subjects[write.name])
            need(landed in write.may_have_landed(), f"{write} has landed {landed:d} times")
            if write.kind in ("commit", "merge") and (commit := write.commit()):
                need((write.name, commit) in commits, f"{write} has landed as another commit")
        need(sum(write.answer.status == OK for write in self.writes) > 1, "GitLab could never write")
