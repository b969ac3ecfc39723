"""Pushes of every size, and forks, on a real history.

Only the sum is reported, because the repack for one kind of push can fall among the next.
"""

import os
import pathlib
import subprocess
import sys

from measure import Bench
from servers import HttpBackend, Quorate, Server, git
from usage import QUIET_SECONDS, wait_idle
from write_costs import Meter, clone_bytes, disk_row, git_seconds, push, size_row

# Commits in a push, and the number of pushes.
HISTORY_PUSHES, QUICK_HISTORY_PUSHES = ((1, 40), (30, 20), (500, 2)), ((1, 2), (30, 1))
# The same for the kilobytes of one new file.
FILE_PUSHES, QUICK_FILE_PUSHES = ((300, 20), (30_000, 2)), ((300, 2),)
FORKS = 5
TARGET = 0.6


def command(quorate: Quorate, *arguments: str, token: str = "") -> str:
    """Runs `quorate` as the owner of the token, or as the administrator."""
    server = quorate.url if token else f"unix:{quorate.folder}/data/admin.sock"
    environment = os.environ | {"QUORATE_TOKEN": token} if token else None
    done = subprocess.run([quorate.binary, *arguments, "--server", server], capture_output=True, text=True, env=environment, check=False)
    if done.returncode:
        sys.exit(f"quorate {' '.join(arguments)}: {done.stderr}")
    return done.stdout


def add_member(quorate: Quorate) -> str:
    """Returns the token of a user with ordinary rights. Unlike an administrator's, such a user's push to a new fork waits until it is prepared."""
    command(quorate, "user", "create", "root", "--admin")
    token = next(word for word in command(quorate, "user", "create", "ann").split() if word.startswith("qrt_"))
    command(quorate, "grant", "set", "ann", "write", "writes")
    command(quorate, "grant", "set", "ann", "admin", "forks/")
    return token


def add_files(client: pathlib.Path, parent: str, kilobytes: int, count: int) -> list[str]:
    """Commits that each add a file of random bytes."""
    git("read-tree", parent, folder=client)
    commits = [parent]
    for number in range(count):
        name = f"noise-{kilobytes}-{number}"
        (client / name).write_bytes(os.urandom(kilobytes * 1000))
        git("add", "--force", name, folder=client)
        tree = git("write-tree", folder=client).strip()
        commits.append(git("commit-tree", "-p", commits[-1], "-m", name, tree, folder=client).strip())
    return commits[1:]


def plan_pushes(client: pathlib.Path, tip: str, quick: bool) -> list[tuple[str, list[str]]]:
    """Returns series of pushes, each as a branch and its commits. The first series is one push of the older history."""
    sizes = QUICK_HISTORY_PUSHES if quick else HISTORY_PUSHES
    needed = 1 + sum(size * count for size, count in sizes)
    first, *rest = git("rev-list", "--first-parent", "--reverse", f"--max-count={needed}", tip, folder=client).split()
    if 1 + len(rest) < needed:
        sys.exit(f"writes: the revision has {1 + len(rest)} first-parent commits, and needs {needed}")
    series = [("main", [first])]
    for size, count in sizes:
        series.append(("main", rest[size - 1 : size * count : size]))
        rest = rest[size * count :]
    return series + [(f"files-{size}", add_files(client, tip, size, count)) for size, count in (QUICK_FILE_PUSHES if quick else FILE_PUSHES)]


def write_rows(
    bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], source: pathlib.Path, revision: str, quick: bool
) -> None:
    client = folder / "client"
    git("clone", "--quiet", "--shared", "--no-checkout", str(source), str(client))
    tip = git("rev-parse", "--verify", f"{revision}^{{commit}}", folder=source).strip()
    (_, (first,)), *series = plan_pushes(client, tip, quick)
    (change,) = add_files(client, tip, 1, 1)

    quorate = Quorate(binary, folder / "node")
    servers.append(quorate)
    peer = HttpBackend(folder / "peer")
    servers.append(peer)
    quorate.create("writes")
    peer.create("writes")
    peer.configure("writes", "receive.fsckObjects", "true")
    for server in (quorate, peer):
        push(client, f"{server.url}/writes.git", first)
        server.repack("writes")
    token = add_member(quorate)
    urls = quorate.url.replace("://", f"://ann:{token}@"), peer.url

    meter = Meter([quorate], peer, quick)
    for branch, commits in series:
        for url in urls:
            for commit in commits:
                push(client, f"{url}/writes.git", commit, branch)
        wait_idle([quorate], 1 if quick else QUIET_SECONDS)
    forks, cloning = [f"forks/{number}" for number in range(FORKS)], 0.0
    for name in forks:
        command(quorate, "repo", "fork", "writes", name, token=token)
        cloning += git_seconds("clone", "--quiet", "--bare", "writes.git", f"{name}.git", folder=peer.repositories)  # The peer's fork.
        for url in urls:
            push(client, f"{url}/{name}.git", change)
    meter.settle()
    for name in forks:
        command(quorate, "repo", "delete", name, token=token)
    ours, idle, theirs = meter.end()
    theirs += cloning

    detail = f"{ours:.1f} s / {theirs:.1f} s; idling adds {idle:.1f} s"
    bench.row("writes: processor time of all pushes and forks", f"{ours / theirs:.2f}x", f"<= {TARGET}x", detail, ours / theirs <= TARGET)
    peer.repack("writes")
    disk_row(bench, "writes", [quorate], 1, peer.repositories / "writes.git")
    # The random files outweigh the history, and would hide deltas that are missing there.
    for work, options in (("a clone", ()), ("a clone of main", ("--single-branch", "--branch=main"))):
        sent, least = (clone_bytes(f"{url}/writes.git", folder / "clone", *options) for url in urls)
        size_row(bench, f"writes: bytes of {work}", sent, least)
    for started in (servers.pop(), servers.pop()):
        started.stop()
