"""Real nodes on loopback, their logs, and the fault points that the walk controls."""

import fcntl
import json
import os
import shutil
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path

import clients

META = 1
LEADER, ENTRY, OTHER, OUTSIDER, SPARE = 1, 2, 3, 4, 5
POINTS = [
    *("txn.before_apply", "txn.before_barrier", "txn.before_commit", "txn.commit_answer", "txn.reader_waits"),
    *("cluster.await_requests", "cluster.deliver", "cluster.release_replica"),
]
CONFIG = """
[server]
url = "http://127.0.0.1:{http}"
threads = 8
[cluster]
election_timeout_ms = 10000
[repositories]
create_on_push = true
[observability]
log_format = "json"
[backup]
target = "{folder}/archive"
rehearsal_interval_ms = 0
[webhooks]
allow = "127.0.0.1"
[sign_in]
issuer = "{neighbours}"
client_id = "quorate"
allow_everyone = true
[gitlab]
listen = "127.0.0.1:{grpc}"
token_file = "{folder}/secret"
secret_file = "{folder}/secret"
url = "{neighbours}"
storages = ["default", "second"]
custom_hooks = true
[unsafe]
# On a busy machine, a node would otherwise give its leaderships away.
fault_points = "cluster.hand_over=fail,{points}"
paused_tasks = ["balance", "choose_repack", "find_prunable", "scrub"]
"""


def wait_for(what, condition):
    end, pause = time.monotonic() + clients.PATIENCE, 0.002
    while not (found := condition()):
        if time.monotonic() > end:
            raise clients.WalkError(f"waited in vain for {what}")
        time.sleep(pause)
        pause = min(1.3 * pause, 0.2)
    return found


def make_folder(test):
    """In memory if it fits, because nodes move their leaderships away from a busy disk."""
    memory = "/dev/shm"
    fits = "TMPDIR" not in os.environ and os.access(memory, os.W_OK) and shutil.disk_usage(memory).free > 4 << 30
    return Path(tempfile.mkdtemp(prefix=f"quorate-{test}.", dir=memory if fits else None))


def reserve_port():
    """A node can listen beside this socket, but the kernel gives the port to no other program while it is open."""
    reservation = socket.socket()
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    return reservation


class Fault:
    """Arms fault points on some nodes until end(). With `holds`, each passage waits until then."""

    def __init__(self, nodes, *names, holds=False):
        self.name, self.paths = names[0], [node.faults / name for node in nodes for name in names]
        self.path = self.paths[0].with_name(f"{self.name}.count")
        self.path.unlink(missing_ok=True)
        self.file = self.path.open("w")
        if holds:
            fcntl.flock(self.file, fcntl.LOCK_EX)
        for path in self.paths:
            path.hardlink_to(self.path)

    def passages(self):
        return self.path.stat().st_size

    def await_passage(self):
        wait_for(f"a passage of {self.name}", self.passages)

    def let_others_pass(self):
        while self.paths:
            self.paths.pop().unlink()

    def end(self):
        self.let_others_pass()
        self.file.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.end()


class Node:
    def __init__(self, cluster, number):
        self.cluster, self.number = cluster, number
        folder = cluster.folder / str(number)
        self.faults, self.socket = folder / "faults", folder / "data/admin.sock"
        self.faults.mkdir(parents=True)
        self.reservations = [reserve_port() for _ in range(3)]
        self.http, self.peer, self.grpc = (one.getsockname()[1] for one in self.reservations)
        points = ",".join(f"{point}=files:{self.faults}" for point in POINTS)
        config = CONFIG.format(folder=cluster.folder, neighbours=cluster.neighbours.url, http=self.http, grpc=self.grpc, points=points)
        (folder / "config").write_text(config)
        command = [cluster.binary, "serve", "--data", folder / "data", "--config", folder / "config"]
        command += ["--http", f"127.0.0.1:{self.http}", "--peer", f"127.0.0.1:{self.peer}"]
        command += ["--join", f"127.0.0.1:{cluster.nodes[LEADER].peer}"] if cluster.nodes else []
        with (folder / "log").open("w") as log:
            self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=log)
        self.log, self.unread, self.logged, self.reading = (folder / "log").open("rb"), b"", {}, threading.Lock()
        self.was_killed = False

    def events(self, name):
        with self.reading:
            *lines, self.unread = (self.unread + self.log.read()).split(b"\n")
            for line in lines:
                event = json.loads(line) if line.startswith(b"{") else {"event": "text", "text": line.decode(errors="replace")}
                self.logged.setdefault(event["event"], []).append(event)
            return list(self.logged.get(name, []))

    def check_running(self):
        if self.process.poll() is not None and not self.was_killed:
            last_words = "\n".join(event["text"] for event in self.events("text"))
            raise clients.WalkError(f"node {self.number} has ended with status {self.process.returncode}: {last_words}")

    def is_ready(self):
        self.check_running()
        return self.events("serving GitLab") and clients.http(self, "GET", "/readyz").is_done

    def kill(self):
        self.was_killed = True
        self.process.kill()
        self.process.wait()


