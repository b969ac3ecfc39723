"""What the archive costs while pushes arrive, how large it is, and how long a restore and an export take."""
import pathlib
import re
import subprocess
import time
import urllib.request

from forks import bytes_on_disk
from history import make_noise
from measure import Bench
from servers import Quorate, Server, git

CONNECTIONS = 16
FORKS = 8
FORKED_MEGABYTES = 50


def size_of(folder: pathlib.Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def wait_archived(server: Quorate) -> None:
    """Until nothing has been waiting for a while."""
    quiet = 0
    while quiet < 10:
        text = urllib.request.urlopen(server.url + "/metrics").read().decode()
        behind = next(float(line.split()[-1]) for line in text.splitlines() if line.startswith("quorate_archive_behind_seconds"))
        quiet = quiet + 1 if behind == 0 else 0
        time.sleep(1)


def restore_seconds(binary: pathlib.Path, archive: pathlib.Path, data: pathlib.Path) -> float:
    begin = time.monotonic()
    subprocess.run([binary, "restore", archive, "--data", data], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return time.monotonic() - begin


def export_rows(bench: Bench, server: Quorate, archive: pathlib.Path, what: str, restore: float) -> None:
    """The server has stopped."""
    for kind, source in (("archive", archive), ("node", server.folder / "data")):
        begin = time.monotonic()
        subprocess.run([server.binary, "export", source, "--to", server.folder / f"from-{kind}"], check=True, stdout=subprocess.DEVNULL)
        took = time.monotonic() - begin
        bench.row(f"export of {what} from the {kind}, against restore", f"{took / restore:.2f}x", "<= 1.5x", f"{took:.1f} s / {restore:.1f} s",
                  took <= 1.5 * restore)


def restore_syncs(binary: pathlib.Path, archive: pathlib.Path, data: pathlib.Path) -> int:
    calls = data.with_suffix(".calls")
    trace: list[str | pathlib.Path] = ["strace", "--follow-forks", "--seccomp-bpf", "--trace=fsync,fdatasync,syncfs", "--output", calls]
    subprocess.run([*trace, binary, "restore", archive, "--data", data], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return len(re.findall(r" (?:fsync|fdatasync|syncfs)\(", calls.read_text()))


def fork_rows(bench: Bench, server: Quorate, archive: pathlib.Path, folder: pathlib.Path) -> None:
    """Each fork gets a commit of its own."""
    server.create("origin")
    make_noise(folder / "work", FORKED_MEGABYTES)
    git("push", "--quiet", f"{server.url}/origin.git", "main", folder=folder / "work")
    for i in range(FORKS):
        subprocess.run([server.binary, "repo", "fork", "origin", f"fork{i}", "--server", server.url], check=True, capture_output=True)
        commit = git("commit-tree", "main^{tree}", "-p", "main", "-m", f"fork {i}", folder=folder / "work").strip()
        git("push", "--quiet", f"{server.url}/fork{i}.git", f"{commit}:main", folder=folder / "work")
    wait_archived(server)
    server.stop()
    restore_seconds(server.binary, archive, folder / "back")
    live = bytes_on_disk(server.folder / "data")
    for what, size in (("archive", bytes_on_disk(archive)), ("restored size", bytes_on_disk(folder / "back"))):
        bench.row(f"{what} with {FORKS} forks, against the live size", f"{size / live:.2f}x", "<= 1.3x", f"{size / 1e6:.0f} MB / {live / 1e6:.0f} MB",
                  size / live <= 1.3)


def archive_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], pushes: int, repositories: int,
                 megabytes: int) -> None:
    def archived(name: str) -> Quorate:
        target = folder / f"{name}-archive"
        target.mkdir(parents=True)
        server = Quorate(binary, folder / name, config=f'[backup]\ntarget = "{target}"\n')
        servers.append(server)
        return server

    plain = Quorate(binary, folder / "plain")
    servers.append(plain)
    saved = archived("saved")
    for server in (plain, saved):
        server.create_all("push", CONNECTIONS)
    with_archive, without, _ = bench.compare(saved, plain, "push", "rate", prefix="push", connections=CONNECTIONS, repositories=CONNECTIONS,
                                             prebuilt=int(1500 * bench.seconds))
    bench.row("small pushes, 16 connections, archived against not", f"{with_archive / without:.2f}x", ">= 0.9x",
              f"{with_archive:.0f}/s / {without:.0f}/s", with_archive / without >= 0.9)
    servers.pop().stop()
    servers.pop().stop()

    small = archived("small")
    small.create("many0")
    each = pushes // CONNECTIONS
    bench.run(small, "push", prefix="many", connections=CONNECTIONS, repositories=1, operations=each, prebuilt=each, seconds=600, tag=bench.new_tag())
    wait_archived(small)
    git("clone", "--quiet", "--mirror", f"{small.url}/many0.git", str(folder / "packed"))
    git("-C", str(folder / "packed"), "gc", "--quiet")
    size, best = size_of(folder / "small-archive"), size_of(folder / "packed")
    bench.row(f"archive of {pushes} small pushes, against git gc", f"{size / best:.2f}x", "<= 3x", f"{size / 1e6:.1f} MB / {best / 1e6:.1f} MB",
              size / best <= 3)
    servers.pop().stop()
    syncs = restore_syncs(binary, folder / "small-archive", folder / "small-back")
    bench.row("syncs of its restore", str(syncs), "<= 200", "", syncs <= 200)

    fork_rows(bench, archived("forked"), folder / "forked-archive", folder / "forks")

    several = archived("several")
    several.create_all("one", repositories)
    bench.run(several, "push", prefix="one", connections=1, repositories=repositories, operations=repositories, prebuilt=repositories, seconds=600,
              tag=bench.new_tag())
    wait_archived(several)
    servers.pop().stop()
    took = restore_seconds(binary, folder / "several-archive", folder / "several-back")
    bench.row(f"restore of {repositories} small repositories", f"{took:.1f} s", "<= 60 s", "", took <= 60)
    export_rows(bench, several, folder / "several-archive", "these", took)

    large = archived("large")
    large.create("large0")
    make_noise(folder / "noise", megabytes)
    git("-C", str(folder / "noise"), "push", "--quiet", f"{large.url}/large0.git", "main")
    wait_archived(large)
    begin = time.monotonic()
    git("clone", "--quiet", "--mirror", f"{large.url}/large0.git", str(folder / "mirror"))
    pack = next((folder / "mirror/objects/pack").glob("*.pack"))
    git("index-pack", "-o", str(folder / "index"), str(pack))
    by_git = time.monotonic() - begin
    servers.pop().stop()
    took = restore_seconds(binary, folder / "large-archive", folder / "large-back")
    bench.row(f"restore of {megabytes} MB, against clone and index-pack", f"{took / by_git:.2f}x", "<= 1x", f"{took:.1f} s / {by_git:.1f} s",
              took <= by_git)
    export_rows(bench, large, folder / "large-archive", f"{megabytes} MB", took)
