"""A user who pushes to one branch of all repositories, also LFS files, with stock Git and through any node."""

import hashlib
import math
import pathlib
import random
import time

from launcher import need
from model import Model, Push, Repository
from processes import Done, Node, output_of, run


class Writer:
    def __init__(self, user: str, branch: str, folder: pathlib.Path, model: Model, seed: int) -> None:
        self.user, self.branch, self.folder, self.model = user, branch, folder, model
        self.chance = random.Random(seed)
        self.acknowledged = self.files = self.locks = 0
        output_of(run("git", "init", "--quiet", "--bare", folder))

    def git(self, *words: str, text: str = "") -> Done:
        return run("git", "-C", self.folder, "-c", "gc.auto=0", *words, text=text)

    def upload(self, node: Node, repository: str) -> str:
        """Returns the pointer to a new file, or nothing after a failure."""
        content = self.chance.randbytes(self.chance.choice([100, 300_000]))
        oid = hashlib.sha256(content).hexdigest()
        path = self.folder / "lfs" / "objects" / oid[:2] / oid[2:4] / oid
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        url = node.url(repository, self.model.tokens[self.user])
        done = self.git("-c", "lfs.transfer.maxretries=1", "-c", "lfs.locksverify=false", "lfs", "push", "--object-id", url, oid)
        path.unlink()
        self.files += done.returncode == 0
        return "" if done.returncode else f"version https://git-lfs.github.com/spec/v1\noid sha256:{oid}\nsize {len(content)}\n"

    def make_commit(self, parent: str | None, pointer: str = "") -> str:
        size = 200_000 if self.chance.randrange(40) == 0 else 100  # A large pack travels beside the log.
        blob = output_of(self.git("hash-object", "-w", "--stdin", text=pointer or self.chance.randbytes(size).hex()))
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
                if self.chance.randrange(2):
                    node, token = self.chance.choice(nodes), self.model.tokens[self.user]
                    self.locks += repository.path_lock.toggle(node, repository.name, self.user, token)
        time.sleep(self.chance.random() / 4)

    def push(self, nodes: list[Node], repository: Repository) -> None:
        branch, begin = repository.branches[self.branch], time.time()
        tips = self.chance.choice(nodes).read(repository.name, self.model.tokens[self.user])
        if tips is None:
            return
        before = tips.get(self.branch)
        branch.note_read(before, begin)
        forces = self.branch != "main" and self.chance.randrange(4) == 0  # That leaves something to prune.
        pointer = self.upload(self.chance.choice(nodes), repository.name) if self.chance.randrange(4) == 0 else ""
        commit = self.make_commit(None if forces else before, pointer)
        if forces and self.chance.randrange(4) == 0:
            refused = self.send(self.chance.choice(nodes), repository.name, "main", tips.get("main"), commit).returncode
            need(refused, f"{self.user} has pushed to main of {repository.name}, against its rule")
        push = Push(commit, sent=time.time())
        branch.pushes.append(push)
        if self.send(self.chance.choice(nodes), self.chance.choice(repository.names), self.branch, before, commit).returncode == 0:
            push.known = time.time()
            self.acknowledged += 1
