"""Processor time of Gitaly's calls on a real repository, against the `git` command that gives the same answer."""

import concurrent.futures
import dataclasses
import itertools
import os
import pathlib
import resource
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable

from grpc_client import GrpcClient, message
from launcher import Port
from measure import Bench
from rails_stub import start_rails
from raw_client import RawClient
from servers import Quorate, Server, git

TOKEN = "the token of the benchmark"
COMMITS = 40  # The calls take turns among the newest ones.


@dataclasses.dataclass
class Query:
    method: str
    target: float
    fields: Callable[[str], dict[int, int | str | bytes]]  # For a commit, without the repository.
    command: Callable[[str], list[str]]


class Storage:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, config: str = "") -> None:
        folder.mkdir(parents=True)
        (folder / "token").touch(mode=0o600)
        (folder / "token").write_text(TOKEN)
        self.port = Port()
        config += f'[gitlab]\nlisten = "{self.port.address}"\ntoken_file = "{folder / "token"}"\n'
        self.server = Quorate(binary, folder, config=config + f'url = "{start_rails()}"\nsecret_file = "{folder / "token"}"\n')
        self.client = GrpcClient(self.port.number, TOKEN)

    def load(self, name: str, source: pathlib.Path) -> bytes:
        """Returns the message that names the repository."""
        repository = message({2: "default", 3: f"{name}.git", 6: "project-1"})
        self.client.call("RepositoryService/CreateRepository", [message({1: repository})])
        bundle = self.server.folder / "bundle"
        git("bundle", "create", "--quiet", str(bundle), "HEAD", "--branches", "--tags", folder=source)
        with bundle.open("rb") as file:
            pieces = (message({2: piece}) for piece in iter(lambda: file.read(1 << 17), b""))
            self.client.call("RepositoryService/FetchBundle", itertools.chain([message({1: repository, 3: True})], pieces))
        bundle.unlink()
        self.check()
        return repository

    def check(self) -> None:
        for line in urllib.request.urlopen(self.server.url + "/metrics").read().decode().splitlines():
            if line.startswith("quorate_gitlab_calls_total{") and 'code="OK"' not in line:
                sys.exit(f"a call has failed: {line}")


def cost(seconds: float, clock: Callable[[], float], step: Callable[[int], object]) -> float:
    """Seconds of `clock` for each step, over whole turns."""
    before, end, count = clock(), time.monotonic() + seconds, 0
    while count % COMMITS or time.monotonic() < end:
        step(count % COMMITS)
        count += 1
    return (clock() - before) / count


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def ratio_row(
    bench: Bench, storage: Storage, work: str, target: float, call: Callable[[int], None], other: tuple[Callable[[], float], Callable[[int], None]]
) -> None:
    """`other` is a clock, and the step that it measures."""
    ours, theirs = [], []
    for _ in range(bench.rounds):
        ours.append(cost(bench.seconds, storage.server.cpu_seconds, call))
        theirs.append(cost(bench.seconds, *other))
    storage.check()
    a, b = statistics.median(ours), statistics.median(theirs)
    bench.row(work, f"{a / b:.3f}x", f"<= {target}x", f"{a * 1000:.3f} ms / {b * 1000:.2f} ms", a / b <= target)


def compare(bench: Bench, storage: Storage, repository: bytes, peer: pathlib.Path, commits: list[str], query: Query) -> None:
    requests = [message({1: repository, **query.fields(commit)}) for commit in commits]
    commands = [["git", "-C", str(peer), *query.command(commit)] for commit in commits]

    def call(i: int) -> None:
        if storage.client.call(query.method, [requests[i]]) <= 5:
            sys.exit(f"{query.method} has an empty answer for {commits[i]}")

    def run(i: int) -> None:
        subprocess.run(commands[i], stdout=subprocess.DEVNULL, check=True)

    ratio_row(bench, storage, f"{query.method.partition('/')[2]}: CPU against git", query.target, call, (children_seconds, run))


