#!/usr/bin/env python3
"""Four nodes and a read replica under random commands and kills, then the loss of all of them, and two restores. `tools/soak` starts it."""

import argparse
import concurrent.futures
import pathlib
import random
import shutil
import sys
import tempfile
import time
from collections.abc import Callable

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))

import checks
from administrator import REPOSITORIES_MIN, Administrator
from gitaly import TOKEN
from gitlab_writer import GitLabWriter
from launcher import Failure, Port, need
from mirrors import Mirrors
from model import Model
from processes import Node, eventually, output_of, run, token_in
from quota import QuotaFiller
from rails import Rails
from receiver import Receiver
from writer import Writer

NODES = 5  # The last one is a read replica.
KEEP_SECONDS = 300  # A long run writes bases, and lets files expire.


class Soak:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, seed: int) -> None:
        self.binary, self.folder, self.archive = binary, folder, folder / "archive"
        self.chance = random.Random(seed)
        self.model, self.receiver = Model(), Receiver()
        self.nodes: list[Node] = []
        self.administrator = Administrator(self.nodes, self.model, seed + 1)
        self.writers = [Writer("ann", "main", folder / "ann", self.model, seed + 2), Writer("bob", "topic", folder / "bob", self.model, seed + 3)]
        self.rails = Rails()
        self.gitlab_ports = [Port() for _ in range(NODES)]
        self.gitlab = GitLabWriter([port.address for port in self.gitlab_ports], folder / "gitlab", seed + 4)
        self.quota = QuotaFiller(folder / "quota", self.model, seed + 5)
        self.mirrors = Mirrors(Node(binary, folder / "other-server"), folder / "cay", seed + 6)
        self.faults = 0
        self.end = 0.0

    def configure(self, number: int) -> str:
        secret = self.folder / "secret"
        secret.touch(0o600)
        secret.write_text(TOKEN)
        return (
            f'[backup]\ntarget = "{self.archive}"\nkeep = "{KEEP_SECONDS}s"\n[webhooks]\nallow = "127.0.0.1"\n'
            f'[gitlab]\nlisten = "{self.gitlab.addresses[number - 1]}"\nurl = "{self.rails.url}"\n'
            f'token_file = "{secret}"\nsecret_file = "{secret}"\n'
        )

    def set_up(self) -> None:
        self.archive.mkdir()
        for number in range(1, NODES + 1):
            join = ["--join", self.nodes[0].peer] if self.nodes else []
            join += ["--read-replica"] if number == NODES else []
            self.nodes.append(Node(self.binary, self.folder / f"node-{number}", *join, config=self.configure(number)))
            self.nodes[-1].await_ready()
        command = self.nodes[0].command
        output_of(command("user", "create", "root", "--admin"))
        for writer in self.writers:
            self.model.tokens[writer.user] = token_in(command("user", "create", writer.user))
            output_of(command("grant", "set", writer.user, "write", "team/"))
        output_of(command("webhook", "add", "receiver", self.receiver.url, "--scope", "*"))
        self.gitlab.set_up()
        self.quota.set_up(self.nodes[0])
        self.mirrors.set_up(self.nodes[0])
        output_of(command("grant", "set", "ann", "read", "gitlab/default/"))

        def create() -> str:
            self.administrator.create()
            return "repositories cannot be created" if self.administrator.count() < REPOSITORIES_MIN else ""

        eventually(create)

    def strike(self) -> None:
        time.sleep(2 + self.chance.random() * 8)
        for node in self.nodes:
            node.check_running()
        self.faults += 1
        kind = self.chance.choice(["kill", "kill", "kill", "stop", "pause"])
        struck = self.chance.sample(self.nodes, self.chance.choice([1, 1, 1, 2, NODES]) if kind == "kill" else 1)
        tell(f"{kind} {', '.join(node.name for node in struck)}")
        if kind == "pause":
            struck[0].pause()
            time.sleep(self.chance.random() * 5)
            struck[0].resume()
            return
        for node in struck:
            node.kill() if kind == "kill" else node.stop()
        time.sleep(self.chance.random() * 3)
        for node in struck:
            node.launch()
        for node in struck:
            node.await_ready()

    def repeat(self, act: Callable[[], None]) -> None:
        try:
            while time.time() < self.end:
                act()
        finally:
            self.end = 0  # A failure ends the others, too.

    def storm(self, seconds: float) -> None:
        self.end = time.time() + seconds
        acts = [
            self.strike,
            self.administrator.act,
            self.gitlab.act,
            self.mirrors.act,
            lambda: self.quota.act(self.nodes),
            lambda: self.writers[0].act(self.nodes),
            lambda: self.writers[1].act(self.nodes),
        ]
        with concurrent.futures.ThreadPoolExecutor(len(acts)) as pool:
            try:
                list(pool.map(self.repeat, acts))
            finally:
                self.end = 0
        tell(f"{sum(writer.acknowledged for writer in self.writers)} pushes, {self.faults} faults, {dict(self.administrator.succeeded)}")
        need(all(writer.acknowledged for writer in self.writers), "a user could never push")
        tell(f"LFS: {sum(writer.files for writer in self.writers)} files, {sum(writer.locks for writer in self.writers)} locks")
        need(any(writer.files for writer in self.writers), "no LFS file could be uploaded")
        tell(f"GitLab: {self.gitlab.summary()}")
        tell(f"mirrors: the target has commit {self.mirrors.arrived} of {len(self.mirrors.commits) - 1}")

    def restore(self, name: str, *options: str) -> Node:
        tell(output_of(run(self.binary, "restore", self.archive, "--data", self.folder / name / "data", *options)).splitlines()[0])
        self.nodes.append(Node(self.binary, self.folder / name))
        self.nodes[-1].await_ready()
        return self.nodes[-1]

    def play(self, seconds: float) -> None:
        self.set_up()
        begin = time.time()
        self.storm(seconds)
        tips = checks.check_cluster(self.nodes, self.model, self.receiver, self.folder)
        gitlab_refs = checks.check_gitlab(self.nodes, self.model, self.gitlab, self.rails, self.folder)
        self.mirrors.check(self.nodes[0])
        checks.clone_and_list(self.mirrors.other, "target", self.mirrors.token, self.folder, ["lfs", "fetch", "--all"])
        self.quota.check(self.nodes[0])
        eventually(lambda: checks.find_missing_learners(self.nodes[0]))
        eventually(lambda: checks.find_lag(self.chance.choice(self.nodes)))
        tell("all nodes are lost")
        for node in self.nodes:
            node.check_running()
            node.kill()
        lost = time.time()
        output_of(run(self.binary, "backup", "verify", self.archive, "--scratch", self.folder))
        restored = self.restore("end")
        need(self.mirrors.states(restored) == ["paused", "paused"], "the restored mirrors are not paused")
        self.quota.check(restored)
        checks.check_end(restored, self.model, tips, self.writers[1], self.folder)
        need(
            checks.check_gitlab([restored], self.model, self.gitlab, self.rails, self.folder) == gitlab_refs,
            "GitLab's branches are restored otherwise",
        )
        checks.check_deleted(restored, self.model, self.administrator.spoiled)
        pushed = [push.known for one in self.model.repositories for push in one.branches["main"].pushes[1:]]
        moment = self.chance.randint(int(max(begin, min(pushed), lost - KEEP_SECONDS)) + 1, int(lost) + 1)
        until = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(moment))
        tell(f"back to {until}")
        checks.check_moment(self.restore("moment", "--until", until), self.model, moment, self.folder)


def tell(what: str) -> None:
    print(time.strftime("%H:%M:%S", time.gmtime()), what, flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("--minutes", type=float, default=20)
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000))
    parser.add_argument("--folder", type=pathlib.Path)
    arguments = parser.parse_args()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="quorate-soak.", dir=arguments.folder)).resolve()
    tell(f"seed {arguments.seed}, in {folder}")
    soak = Soak(arguments.binary.resolve(), folder, arguments.seed)
    try:
        soak.play(arguments.minutes * 60)
    except Failure as broken:
        sys.exit(f"seed {arguments.seed} FAILED: {broken}\nThe data and logs are in {folder}.")
    finally:
        for node in [*soak.nodes, soak.mirrors.other]:
            node.kill()
    shutil.rmtree(folder)
    tell("passed")


if __name__ == "__main__":
    main()
