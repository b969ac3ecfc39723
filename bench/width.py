"""Processor time of each feature through each interface, against the stock command that gives the same answer.

Each step of a row asks about another commit, so no cache of answers helps unless the row says "again".
"""

import collections
import dataclasses
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator, Sequence

from grpc_client import message
from lfs import file_url, make_file
from measure import Bench
from monorepo import make_monorepo
from queries import Storage, children_seconds
from servers import Quorate, Server, git

type Step = Callable[[str], object]  # It gets the id of a commit.

WIDE_COMMITS = 500  # The length of the history that a wide diff spans, if there are so many.
WORD = "input"
PATTERN = r"\binput(, [0-9]+7)?\)"
RARE_AUTHOR = "nobody@example.org"  # Both sides read every commit.


@dataclasses.dataclass(frozen=True)
class Work:
    name: str
    ours: Step
    stock: Step
    target: float | None = 0.5
    prepare: Step = lambda _: None  # Its time does not count.


def run(*words: object, given: bytes = b"", variables: dict[str, str] | None = None) -> None:
    done = subprocess.run(
        list(map(str, words)), input=given, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, env=os.environ | (variables or {}), check=False
    )
    if done.returncode:
        sys.exit(f"{' '.join(map(str, words))}: {done.stderr.decode()}")


def packets(*lines: str) -> bytes:
    """A request of protocol version 2. The first line is the command."""
    command, *arguments = (f"{len(line) + 5:04x}{line}\n" for line in lines)
    return f"{command}0001{''.join(arguments)}0000".encode()


class Subject:
    """One history, in a packed Git repository and on the server."""

    def __init__(self, name: str, source: pathlib.Path, revision: str, folder: pathlib.Path, storage: Storage, steps: int) -> None:
        self.name, self.folder, self.storage, self.server = name, folder, storage, storage.server
        self.peer = folder / "peer.git"
        git("init", "--quiet", "--bare", "--initial-branch=main", str(self.peer))
        git("push", "--quiet", str(self.peer), f"{revision}^{{commit}}:refs/heads/main", folder=source)
        git("gc", "--quiet", folder=self.peer)
        git("push", "--quiet", f"{self.server.url}/{name}.git", "main", folder=self.peer)
        self.gitaly = storage.load(name, self.peer)
        for stored in (name, f"gitlab/default/{name}"):
            self.command("repo", "gc", stored)
        self.line = git("rev-list", "--first-parent", "main", folder=self.peer).split()
        self.commits = self.line[:steps]
        present = set(git("ls-tree", "-r", "--name-only", "-z", self.commits[-1], folder=self.peer).split("\0"))
        present &= set(git("ls-tree", "-r", "--name-only", "-z", "main", folder=self.peer).split("\0"))
        changes = git("log", "-2000", "--no-renames", "--format=", "--name-only", "-z", "main", folder=self.peer).split("\0")
        self.file = collections.Counter(path for path in changes if path and path in present).most_common(1)[0][0]

    def earlier(self, commit: str) -> str:
        return self.line[min(self.line.index(commit) + WIDE_COMMITS, len(self.line) - 1)]

    def stock(self, arguments: Callable[[str], Sequence[str]]) -> Step:
        return lambda commit: run("git", "-C", self.peer, *arguments(commit))

    def command(self, *arguments: object) -> None:
        run(self.server.binary, *arguments, "--server", f"unix:{self.server.folder}/data/admin.sock")

    def get(self, route: str, **parameters: object) -> bytes:
        with urllib.request.urlopen(f"{self.server.url}/api/v1/repositories/{self.name}.git/{route}?{urllib.parse.urlencode(parameters)}") as answer:
            return bytes(answer.read())

    def get_all(self, route: str, **parameters: object) -> None:
        while cursor := json.loads(self.get(route, **parameters))["next"]:
            parameters["cursor"] = cursor

    def post(self, route: str, **members: object) -> None:
        url = f"{self.server.url}/api/v1/repositories/{self.name}.git/{route}"
        urllib.request.urlopen(urllib.request.Request(url, json.dumps(members).encode(), {"Content-Type": "application/json"})).read()

    def call(self, method: str, fields: dict[int, int | str | bytes]) -> None:
        self.storage.client.call(method, [message({1: self.gitaly, **fields})])