class Cluster:
    def __init__(self, binary, folder, neighbours):
        self.binary, self.folder, self.neighbours = binary, folder, neighbours
        self.nodes, self.token = {}, None
        (folder / "archive").mkdir()
        (folder / "secret").touch(0o600)
        (folder / "secret").write_text(clients.GITALY_TOKEN)

    def start(self):
        for number in (LEADER, ENTRY, OTHER):
            self.add(number)
        wait_for("three voters", lambda: len(self.group(META)["voters"]) == 3)
        self.token = self.api("POST", "/users", {"name": "walker", "administrator": True, "token": "first"})["token"]
        self.api("PUT", "/grants", {"subject": "anonymous", "level": "read", "scope": "remote/"})
        for storage in ("default", "second"):  # The first call for a storage is a commit.
            request = f'repository {{storage_name: "{storage}" relative_path: "absent.git"}}'
            clients.grpc(self.nodes[LEADER], "RepositoryService/RepositoryExists", [request]).require()
        for node in self.nodes.values():  # The first use of a token is a commit.
            wait_for("the first user", lambda node=node: b"walker" in clients.http(node, "GET", "/api/v1/whoami").body)

    def add(self, number):
        self.nodes[number] = Node(self, number)
        wait_for(f"node {number}", self.nodes[number].is_ready)

    def add_spare(self):
        """Its removal never ends, because it has a replica that cannot leave."""
        for number in range(len(self.nodes) + 1, SPARE + 1):
            self.add(number)
        partition = clients.http(self.nodes[SPARE], "POST", "/api/v1/repositories", {"name": "anchor"}).json()["partition"]
        self.anchor = Fault(self.nodes.values(), f"cluster.release_replica:{partition}")

    def api(self, method, path, body=None):
        return clients.http(self.nodes[LEADER], method, "/api/v1" + path, body).json()

    def group(self, partition):
        return next(group for group in self.api("GET", "/cluster")["partitions"] if group["id"] == partition)

    def events(self, name, **fields):
        """Pairs of a node's number and an event."""
        found = [(number, event) for number, node in list(self.nodes.items()) for event in node.events(name)]
        return [(number, event) for number, event in found if all(event.get(key) == str(value) for key, value in fields.items())]

    def partitions(self):
        return {int(event["partition"]) for _, event in self.events("partition recovered")}

    def leader_of(self, partition):
        return max(((int(event["term"]), number) for number, event in self.events("leading", partition=partition)), default=(0, 0))[1]

    def lead(self, partition, number):
        """Raft gives a transfer up if the successor is slow, so this asks until the successor has logged its election."""

        def has_moved():
            if (leader := self.leader_of(partition)) not in (0, number):
                clients.http(self.nodes[leader], "POST", "/api/v1/cluster/leader", {"partition": partition, "node": number})
            return leader == number

        wait_for(f"node {number} to lead partition {partition}", has_moved)

    def change_leader(self, partition):
        self.lead(partition, OTHER if self.leader_of(partition) == LEADER else LEADER)

    def kill(self):
        for node in self.nodes.values():
            node.kill()
