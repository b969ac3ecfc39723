"""What `quorate repo import` saves, compared with a loop of `git push --mirror`."""

import pathlib
import shutil
import subprocess
import time

from measure import Bench
from servers import Quorate, Server, git

COMMITS = 10


def make_sources(folder: pathlib.Path, count: int) -> list[pathlib.Path]:
    """Small packed repositories, each with two branches and a tag."""
    work, first = folder.with_name("work"), folder / "r0.git"
    git("init", "--quiet", "--initial-branch=main", str(work))
    for i in range(COMMITS):
        (work / f"file{i % 4}").write_text(f"line {i}\n" * 200)
        git("add", "--all", folder=work)
        git("commit", "--quiet", "--message", f"change {i}", folder=work)
    git("branch", "old", "main~3", folder=work)
    git("tag", "--annotate", "--message", "first", "v1", "main~5", folder=work)
    git("clone", "--quiet", "--bare", "--no-local", "--template=", str(work), str(first))
    return [first, *(shutil.copytree(first, folder / f"r{i}.git") for i in range(1, count))]


def push_each(server: Quorate, sources: list[pathlib.Path]) -> None:
    for source in sources:
        git("push", "--quiet", "--mirror", f"{server.url}/team/{source.name}", folder=source)


def import_all(server: Quorate, sources: list[pathlib.Path]) -> None:
    subprocess.run([server.binary, "repo", "import", sources[0].parent, "--as", "team/", "--server", server.url], check=True, capture_output=True)


def import_row(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], count: int) -> None:
    """Each way fills a new server."""
    sources = make_sources(folder / "sources", count)
    seconds = []
    for work in (push_each, import_all):
        server = Quorate(binary, folder / work.__name__)
        servers.append(server)
        begin = time.monotonic()
        work(server, sources)
        seconds.append(time.monotonic() - begin)
        servers.pop().stop()
    loop, imported = seconds
    bench.row(
        f"import of {count} small repositories / loop of pushes",
        f"{imported / loop:.2f}x",
        "<= 0.7x",
        f"{imported:.1f} s, {loop:.1f} s",
        imported <= 0.7 * loop,
    )
