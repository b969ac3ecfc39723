"""Replaces pods as fast as Kubernetes allows, while Git clients work through the shipped HAProxy configuration."""

import collections
import itertools
import random
import re
import subprocess
import threading
import time
from pathlib import Path

from control_plane import CORE
from launcher import Failure
from machine import SOURCE, attempt, check, run, spawn, wait_for
from network import DOMAIN, Network
from release import HOST, NAME, Clone, Release, is_ready
from stories import status_of, step

PODS = [f"{NAME}-{number}" for number in range(3)]
BUSY_REPOSITORIES = 3
QUIET_REPOSITORIES = 8  # They sleep, and must survive the loss of volumes nevertheless.
STALE_SECONDS_MAX = 30
REQUEST_SECONDS_MAX = 60


def start_haproxy(release: Release, unpacked: Path, namespace: str) -> None:
    """Only the nodes' ports and the place of the log differ from the shipped file."""
    config = (SOURCE / "packaging/haproxy.cfg").read_text()
    for shipped, own in ((r"(example\.org):443\b", r"\1:7080"), (r"(example\.org):22\b", r"\1:2222"), ("log /dev/log", "log stdout")):
        config, count = re.subn(shipped, own, config)
        check(count, f"haproxy.cfg has no {shipped}")
    (release.work / "haproxy.cfg").write_text(config)
    for name, line in (("passwd", "haproxy:x:709:709::/:/bin/false"), ("group", "haproxy:x:709:")):
        (release.work / name).write_text(f"{Path('/etc', name).read_text()}{line}\n")
        run("mount", "--bind", release.work / name, f"/etc/{name}")
    names = release.machines.names
    names.aliases |= {f"git{number}.example.org": f"{pod}.{NAME}-peers.git.{DOMAIN}" for number, pod in enumerate(PODS, 1)}
    libraries = ":".join(map(str, [*unpacked.glob("lib/*/"), *unpacked.glob("usr/lib/*/")]))
    enter = ["nsenter", f"--net=/run/netns/{namespace}", "env", f"LD_LIBRARY_PATH={libraries}"]
    spawn(release.work / "haproxy.log", *enter, unpacked / "usr/sbin/haproxy", "-db", "-f", release.work / "haproxy.cfg")
    wait_for("HAProxy", lambda: status_of("--insecure", f"https://{HOST}/readyz") == "200")


class Client(threading.Thread):
    """Pushes to a branch of its own with one protocol, and reads it back with either. It never repeats a request."""

    def __init__(self, folder: Path, urls: dict[str, str], protocol: str, seed: int) -> None:
        super().__init__(daemon=True)
        self.clone, self.urls, self.branch = Clone(folder), urls, protocol
        self.acknowledged: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()
        self.failures: list[str] = []
        self.longest = 0.0
        self.ending = threading.Event()
        self._random = random.Random(seed)

    def run(self) -> None:
        try:
            while not self.ending.wait(self._random.uniform(0, 1)):
                self._push_and_fetch()
        except (Failure, subprocess.TimeoutExpired) as error:
            self._fail(str(error))

    def _push_and_fetch(self) -> None:
        # The larger size does not fit into a log entry.
        commit = self.clone.commit(self._random.randbytes(self._random.choices([200, 300_000], [19, 1])[0]))
        if not self._request("pushes", self.branch, "push", self.urls[self.branch], f"main:refs/heads/{self.branch}"):
            return
        self.acknowledged.append(commit)
        protocol = self._random.choice(sorted(self.urls))
        # This also brings the commits of the repository's other client.
        if self._request("fetches", protocol, "fetch", self.urls[protocol], "refs/heads/*:refs/remotes/server/*"):
            fetched = self.clone.git("rev-parse", f"server/{self.branch}")
            if fetched != commit:
                self._fail(f"fetched {fetched} after the push of {commit}")

    def _request(self, kind: str, protocol: str, *arguments: str) -> bool:
        begun = time.monotonic()
        done = attempt("git", "-C", self.clone.folder, *arguments, seconds=REQUEST_SECONDS_MAX)
        seconds = time.monotonic() - begun
        self.longest = max(self.longest, seconds)
        self.counts[f"{kind} over {protocol}"] += 1
        if done.returncode != 0:
            self._fail(f"{arguments[0]} over {protocol} has failed after {seconds:.1f} s: {done.stderr.strip()}")
        return done.returncode == 0

    def _fail(self, message: str) -> None:
        self.failures.append(message)
        step(f"FAILED in {self.clone.folder.name}: {message}")