def compare_commits(bench: Bench, storage: Storage, repository: bytes, peer: pathlib.Path, start: str) -> None:
    """Each commit changes one file in the top folder."""
    numbers = itertools.count()
    user = message({1: "user-1", 2: "W", 3: "w@example.org"})

    def call(_: int, action: int = 2, parent: str = "") -> None:
        header = message({1: repository, 2: user, 3: "bench", 4: "work", 10: parent})
        parts = [message({1: message({1: action, 2: "bench.txt"})}), message({2: f"{next(numbers)}\n" * 100})]
        storage.client.call("OperationService/UserCommitFiles", [message({1: header}), *(message({2: part}) for part in parts)])

    def ask(*arguments: str, given: str = "") -> str:
        command = ["git", "-C", str(peer), "-c", "user.name=W", "-c", "user.email=w@example.org", *arguments]
        return subprocess.run(command, input=given, text=True, stdout=subprocess.PIPE, check=True).stdout.strip()

    def run(_: int) -> None:
        blob = ask("hash-object", "-w", "--stdin", given=f"{next(numbers)}\n" * 100)
        others = [line + "\n" for line in ask("ls-tree", "bench").splitlines() if not line.endswith("\tbench.txt")]
        tree = ask("mktree", given="".join(others) + f"100644 blob {blob}\tbench.txt\n")
        ask("update-ref", "refs/heads/bench", ask("commit-tree", "-p", "bench", "-m", "work", tree))

    call(0, action=0, parent=start)
    ask("branch", "bench", start)
    ratio_row(bench, storage, "UserCommitFiles: CPU against git", 0.2, call, (children_seconds, run))


def compare_pushes(bench: Bench, storage: Storage) -> None:
    """Both ways send one commit to the same node, without asking for the references first."""
    repository = message({2: "default", 3: "pushes.git", 6: "project-1"})
    storage.client.call("RepositoryService/CreateRepository", [message({1: repository})])
    storage.server.create("pushes")
    client = RawClient(f"{storage.server.url}/pushes.git")
    numbers = itertools.count()
    tips: dict[str, str] = {}

    def body(branch: str) -> bytes:
        old, number = tips.get(branch), next(numbers)
        tips[branch] = client.commit({"file": client.add("blob", f"{number}\n".encode() * 100)}, old, number)
        return client.push_body([(old, tips[branch], f"refs/heads/{branch}")])

    def call(_: int) -> None:
        storage.client.call("SmartHTTPService/PostReceivePack", [message({1: repository, 3: "user-1"}), message({2: body("grpc")})])

    def post(_: int) -> None:
        if b"ok refs/" not in client.ask("git-receive-pack", body("http")):
            sys.exit("a push over HTTP was refused")

    ratio_row(bench, storage, "PostReceivePack: CPU against a push over HTTP", 3, call, (storage.server.cpu_seconds, post))
    if storage.client.call("CommitService/FindCommit", [message({1: repository, 2: tips["grpc"]})]) <= 5:
        sys.exit("a push over gRPC was refused")


def last_commits_command(peer: pathlib.Path, commit: str, names: list[str]) -> list[str]:
    if "last-modified" in git("--list-cmds=builtins").split():
        return ["last-modified", commit]
    # An older Git has no such command. This one walks as far back, but does more on its way.
    last = [git("rev-list", "-1", commit, "--", name, folder=peer).strip() for name in names]
    oldest = git("rev-list", "--no-walk", *last, folder=peer).split()[-1]
    return ["log", "--format=%H", "--raw", "--no-renames", commit, "--not", f"{oldest}^@"]


