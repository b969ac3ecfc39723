"""Gives random commands through any node. They may be refused, but must end."""

import collections
import contextlib
import json
import random
import time

from model import Model, Repository
from processes import Done, Node, token_in

REPOSITORIES_MIN = 3
REPOSITORIES_MAX = 12


class Administrator:
    def __init__(self, nodes: list[Node], model: Model, seed: int) -> None:
        self.nodes, self.model = nodes, model
        self.chance = random.Random(seed)
        self.succeeded: collections.Counter[str] = collections.Counter()
        self.last_name = 0
        self.spoiled: set[str] = set()  # Names that a failed command may have taken.

    def command(self, *words: str) -> Done:
        done = self.chance.choice(self.nodes).command(*words)
        self.succeeded[" ".join(words[:2])] += done.returncode == 0
        return done

    def act(self) -> None:
        acts = (self.create, self.fork, self.rename, self.delete, self.prune, self.prune, self.renew, self.move, self.drain, self.make_token)
        self.chance.choice((*acts, self.change_quota))()
        time.sleep(self.chance.random() * 2)

    def new_name(self) -> str:
        free = [name for name in self.model.free_names() if name not in self.spoiled]
        self.last_name += 1
        name = self.chance.choice(free) if free and self.chance.randrange(2) else f"team/repository-{self.last_name}"
        self.spoiled.add(name)
        return name

    def admit(self, name: str, tips: dict[str, str]) -> None:
        if self.command("repo", "protect", name, "main", "--push", "ann").returncode == 0:
            self.model.repositories.append(Repository(name, tips))
            self.spoiled.remove(name)

    def count(self) -> int:
        return len(self.model.existing(time.time()))

    def create(self) -> None:
        if self.count() < REPOSITORIES_MAX and self.command("repo", "create", name := self.new_name()).returncode == 0:
            self.admit(name, {})

    def fork(self) -> None:
        origin, begin = self.model.choose(self.chance), time.time()
        if self.count() >= REPOSITORIES_MAX or self.command("repo", "fork", origin.name, name := self.new_name()).returncode:
            return
        tips = self.chance.choice(self.nodes).read(name, self.model.tokens["ann"])
        if tips is not None:
            for branch, known in origin.branches.items():
                known.check(tips.get(branch), begin)
            self.admit(name, tips)

    def present_name(self, repository: Repository) -> str:
        """A rename without an answer may have happened."""
        name: str = json.loads(self.command("repo", "info", repository.name, "--json").stdout or "{}").get("name", repository.name)
        return name

    def rename(self) -> None:
        repository = self.model.choose(self.chance)
        self.last_name += 1
        name = self.chance.choice([f"team/renamed-{self.last_name}", self.chance.choice(repository.names)])
        if self.command("repo", "rename", self.present_name(repository), name).returncode == 0:
            repository.names.append(name)

    def delete(self) -> None:
        if self.count() <= REPOSITORIES_MIN:
            return
        repository = self.model.choose(self.chance)
        with contextlib.ExitStack() as locks:  # Otherwise a push might reach the next repository of this name.
            for branch in repository.branches.values():
                locks.enter_context(branch.lock)
            repository.doomed = time.time()
        if self.command("repo", "delete", self.present_name(repository)).returncode == 0:
            repository.deleted = time.time()

    def prune(self) -> None:
        self.command("repo", "gc", self.model.choose(self.chance).name, "--prune", "now")

    def change_quota(self) -> None:
        """No push reaches it, but all are counted while it is set."""
        self.command("quota", *self.chance.choice([("set", "team/", "--total", "100g", "--repositories", "1000"), ("remove", "team/")]))

    def renew(self) -> None:
        self.command("repo", "archive", self.model.choose(self.chance).name)

    def move(self) -> None:
        status = self.command("cluster", "status", "--json").stdout
        if partitions := json.loads(status or "{}").get("partitions"):
            partition = str(self.chance.choice(partitions)["id"])
            old, new = (str(node) for node in self.chance.sample(range(1, len(self.nodes) + 1), 2))
            self.command("cluster", *self.chance.choice([("transfer-leader", partition, new), ("replace", partition, old, new)]))

    def drain(self) -> None:
        node = str(self.chance.randint(1, len(self.nodes)))
        self.command("cluster", "drain", node)
        self.command("cluster", "drain", node, "--undo")

    def make_token(self) -> None:
        self.last_name += 1
        name = f"spare-{self.last_name}"
        made = self.command("token", "create", name, "--user", "ann")
        keeps = self.chance.randrange(2) == 0
        if made.returncode == 0 and (keeps or self.command("token", "revoke", name, "--user", "ann").returncode == 0):
            self.model.spare_tokens[token_in(made)] = keeps