def replace_pod(release: Release, pod: str, empty: bool, stale_seconds: float) -> None:
    """Returns when the next pod has an address. Only the PodDisruptionBudget delays the following eviction."""
    path, names = f"{CORE}/pods/{pod}", release.machines.names
    # Kubernetes evicts a pod that is not ready without asking the budget.
    wait_for(f"{pod} to be ready", lambda: is_ready(release.api.find(path)))
    former = release.api.find(path)["metadata"]["uid"]
    wait_for(f"the permission to evict {pod}", lambda: release.evict(pod))
    names.freeze(pod)
    step(f"evicted {pod}: {'empty' if empty else 'same'} volume, DNS stale for {stale_seconds:.0f} s")
    if empty:
        release.delete_claim(pod)

    def is_replaced() -> bool:
        found = release.api.find(path)
        return bool(found) and found["metadata"]["uid"] != former and "podIP" in found["status"]

    wait_for(f"the next {pod}", is_replaced)
    names.thaw(pod, stale_seconds)


def count_lost(release: Release, repository: str, branch: str, commits: list[str]) -> int:
    """Clones through each node, and counts the commits that any of them lacks."""
    lost: set[str] = set()
    for pod in PODS:
        release.machines.names.aliases[f"{NAME}.git.{DOMAIN}"] = f"{pod}.{NAME}-peers.git.{DOMAIN}"
        copy = release.work / "copies" / pod / repository / branch
        run("git", "-c", "transfer.fsckObjects=true", "clone", "--quiet", "--bare", f"{release.url()}/{repository}.git", copy)
        lost |= set(commits) - set(attempt("git", "-C", copy, "rev-list", branch).stdout.split())
    return len(lost)


def replace(release: Release, haproxy: Path, network: Network, seed: int, minutes: float) -> None:
    choices = random.Random(seed)
    namespace, balancer = network.connect()
    release.machines.names.add_host(HOST, balancer)
    release.install({"hosts": [HOST], "ssh": {"enabled": True}, "config": f'[server]\nproxy_protocol_from = "{balancer}"\n'})
    release.add_key()
    start_haproxy(release, haproxy, namespace)
    bases = {"HTTPS": f"https://admin:{release.token}@{HOST}", "SSH": f"ssh://git@{HOST}:2222"}
    pushed: dict[tuple[str, str], list[str]] = {}
    for repository in (f"quiet/{number}" for number in range(QUIET_REPOSITORIES)):
        clone = Clone(release.work / "clients" / repository)
        pushed[repository, "main"] = [clone.commit(choices.randbytes(200_000))]
        clone.git("push", "--quiet", f"{bases['HTTPS']}/{repository}.git", "main")
    clients = []
    for repository in (f"busy/{number}" for number in range(BUSY_REPOSITORIES)):
        release.quorate("repo", "create", repository)
        urls = {protocol: f"{base}/{repository}.git" for protocol, base in bases.items()}
        for protocol in bases:
            clients.append(Client(release.work / "clients" / f"{repository}-{protocol}", urls, protocol, choices.getrandbits(32)))
            pushed[repository, protocol] = clients[-1].acknowledged
    for client in clients:
        client.start()

    counts: collections.Counter[str] = collections.Counter()
    end, pod = time.monotonic() + minutes * 60, ""
    for turn in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
        pod = choices.choice([other for other in PODS if other != pod])
        # Even a short run has two empty volumes in a row, which would lose the majority if the probe answered too early.
        empty = choices.random() < 0.3 or turn in (1, 2)
        stale_seconds = choices.choice([0, 1, 1]) * choices.uniform(1, STALE_SECONDS_MAX)
        replace_pod(release, pod, empty, stale_seconds)
        counts.update({"pods replaced": 1, "with an empty volume": int(empty), "with stale DNS": int(stale_seconds > 0)})
    wait_for("three ready pods", lambda: sum(map(is_ready, release.pods())) == len(PODS))
    for client in clients:
        client.ending.set()
    for client in clients:
        client.join()
        counts.update(client.counts)

    failed = sum(len(client.failures) for client in clients)
    print(*(f"{name}: {count}" for name, count in counts.items()), sep="\n")
    print(f"longest request: {max(client.longest for client in clients):.1f} s\nfailed requests: {failed}")
    lost = sum(count_lost(release, repository, branch, commits) for (repository, branch), commits in pushed.items())
    print(f"lost pushes: {lost} of {sum(map(len, pushed.values()))}")
    release.check_health(len(PODS))
    check(all(pushed.values()) and not failed and not lost, "clients have noticed the replacements")