def api_works(it: Subject) -> Iterator[Work]:
    yield Work("folder", lambda c: it.get("tree", rev=c), it.stock(lambda c: ["ls-tree", "--long", c]))
    yield Work("file", lambda c: it.get("file", rev=c, path=it.file), it.stock(lambda c: ["cat-file", "blob", f"{c}:{it.file}"]))
    yield Work("history", lambda c: it.get("commits", rev=c), it.stock(lambda c: ["log", "-50", c]))
    yield Work("history of a file", lambda c: it.get_all("commits", rev=c, path=it.file, limit=500), it.stock(lambda c: ["log", c, "--", it.file]))
    yield Work(
        "history across renames",
        lambda c: it.get_all("commits", rev=c, path=it.file, limit=500, follow="true"),
        it.stock(lambda c: ["log", "--follow", c, "--", it.file]),
    )
    yield Work("diff of a commit", lambda c: it.get_all("diff", rev=c, limit=1000), it.stock(lambda c: ["diff", f"{c}^", c]))
    yield Work(
        f"diff of {WIDE_COMMITS} commits",
        lambda c: it.get_all("diff", rev=c, base=it.earlier(c), limit=1000),
        it.stock(lambda c: ["diff", it.earlier(c), c]),
    )
    yield Work("blame", lambda c: it.get_all("blame", rev=c, path=it.file, limit=10_000), it.stock(lambda c: ["blame", "-p", c, "--", it.file]))
    yield Work("search", lambda c: it.get_all("search", rev=c, q=WORD, limit=1000), it.stock(lambda c: ["grep", "-inIF", WORD, c]))
    yield Work(
        "search by pattern",
        lambda c: it.get_all("search", rev=c, q=PATTERN, regex="true", limit=1000),
        it.stock(lambda c: ["grep", "-inIP", PATTERN, c]),
    )
    yield Work(
        "recursive tree",
        lambda c: it.get_all("tree", rev=c, recursive="true", limit=10_000),
        it.stock(lambda c: ["ls-tree", "-r", "-t", "--long", c]),
    )
    yield Work(
        "history of an author",
        lambda c: it.get_all("commits", rev=c, author=RARE_AUTHOR),
        it.stock(lambda c: ["log", "-i", "-F", f"--author={RARE_AUTHOR}", c]),
    )
    until = int(git("log", "-1", "--format=%ct", it.line[len(it.line) // 2], folder=it.peer))
    yield Work(
        "history until a date", lambda c: it.get("commits", rev=c, until_unix=until), it.stock(lambda c: ["log", "-50", f"--min-age={until}", c])
    )
    for kind in ("tar.gz", "zip"):
        yield from archive_works(it, kind)


def archive_works(it: Subject, kind: str) -> Iterator[Work]:
    """A new archive has no target, because Git must write it to keep the checksums."""

    def download(commit: str) -> None:
        it.get("archive", rev=commit, format=kind)

    stock = it.stock(lambda c: ["archive", f"--format={kind}", c])
    yield Work(kind, download, stock, target=None)
    yield Work(f"{kind} again", download, stock, target=0.1, prepare=download)


class Operations:
    """For each commit, both sides get the branches `ours` and `theirs`, which have each written one file since then.

    Stock Git works without a checkout wherever it can, as a server would. Neither side runs hooks.
    """

    def __init__(self, it: Subject) -> None:
        self.it = it
        self.variables = {"GIT_INDEX_FILE": str(it.folder / "index")}
        self.variables |= {
            f"GIT_{role}_{key}": value for role in ("AUTHOR", "COMMITTER") for key, value in (("NAME", "B"), ("EMAIL", "b@example.org"))
        }
        self.count = 0
        self.ours = self.theirs = self.diff = self.mail = ""
        self.checkout = it.folder / "checkout"

    def git(self, *words: str, given: str = "", status: int = 0) -> str:
        command = ["git", "-C", str(self.it.peer), *words]
        done = subprocess.run(command, input=given, capture_output=True, text=True, env=os.environ | self.variables, check=False)
        if done.returncode != status:
            sys.exit(f"{' '.join(command)}: {done.stderr}")
        return done.stdout

    def line(self, *words: str, given: str = "", status: int = 0) -> str:
        return self.git(*words, given=given, status=status).partition("\n")[0]

    def commit(self, tree: str, *parents: str) -> str:
        return self.line("commit-tree", "-m", "Work", *(f"-p{parent}" for parent in parents), tree)

    def with_file(self, base: str, path: str, content: str, mode: str = "100644") -> str:
        """Returns a tree."""
        self.git("read-tree", base)
        self.git("update-index", "--add", "--cacheinfo", mode, self.line("hash-object", "-w", "--stdin", given=content), path)
        return self.line("write-tree")

    def prepare(self, commit: str, conflicts: bool = False) -> None:
        self.count += 1
        self.ours = self.commit(self.with_file(commit, "bench/ours", f"ours {self.count}\n"), commit)
        self.theirs = self.commit(self.with_file(commit, "bench/ours" if conflicts else "bench/theirs", f"theirs {self.count}\n"), commit)
        self.diff = self.git("diff", commit, self.theirs)
        self.mail = self.git("format-patch", "--stdout", "-1", self.theirs)
        self.git("push", "--quiet", f"{self.it.server.url}/{self.it.name}.git", f"+{self.ours}:refs/heads/ours", f"+{self.theirs}:refs/heads/theirs")

    def prepare_conflict(self, commit: str) -> None:
        self.prepare(commit, conflicts=True)

    def land(self, tree: str, *parents: str) -> None:
        self.git("update-ref", "refs/heads/ours", self.commit(tree, self.ours, *parents))

    def merge(self, status: int = 0) -> str:
        return self.line("merge-tree", "--write-tree", self.ours, self.theirs, status=status)

    def replay(self, before: str, after: str) -> None:
        self.git("read-tree", "-i", "-m", "--aggressive", before, self.ours, after)
        self.land(self.line("write-tree"))

    def apply(self) -> None:
        self.git("read-tree", self.ours)
        self.git("apply", "--cached", given=self.diff)
        self.land(self.line("write-tree"))

    def prepare_index(self, commit: str) -> None:
        self.prepare(commit)
        self.git("read-tree", self.ours)

    def prepare_checkout(self, commit: str) -> None:
        self.prepare(commit)
        if not self.checkout.exists():
            run("git", "clone", "--quiet", "--shared", self.it.peer, self.checkout)
        run("git", "-C", self.checkout, "checkout", "--quiet", "--detach", self.ours)

    def am(self) -> None:
        people = {key: value for key, value in self.variables.items() if key != "GIT_INDEX_FILE"}
        run("git", "-C", self.checkout, "am", "--quiet", given=self.mail.encode(), variables=people)


def operation_works(it: Subject) -> Iterator[Work]:
    both = Operations(it)

    def write(name: str, route: str, members: Callable[[], dict[str, object]], stock: Step, prepare: Step = both.prepare) -> Work:
        return Work(name, lambda _: it.post(route, branch="ours", **members()), stock, prepare=prepare)

    def preview(_: str) -> None:
        it.get("merge-preview", base="ours", rev="theirs")

    yield Work("preview of a merge", preview, lambda _: both.merge(), prepare=both.prepare)
    yield Work("preview of a conflict", preview, lambda _: both.git("show", f"{both.merge(status=1)}:bench/ours"), prepare=both.prepare_conflict)
    yield write("squash", "merges", lambda: {"source": "theirs", "squash": True}, lambda _: both.land(both.merge()))
    yield write(
        "merge with a resolution",
        "merges",
        lambda: {"old": both.ours, "source": both.theirs, "resolutions": [{"path": "bench/ours", "content": "both\n"}]},
        lambda _: both.land(both.with_file(both.merge(status=1), "bench/ours", "both\n"), both.theirs),
        both.prepare_conflict,
    )
    yield write("cherry-pick", "cherry-picks", lambda: {"commit": "theirs"}, lambda c: both.replay(c, both.theirs), both.prepare_index)
    yield write("revert", "reverts", lambda: {"commit": "ours"}, lambda c: both.replay(both.ours, c), both.prepare_index)
    yield write("patch", "patches", lambda: {"patch": both.diff, "message": "Work"}, lambda _: both.apply())
    yield write("mailed patch", "patches", lambda: {"patch": both.mail}, lambda _: both.am(), both.prepare_checkout)
    yield write(
        "symbolic link",
        "commits",
        lambda: {"message": "Work", "files": [{"path": "bench/link", "content": "ours", "link": True}]},
        lambda _: both.land(both.with_file(both.ours, "bench/link", "ours", "120000")),
    )
    yield Work(
        "annotated tag", lambda c: it.post("tags", tag=f"v-{c}", target=c, message="Work"), lambda c: both.git("tag", "-m", "Work", f"v-{c}", c)
    )


def fork_works(it: Subject) -> Iterator[Work]:
    """Both sides end with a repository that serves nothing but the commit, with or without its history."""

    def fork(commit: str, history: bool) -> None:
        name = f"started/{history}-{commit}"
        it.post("fork", name=name, rev=commit, history=history)
        # The refusal of an unknown id waits until the fork has dropped the origin's other objects.
        headers = {"Content-Type": "application/x-git-upload-pack-request", "Git-Protocol": "version=2"}
        request = packets("command=fetch", f"want {'f' * len(commit)}", "done")
        urllib.request.urlopen(urllib.request.Request(f"{it.server.url}/{name}.git/git-upload-pack", request, headers)).read()

    def fetch(commit: str, *options: str) -> None:
        folder = it.folder / f"started-{len(options)}-{commit}"
        run("git", "init", "--bare", folder)
        run("git", "-C", folder, "fetch", *options, it.peer, f"{commit}:refs/heads/main")

    yield Work("fork at a commit", lambda c: fork(c, history=True), fetch)
    yield Work("fork without history", lambda c: fork(c, history=False), lambda c: fetch(c, "--depth=1"))


def gitaly_works(it: Subject) -> Iterator[Work]:
    """The part `queries` has the small calls."""
    yield Work(
        "history across renames",
        lambda c: it.call("CommitService/FindCommits", {2: c, 3: 100_000, 5: it.file, 6: True}),
        it.stock(lambda c: ["log", "--follow", c, "--", it.file]),
    )
    yield Work(
        f"diff of {WIDE_COMMITS} commits",
        lambda c: it.call("DiffService/CommitDiff", {2: it.earlier(c), 3: c}),
        it.stock(lambda c: ["diff", "--patch", "--raw", "--find-renames=30%", it.earlier(c), c]),
    )
    yield Work("blame", lambda c: it.call("CommitService/RawBlame", {2: c, 3: it.file}), it.stock(lambda c: ["blame", "-p", c, "--", it.file]))
    yield Work(
        "search",
        lambda c: it.call("RepositoryService/SearchFilesByContent", {2: WORD, 3: c}),
        it.stock(lambda c: ["grep", "-inIP", "--context=2", WORD, c]),
    )
    yield Work("tar.gz", lambda c: it.call("RepositoryService/GetArchive", {2: c, 4: 2}), it.stock(lambda c: ["archive", "--format=tar.gz", c]), None)


def fetch_works(it: Subject, send: Callable[[bytes], object]) -> Iterator[Work]:
    """Both sides get the same request, so no client's work counts."""

    def work(name: str, request: Callable[[str], bytes]) -> Work:
        stock = ["git", "-c", "uploadpack.allowAnySHA1InWant=true", "upload-pack", "--stateless-rpc", it.peer]
        return Work(name, lambda c: send(request(c)), lambda c: run(*stock, given=request(c), variables={"GIT_PROTOCOL": "version=2"}))

    yield work("references", lambda _: packets("command=ls-refs"))
    yield work("shallow clone", lambda c: packets("command=fetch", "ofs-delta", f"want {c}", "deepen 1", "done"))
    yield work("clone", lambda c: packets("command=fetch", "ofs-delta", f"want {c}", "done"))


def http_works(it: Subject) -> Iterator[Work]:
    headers = {"Content-Type": "application/x-git-upload-pack-request", "Git-Protocol": "version=2"}
    url = f"{it.server.url}/{it.name}.git/git-upload-pack"
    yield from fetch_works(it, lambda request: urllib.request.urlopen(urllib.request.Request(url, request, headers)).read())


def lfs_works(it: Subject, megabytes: int) -> Iterator[Work]:
    path = it.folder / "lfs-file"
    digests: list[str] = []

    def upload(_: str) -> None:
        with path.open("rb") as file:
            headers = {"Content-Length": str(path.stat().st_size), "Content-Type": "application/octet-stream"}
            urllib.request.urlopen(urllib.request.Request(file_url(it.server, it.name, digests[-1]), file, headers, method="PUT")).read()

    def hash_and_copy(_: str) -> None:
        run("openssl", "sha256", path)
        run("dd", f"if={path}", f"of={path}.copy", "bs=1M", "conv=fsync")

    yield Work(f"LFS upload of {megabytes} MB", upload, hash_and_copy, None, prepare=lambda _: digests.append(make_file(path, megabytes)))
    yield Work(
        f"LFS download of {megabytes} MB",
        lambda _: urllib.request.urlopen(file_url(it.server, it.name, digests[-1])).read(),
        lambda _: run("openssl", "sha256", path),
        None,
    )


def command_works(it: Subject) -> Iterator[Work]:
    yield Work(
        "repo fork",
        lambda c: it.command("repo", "fork", it.name, f"forks/{c}"),
        lambda c: run("git", "clone", "--bare", it.peer, it.folder / f"fork-{c}"),
        None,
    )
    yield Work("repo fsck", lambda _: it.command("repo", "fsck", it.name), it.stock(lambda _: ["fsck", "--full"]))
    yield Work("repo gc of a packed repository", lambda _: it.command("repo", "gc", it.name), it.stock(lambda _: ["gc"]))


def ssh_works(it: Subject, key: str) -> Iterator[Work]:
    """Runs the programs that sshd would start, without sshd, which costs both sides the same."""

    def session(command: str, request: bytes) -> None:
        run(
            it.server.binary.parents[1] / "ssh/quorate-ssh",
            "session",
            key,
            given=request,
            variables={"QUORATE_SSH_SOCKET": str(it.server.folder / "ssh.sock"), "SSH_ORIGINAL_COMMAND": command, "GIT_PROTOCOL": "version=2"},
        )

    def push(commit: str) -> bytes:
        line = f"{'0' * len(commit)} {commit} refs/heads/main\0 report-status"
        return f"{len(line) + 4:04x}{line}0000".encode() + next(it.peer.glob("objects/pack/*.pack")).read_bytes()

    yield from fetch_works(it, lambda request: session(f"git-upload-pack '{it.name}.git'", request))
    yield Work(
        "first push",
        lambda c: session(f"git-receive-pack 'pushed/{c}.git'", push(c)),
        lambda c: run(
            "git",
            "-c",
            "receive.fsckObjects=true",
            "-c",
            "receive.fsck.zeroPaddedFilemode=ignore",
            "-c",
            "receive.autogc=false",
            "receive-pack",
            it.folder / f"pushed-{c}",
            given=push(c),
        ),
        prepare=lambda c: git("init", "--quiet", "--bare", str(it.folder / f"pushed-{c}")),
    )


def add_key(it: Subject) -> str:
    """Returns the id of the key. The server refuses anonymous requests from now on."""
    key = it.folder / "key"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    it.command("user", "create", "bench", "--admin")
    it.command("key", "add", "bench", f"{key}.pub", "--user", "bench")
    return hashlib.sha256(key.with_suffix(".pub").read_text().split()[1].encode()).hexdigest()


def measure(bench: Bench, it: Subject, interface: str, works: Iterator[Work], seconds: float) -> None:
    """The sides alternate for each commit, until the stock command has used `seconds`."""

    def cost(server: Quorate, step: Step, commit: str) -> float:
        before = server.cpu_seconds() + children_seconds()
        step(commit)
        return server.cpu_seconds() + children_seconds() - before

    for work in works:
        ours, stock, steps = 0.0, 0.0, 0
        for commit in it.commits:
            work.prepare(commit)
            ours += cost(it.server, work.ours, commit)
            before = children_seconds()
            work.stock(commit)
            stock += children_seconds() - before
            steps += 1
            if stock > seconds:
                break
        if interface == "gRPC":
            it.storage.check()
        bench.row(
            f"{it.name}, {interface}: {work.name}",
            f"{ours / stock:.2f}x",
            f"<= {work.target}x" if work.target else "",
            f"{ours / steps * 1000:.1f} ms / {stock / steps * 1000:.1f} ms",
            ours / stock <= work.target if work.target else None,
        )


def width_rows(
    bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], source: pathlib.Path, revision: str, steps: int
) -> None:
    storage = Storage(binary, folder / "server", config=f'[ssh]\nsocket = "{folder}/server/ssh.sock"\n')
    servers.append(storage.server)
    make_monorepo(folder / "generated", files=200, commits=300)
    subjects = {
        Subject("small", folder / "generated", "main", folder / "small", storage, steps): 1,
        Subject("large", source, revision, folder / "large", storage, steps): 100,
    }
    for it, megabytes in subjects.items():
        for interface, works in (
            ("API", api_works(it)),
            ("gRPC", gitaly_works(it)),
            ("HTTP", http_works(it)),
            ("HTTP", lfs_works(it, megabytes)),
            ("command", command_works(it)),
        ):
            measure(bench, it, interface, works, bench.seconds / 2)
    for it in subjects:
        measure(bench, it, "API", operation_works(it), bench.seconds / 2)
        measure(bench, it, "API", fork_works(it), bench.seconds / 2)
    key = add_key(next(iter(subjects)))
    for it in subjects:
        measure(bench, it, "SSH", ssh_works(it, key), bench.seconds / 2)
    servers.pop().stop()
