"""Another server, from which a repository of the cluster pulls, and to which it pushes again."""

import json
import pathlib
import random
import time

from launcher import need
from model import Model
from processes import Node, eventually, output_of, token_in
from writer import Writer

NAME = "team/mirrored"


class Mirrors:
    def __init__(self, other: Node, folder: pathlib.Path, seed: int) -> None:
        self.other, self.chance = other, random.Random(seed)
        other.await_ready()
        self.token = token_in(other.command("user", "create", "cay", "--admin"))
        model = Model()
        model.tokens["cay"] = self.token
        self.writer = Writer("cay", "main", folder, model, seed)
        self.commits: list[str | None] = [None]  # Of the source, in their order.
        self.arrived = 0  # The last one that the target has shown.

    def set_up(self, node: Node) -> None:
        output_of(node.command("repo", "create", NAME))
        for name, direction in (("source", "--from"), ("target", "--to")):
            output_of(self.other.command("repo", "create", name))
            output_of(node.command("mirror", "add", NAME, name, direction, self.other.url(name, self.token), "--every", "2s"))

    def act(self) -> None:
        pointer = self.writer.upload(self.other, "source") if self.chance.randrange(3) == 0 else ""
        commit = self.writer.make_commit(self.commits[-1] if self.chance.randrange(3) else None, pointer)
        output_of(self.writer.send(self.other, "source", "main", self.commits[-1], commit))
        self.commits.append(commit)
        time.sleep(self.chance.random() * 4)
        self.read_target()

    def read_target(self) -> None:
        commit = (self.other.read("target", self.token) or {}).get("main")
        need(commit in self.commits[self.arrived :], f"a mirror has turned its target back to {commit}")
        self.arrived = self.commits.index(commit)

    def check(self, node: Node) -> None:
        def find_trouble() -> str:
            # After many failures a push mirror pauses for longer than this test waits.
            if "failing" in self.states(node):
                node.command("mirror", "sync", NAME, "target")
            self.read_target()
            is_done = self.arrived == len(self.commits) - 1 and self.states(node) == ["ok", "ok"]
            return "" if is_done else f"the mirrors are behind: {node.command('mirror', 'list').stdout}"

        eventually(find_trouble)

    def states(self, node: Node) -> list[str]:
        return [one["state"] for one in json.loads(output_of(node.command("mirror", "list", "--json")))["mirrors"]]
