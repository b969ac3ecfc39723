"""What routine work costs with very many repositories, against 1,000. Three nodes on this machine write an archive."""

import concurrent.futures
import functools
import http.client
import json
import os
import pathlib
import resource
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable

from measure import Bench
from nodes import Cluster, Node, wait_until
from raw_client import RawClient
from servers import Server
from usage import MemoryWatch

FEW = 1000
CONNECTIONS = 12
PROGRESS_EVERY = 1000
RATIO_MAX = 3
LAG_SECONDS_MAX = 5
WAIT_SECONDS = 3600
RECORDS_PER_SECOND = 2000  # The catalog's leader schedules at least so many first rehearsals.
SHARE_AFTER_RESTART_MAX = 0.25

# By name: the value, its unit, and whether its ratio has a target.
Figures = dict[str, tuple[float, str, bool]]


def command(node: Node, *arguments: str) -> list[str]:
    return [str(node.binary), *arguments, "--server", f"unix:{node.folder}/data/admin.sock"]


def run(node: Node, *arguments: str) -> str:
    done = subprocess.run(command(node, *arguments), capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(f"quorate {' '.join(arguments)}: {done.stderr}")
    return done.stdout


def megabytes_on_disk(folder: pathlib.Path) -> float:
    """`du` fails if a running node removes a file, but still prints the sum."""
    return int(subprocess.run(["du", "--summarize", "--block-size=1", folder], capture_output=True, check=False).stdout.split()[0]) / 1e6


def configure(archive: pathlib.Path, backup: str) -> str:
    return f'[backup]\ntarget = "{archive}"\n{backup}\n[repositories]\ncreate_on_push = true\n'


class Scale:
    def __init__(self, bench: Bench, cluster: Cluster, archive: pathlib.Path) -> None:
        self.bench, self.cluster, self.archive = bench, cluster, archive
        self.node = cluster.nodes[0]
        token = next(word for word in run(self.node, "user", "create", "ann", "--admin").split() if word.startswith("qrt_"))
        self.headers = {"Authorization": f"Bearer {token}"}
        self.count = 0
        self.idle_share = 0.0  # Of one core, by all nodes.

    def get(self, path: str) -> bytes:
        answer: bytes = urllib.request.urlopen(urllib.request.Request(self.node.url + path, headers=self.headers)).read()
        return answer

    def create(self, numbers: range) -> int:
        """One request creates a repository and pushes its commit. Returns how many were refused and repeated."""
        client = RawClient(self.cluster.nodes[numbers.start % len(self.cluster.nodes)].url)
        headers = self.headers | {"Content-Type": "application/x-git-receive-pack-request"}
        repeated = 0
        for number in numbers:
            commit = client.commit({"README": client.add("blob", f"{number}\n".encode())}, None, 1_700_000_000)
            body = client.push_body([(None, commit, "refs/heads/main")])
            for _ in range(120):
                try:
                    client.connection.request("POST", f"/team{number // 100}/r{number}.git/git-receive-pack", body, headers)
                    report = client.connection.getresponse().read()
                    if b"ok refs/" in report or commit.encode() in self.get(f"/team{number // 100}/r{number}.git/info/refs?service=git-upload-pack"):
                        break
                except (OSError, http.client.HTTPException) as error:
                    report = repr(error).encode()
                    client.connection.close()
                repeated += 1
                time.sleep(1)
            else:
                sys.exit(f"repository {number} was not created: {report[:300]!r}")
        client.connection.close()
        return repeated

    def wait_archived(self) -> None:
        def is_archived() -> bool:
            archive = json.loads(self.get("/api/v1/cluster?summary=true"))["archive"]
            if archive["failing"]:
                print(f"not archived: {archive['failing'][0]}", file=sys.stderr)
            return not (archive["behind_seconds"] or archive["unknown"] or archive["failing"])

        time.sleep(2)  # The lag is in whole seconds.
        wait_until(is_archived, "the archive has everything", WAIT_SECONDS, interval=3)

    def archive_keeps_up(self) -> bool:
        """Otherwise repositories fall asleep before they are archived, and must be opened again."""
        return int(json.loads(self.get("/api/v1/cluster?summary=true"))["archive"]["behind_seconds"]) <= LAG_SECONDS_MAX

    def grow(self, count: int) -> float:
        """Returns the processor seconds of the nodes for each new repository, until it is archived."""
        first, began, used = self.count, time.monotonic(), self.cluster.cpu_seconds()
        with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
            while self.count < count:
                end, before = min(self.count + PROGRESS_EVERY, count), self.cluster.cpu_seconds()
                repeated = sum(pool.map(self.create, [range(self.count + i, end, CONNECTIONS) for i in range(CONNECTIONS)]))
                wait_until(self.archive_keeps_up, "the archive keeps up", WAIT_SECONDS, interval=1)
                each = (self.cluster.cpu_seconds() - before) / (end - self.count)
                progress = f"{end} repositories after {time.monotonic() - began:.0f} s"
                print(f"{progress}: {1000 * each:.1f} ms of processor time each, {repeated} pushes repeated", file=sys.stderr)
                self.count = end
        self.wait_archived()
        return (self.cluster.cpu_seconds() - used) / (count - first)

    def count_open(self) -> float:
        return next(float(line.split()[1]) for line in self.get("/metrics").splitlines() if line.startswith(b"quorate_partitions_open "))

    def wait_asleep(self) -> None:
        """Repositories close five minutes after their last use. Upkeep may open others, so the wait has a limit."""
        end = time.monotonic() + 120 * self.bench.seconds
        while self.count_open() and time.monotonic() < end:
            time.sleep(5)
        print(f"{self.count_open():.0f} of {self.count} repositories are open", file=sys.stderr)

    def cost(self, action: Callable[[], object], times: int) -> float:
        """The processor seconds of the nodes for one action, beyond those of idle nodes."""
        began, used = time.monotonic(), self.cluster.cpu_seconds()
        for _ in range(times):
            action()
        return max(0, self.cluster.cpu_seconds() - used - self.idle_share * (time.monotonic() - began)) / times

    def health(self, usages: list[resource.struct_rusage]) -> None:
        with subprocess.Popen(command(self.node, "cluster", "health", "--wait", "60"), stdout=subprocess.DEVNULL) as process:
            _, status, usage = os.wait4(process.pid, 0)
        if status:
            sys.exit("quorate cluster health has failed")
        usages.append(usage)

    def archive_user(self) -> None:
        folder, name = self.archive / "server", self.bench.new_tag()
        seen = set(folder.iterdir())

        def is_archived() -> bool:
            new = {path for path in folder.iterdir() if path.suffix in (".all", ".changes")} - seen
            seen.update(new)
            return any(subprocess.run(["grep", "-qF", f"set user/{name} ", path], check=False).returncode == 0 for path in new)

        run(self.node, "user", "create", name)
        wait_until(is_archived, "a manifest has the new user", WAIT_SECONDS)

    def restart(self, config: str) -> None:
        self.cluster.stop()
        for node in self.cluster.nodes:
            node.config = config
        with concurrent.futures.ThreadPoolExecutor(len(self.cluster.nodes)) as pool:
            list(pool.map(Node.start, self.cluster.nodes))

    def share_after_restart(self) -> float:
        """Of one core, while all walks and the rehearsals run. A short interval first makes every rehearsal due."""
        self.restart(configure(self.archive, "rehearsal_interval_ms = 4000"))
        time.sleep(5 + self.count / RECORDS_PER_SECOND)
        self.restart(configure(self.archive, ""))
        time.sleep(30 * self.bench.seconds)
        seconds, used = 15 * self.bench.seconds, self.cluster.cpu_seconds()
        time.sleep(seconds)
        return (self.cluster.cpu_seconds() - used) / seconds

    def measure(self, count: int) -> Figures:
        creation = self.grow(count)
        self.wait_asleep()
        time.sleep(5 * self.bench.seconds)
        idle_seconds, used = 15 * self.bench.seconds, self.cluster.cpu_seconds()
        time.sleep(idle_seconds)
        self.idle_share = (self.cluster.cpu_seconds() - used) / idle_seconds
        resident = max(node.resident_bytes() for node in self.cluster.nodes)
        usages: list[resource.struct_rusage] = []
        with MemoryWatch(self.cluster.nodes) as memory:
            health = self.cost(functools.partial(self.health, usages), 20 * self.bench.rounds)
        health += sum(usage.ru_utime + usage.ru_stime for usage in usages) / len(usages)
        health_bytes = 1024 * max(usage.ru_maxrss for usage in usages) + memory.growth
        scrape = self.cost(lambda: self.get("/metrics"), 100 * self.bench.rounds)
        # The wait is mostly idle time, whose noise would exceed the difference. So nothing is subtracted.
        used, users = self.cluster.cpu_seconds(), 3 * self.bench.rounds
        for _ in range(users):
            self.archive_user()
        manifest = (self.cluster.cpu_seconds() - used) / users
        return {
            "CPU from a new user to its manifest": (1000 * manifest, "ms", True),
            "CPU of cluster health": (1000 * health, "ms", True),
            "memory of cluster health": (health_bytes / 1e6, "MB", True),
            "CPU of a scrape of the metrics": (1000 * scrape, "ms", True),
            "CPU for a new repository": (1000 * creation, "ms", False),
            "CPU of three idle nodes": (100 * self.idle_share, "%", False),
            "memory of an idle node": (resident / 1e6, "MB", False),
            "disk of a node": (megabytes_on_disk(self.node.folder / "data"), "MB", False),
            "disk of the archive": (megabytes_on_disk(self.archive), "MB", False),
        }


def scale_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], many: int) -> None:
    archive = folder.resolve() / "archive"
    archive.mkdir(parents=True)
    # Rehearsals begin after an hour, at a pace of their own, and would count for the larger size alone.
    cluster = Cluster(binary, folder, config=configure(archive, "rehearsal_interval_ms = 0"))
    servers.append(cluster)
    cluster.start()
    scale, few = Scale(bench, cluster, archive), min(FEW, many // 2)
    small = scale.measure(few)
    for name, (value, unit, has_target) in scale.measure(many).items():
        base = small[name][0]
        ratio = f"{value / base:.2f}x" if base else "unknown"
        target, met = (f"<= {RATIO_MAX}x", value <= RATIO_MAX * base) if has_target else ("", None)
        bench.row(f"{name}: {many} against {few}", ratio, target, f"{value:.1f} {unit} / {base:.1f} {unit}", met)
    share = scale.share_after_restart()
    target = f"<= {SHARE_AFTER_RESTART_MAX:.0%}"
    bench.row(f"CPU of three nodes with {many} after a restart", f"{share:.0%}", target, "of one core", share <= SHARE_AFTER_RESTART_MAX)
    servers.pop().stop()
