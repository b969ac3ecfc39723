"""What the cluster of a soak test must have in the end, and what its archive must restore."""

import json
import math
import pathlib
import shutil
import time

from gitlab_writer import NAME, GitLabWriter
from launcher import need
from model import Model, Repository
from processes import Node, eventually, output_of, run
from rails import Rails
from receiver import Receiver
from writer import Writer

Tips = dict[str, dict[str, str]]  # Of each branch of each repository.
LIST_BRANCHES = ["for-each-ref", "--format=%(refname:short) %(objectname)"]


def clone_and_list(node: Node, name: str, token: str, folder: pathlib.Path, *commands: list[str]) -> list[list[list[str]]]:
    """Returns the words of each line that each Git command prints in a clone."""

    def clone() -> str:
        done = run("git", "-c", "transfer.fsckObjects=true", "clone", "--quiet", "--bare", node.url(name, token), folder / "clone")
        return f"{name} cannot be cloned from {node.name}: {done.stderr}" if done.returncode else ""

    eventually(clone)
    outputs = [output_of(run("git", "-C", folder / "clone", *command)) for command in commands]
    shutil.rmtree(folder / "clone")
    return [[line.split() for line in output.splitlines()] for output in outputs]


def read_whole(node: Node, repository: Repository, token: str, folder: pathlib.Path) -> dict[str, str]:
    """Also fetches the LFS files of all history."""
    return dict(clone_and_list(node, repository.name, token, folder, LIST_BRANCHES, ["lfs", "fetch", "--all"])[0])


def check_gitlab(nodes: list[Node], model: Model, writer: GitLabWriter, rails: Rails, folder: pathlib.Path) -> dict[str, str]:
    """Returns the branches."""
    for node in nodes:
        branches, commits = clone_and_list(node, NAME, model.tokens["ann"], folder, LIST_BRANCHES, ["log", "--all", "--format=%s %H"])
        writer.check({name for name, _ in branches}, [(name, commit) for name, commit in commits])
    landed = {commit for _, commit in commits}
    eventually(lambda: f"Rails was not told of {missing}" if (missing := landed - rails.told) else "")
    return dict(branches)


def check_cluster(nodes: list[Node], model: Model, receiver: Receiver, folder: pathlib.Path) -> Tips:
    tips: Tips = {}
    for repository in model.existing(time.time()):
        for node in nodes:
            begin = time.time()
            tips[repository.name] = read_whole(node, repository, model.tokens["ann"], folder)
            repository.path_lock.check(node, repository.name, model.tokens["ann"])
            for name, branch in repository.branches.items():
                branch.note_read(tips[repository.name].get(name), begin)
    pushes = [push for one in model.existing(time.time()) for branch in one.branches.values() for push in branch.pushes]
    committed = {push.commit for push in pushes if push.known < math.inf and not push.is_inherited}
    eventually(lambda: f"no webhook has told of {missing}" if (missing := committed - receiver.arrived) else "")
    return tips


def find_missing_learners(node: Node) -> str:
    """The read replica must have a learner of every partition, and no vote."""
    status = json.loads(output_of(node.command("cluster", "status", "--json")))
    replicas = {one["id"] for one in status["nodes"] if one["read_replica"]}
    for partition in status["partitions"]:
        need(not replicas & {partition["leader"], *partition["voters"]}, f"the read replica votes or leads: {partition}")
    missing = [partition["id"] for partition in status["partitions"] if not replicas & set(partition["learners"])]
    return f"the read replica lacks the partitions {missing}" if missing else ""


def find_lag(node: Node) -> str:
    archive = json.loads(node.command("cluster", "status", "--json").stdout or "{}").get("archive")
    is_whole = archive and archive["behind_seconds"] == 0 and not archive["failing"] and not archive["unknown"]
    return "" if is_whole else f"the archive is behind: {archive}"


def check_end(node: Node, model: Model, tips: Tips, unruly: Writer, folder: pathlib.Path) -> None:
    for repository in model.existing(time.time()):
        restored = read_whole(node, repository, model.tokens["ann"], folder)
        need(restored == tips[repository.name], f"{repository.name} had {tips[repository.name]}, and is restored with {restored}")
        repository.path_lock.check(node, repository.names[-1], model.tokens["ann"])
        pushed = unruly.send(node, repository.names[-1], "main", restored.get("main"), unruly.make_commit(None))
        need("protected" in pushed.stderr, f"{repository.name} is restored without its rule: {pushed.stderr}")
    name = model.existing(time.time())[0].name
    for token, is_valid in {**model.spare_tokens, "": False}.items():
        need((node.read(name, token) is not None) == is_valid, f"after the restore, a token is {'refused' if is_valid else 'accepted'}")


def check_moment(node: Node, model: Model, moment: int, folder: pathlib.Path) -> None:
    """The moment is a whole second."""
    for repository in model.existing(moment, moment + 1):
        restored = read_whole(node, repository, model.tokens["ann"], folder)
        for name, branch in repository.branches.items():
            branch.check(restored.get(name), moment, moment + 1)


def check_deleted(node: Node, model: Model, spoiled: set[str]) -> None:
    for name in set(model.free_names()) - spoiled:
        need(node.command("repo", "info", name).returncode, f"{name} was deleted, and is restored")
