"""Real nodes on loopback, their logs, and the fault points that the walk controls."""

import fcntl
import json
import threading

import clients
import launcher
from launcher import Port, wait_for

META = 1
LEADER, ENTRY, OTHER, OUTSIDER, SPARE = 1, 2, 3, 4, 5
POINTS = [
    *("txn.before_apply", "txn.before_barrier", "txn.before_commit", "txn.commit_answer", "txn.reader_waits"),
    *("cluster.await_requests", "cluster.deliver", "cluster.release_replica"),
]
CONFIG = """
[server]
url = "http://{http}"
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
listen = "{grpc}"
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


class Node(launcher.Node):
    def __init__(self, cluster, number):
        folder = cluster.folder / str(number)
        super().__init__(cluster.binary, f"node {number}", folder / "data", folder / "node.log")
        self.cluster, self.number, self.faults, self.grpc = cluster, number, folder / "faults", Port()
        self.faults.mkdir(parents=True)
        points = ",".join(f"{point}=files:{self.faults}" for point in POINTS)
        self.config = CONFIG.format(folder=cluster.folder, neighbours=cluster.neighbours.url, http=self.http, grpc=self.grpc.address, points=points)
        self.options = ["--join", cluster.nodes[LEADER].peer] if cluster.nodes else []
        self.logged, self.reading, self.was_killed = {}, threading.Lock(), False
        self.launch()

    def events(self, name):
        with self.reading:
            for line in self.new_log().split("\n")[:-1]:
                event = json.loads(line) if line.startswith("{") else {"event": "text", "text": line}
                self.logged.setdefault(event["event"], []).append(event)
            return list(self.logged.get(name, []))

    def last_words(self):
        return "\n".join(event["text"] for event in self.events("text"))

    def check_running(self):
        if not self.was_killed:
            super().check_running()

    def is_ready(self):
        return super().is_ready() and self.events("serving GitLab")

    def kill(self):
        self.was_killed = True
        super().kill()


class Cluster:
    def __init__(self, binary, folder, neighbours):
        self.binary, self.folder, self.neighbours = binary, folder, neighbours
        self.nodes, self.token = {}, None
        self.undescribed = set()  # How answers have differed from docs/openapi.yaml.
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
        self.nodes[number].await_ready()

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
