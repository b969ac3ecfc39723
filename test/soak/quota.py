"""A user who keeps pushing to a repository with a small quota."""

import pathlib
import time

from launcher import need
from model import Model
from processes import Node, eventually, output_of
from writer import Writer

NAME = "team/limited"
FILE_BYTES = 20_000  # Random, so that they cannot be compressed.
FILES_MAX = 5


class QuotaFiller:
    def __init__(self, folder: pathlib.Path, model: Model, seed: int) -> None:
        self.model, self.writer = model, Writer("bob", "", folder, model, seed)
        self.pushes = 0

    def set_up(self, node: Node) -> None:
        output_of(node.command("repo", "create", NAME))
        output_of(node.command("quota", "set", NAME, "--each", str(FILES_MAX * FILE_BYTES)))

    def push(self, node: Node) -> str:
        """A new branch with one file. Returns what Git has printed."""
        self.pushes += 1
        commit = self.writer.make_commit(None, self.writer.chance.randbytes(FILE_BYTES).hex())
        return self.writer.send(node, NAME, f"branch-{self.pushes}", None, commit).stderr

    def act(self, nodes: list[Node]) -> None:
        self.push(self.writer.chance.choice(nodes))
        time.sleep(self.writer.chance.random() * 6)

    def check(self, node: Node) -> None:
        eventually(lambda: "" if "quota exceeded" in self.push(node) else f"{NAME} has lost its quota")
        branches: dict[str, str] = {}

        def read() -> str:
            branches.update(node.read(NAME, self.model.tokens["bob"]) or {})
            return "" if branches else f"{NAME} has taken no push"

        eventually(read)
        need(len(branches) <= FILES_MAX, f"{NAME} has {len(branches)} files, which exceeds its quota")
