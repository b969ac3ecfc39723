"""A user who pushes to one branch of all repositories, with stock Git and through any node."""

import math
import pathlib
import random
import time

from model import Model, Push, Repository
from processes import Done, Node, expect, output_of, run


class Writer:
    def __init__(self, user: str, branch: str, folder: pathlib.Path, model: Model, seed: int) -> None:
        self.user, self.branch, self.folder, self.model = user, branch, folder, model
        self.chance = random.Random(seed)
        self.acknowledged = 0
        output_of(run("git", "init", "--quiet", "--bare", folder))

    def git(self, *words: str, text: str = "") -> Done:
        return run("git", "-C", self.folder, "-c", "gc.auto=0", *words, text=text)

    def make_commit(self, parent: str | None) -> str:
        size = 200_000 if self.chance.randrange(40) == 0 else 100  # A large pack travels beside the log.
        blob = output_of(self.git("hash-object", "-w", "--stdin", text=self.chance.randbytes(size).hex()))
        tree = output_of(self.git("mktree", text=f"100644 blob {blob}\tfile\n"))
        return output_of(self.git("commit-tree", tree, "-m", self.user, *(["-p", parent] if parent else [])))

    def send(self, node: Node, repository: str, branch: str, before: str | None, commit: str) -> Done:
        lease = f"--force-with-lease=refs/heads/{branch}:{before or ''}"
        return self.git("push", "--quiet", lease, node.url(repository, self.model.tokens[self.user]), f"{commit}:refs/heads/{branch}")

    def act(self, nodes: list[Node]) -> None:
        repository = self.model.choose(self.chance)
        with repository.branches[self.branch].lock:
            if repository.doomed == math.inf:
                self.push(nodes, repository)
        time.sleep(self.chance.random() / 4)

    def push(self, nodes: list[Node], repository: Repository) -> None:
        branch, begin = repository.branches[self.branch], time.time()
        tips = self.chance.choice(nodes).read(repository.name, self.model.tokens[self.user])
        if tips is None:
            return
        before = tips.get(self.branch)
        branch.note_read(before, begin)
        forces = self.branch != "main" and self.chance.randrange(4) == 0  # That leaves something to prune.
        commit = self.make_commit(None if forces else before)
        if forces and self.chance.randrange(4) == 0:
            refused = self.send(self.chance.choice(nodes), repository.name, "main", tips.get("main"), commit).returncode
            expect(refused, f"{self.user} has pushed to main of {repository.name}, against its rule")
        push = Push(commit, sent=time.time())
        branch.pushes.append(push)
        if self.send(self.chance.choice(nodes), repository.name, self.branch, before, commit).returncode == 0:
            push.known = time.time()
            self.acknowledged += 1