def queries_for(peer: pathlib.Path, commit: str) -> list[Query]:
    names = git("ls-tree", "--name-only", commit, folder=peer).splitlines()
    file = next(name for name in names if name.upper().startswith("README"))
    branch = "--format=%(refname) %(objectname) %(tree) %(parent) %(author) %(committer) %(contents)"
    last = last_commits_command(peer, commit, names)
    return [
        Query("CommitService/FindCommit", 0.04, lambda c: {2: c}, lambda c: ["log", "-1", "--format=raw", c]),
        Query("CommitService/TreeEntry", 0.2, lambda c: {2: c, 3: file}, lambda c: ["cat-file", "blob", f"{c}:{file}"]),
        Query("CommitService/GetTreeEntries", 0.2, lambda c: {2: c, 3: "."}, lambda c: ["ls-tree", c]),
        Query("CommitService/FindCommits", 0.2, lambda c: {2: c, 3: 20}, lambda c: ["log", "-20", "--format=raw", c]),
        Query("RefService/FindLocalBranches", 0.2, lambda _: {}, lambda _: ["for-each-ref", branch, "refs/heads/"]),
        Query("DiffService/CommitDiff", 0.2, lambda c: {2: f"{c}^", 3: c}, lambda c: ["diff", "--patch", "--raw", "--find-renames=30%", f"{c}^", c]),
        Query("CommitService/ListLastCommitsForTree", 0.5, lambda _: {2: commit, 3: "/", 4: len(names)}, lambda _: last),
    ]


def with_children_bytes(server: Server) -> int:
    """The memory that is not the kernel's cache of files."""
    pids = [str(server.process.pid)]
    total = 0
    for pid in pids:
        try:
            pids += [child for task in pathlib.Path(f"/proc/{pid}/task").iterdir() for child in (task / "children").read_text().split()]
            if pid != pids[0] and os.readlink(f"/proc/{pid}/exe") == os.readlink(f"/proc/{pids[0]}/exe"):
                continue  # It is starting, and still shares the server's memory.
            lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
        except OSError:  # It has ended.
            continue
        total += sum(int(line.split()[1]) * 1024 for line in lines if line.startswith("RssAnon:"))
    return total


def stream_blob(bench: Bench, storage: Storage, folder: pathlib.Path, megabytes: int) -> None:
    git("init", "--quiet", str(folder))
    with (folder / "large").open("wb") as file:
        for _ in range(megabytes):
            file.write(os.urandom(10_000) * 100)
    git("add", "large", folder=folder)
    git("commit", "--quiet", "--message", "large", folder=folder)
    request = message({1: storage.load("large", folder), 2: git("rev-parse", "HEAD:large", folder=folder).strip(), 3: -1})
    peak = idle = with_children_bytes(storage.server)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        received = pool.submit(storage.client.call, "BlobService/GetBlob", [request])
        while not received.done():
            peak = max(peak, with_children_bytes(storage.server))
            time.sleep(0.02)
    if received.result() < megabytes * 1_000_000:
        sys.exit("the large blob is incomplete")
    bench.row(
        f"growth of memory while a blob of {megabytes} MB is read", f"{(peak - idle) / 1e6:.0f} MB", "< 64 MB", "with children", peak - idle < 64e6
    )


def query_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], source: pathlib.Path, megabytes: int) -> None:
    storage = Storage(binary, folder / "server")
    servers.append(storage.server)
    peer = folder / "peer.git"
    git("clone", "--quiet", "--bare", "--no-local", str(source), str(peer))
    git("gc", "--quiet", folder=peer)
    repository = storage.load("real", peer)
    admin = f"unix:{storage.server.folder}/data/admin.sock"  # The storage is closed to HTTP.
    subprocess.run([binary, "repo", "gc", "gitlab/default/real", "--server", admin], check=True, capture_output=True)
    commits = git("rev-list", "--first-parent", f"--max-count={COMMITS}", "HEAD", folder=peer).split()
    if len(commits) < COMMITS:
        sys.exit(f"the repository needs more than {COMMITS} commits")
    for query in queries_for(peer, commits[0]):
        compare(bench, storage, repository, peer, commits, query)
    compare_commits(bench, storage, repository, peer, commits[0])
    compare_pushes(bench, storage)
    stream_blob(bench, storage, folder / "large", megabytes)
