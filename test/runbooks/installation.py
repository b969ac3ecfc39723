"""The machines of a company: nodes with delay between them, a bucket, a provider, and the Git server at the other end of mirrors."""

import contextlib
import os
import re
import shutil
import subprocess
import sys
import threading
import time
import urllib.parse
from pathlib import Path

import clients
import launcher
from launcher import need, wait_for
from neighbours import Neighbours
from programs import from_manual, run, token_in
from slow_links import SlowLinks

CONFIG = """
[limits]
open_partitions = 8  # Fewer than there are repositories, so some always sleep.
[webhooks]
allow = "127.0.0.1"
[sign_in]
issuer = "{issuer}"
client_id = "quorate"
allow_groups = ["staff"]
[backup]
target = "{archive}"
key_file = "{folder}/backup.key"
s3_endpoint = "{endpoint}"
s3_credentials = "{folder}/credentials"
keep = "30d"
"""
# The short grace lets the collector delete while the runbooks run.
LFS_CONFIG = """[lfs]
target = "s3://backups/lfs-after-{machines}-machines"
key_file = "{folder}/backup.key"
s3_endpoint = "{endpoint}"
s3_credentials = "{folder}/credentials"
cache_bytes = 4000000
grace = "30s"
"""


class Node(launcher.Node):
    def __init__(self, cluster):
        name = f"machine-{len(cluster.machines) + 1}"
        super().__init__(Path("quorate"), name, cluster.folder / name / "data", cluster.folder / f"{name}.log")
        self.cluster, self.address = cluster, cluster.links.relay(self.peer)
        self.in_use = threading.Lock()  # By a client that pushes in the background.
        cluster.disks.add(self.data.parent)
        cluster.machines.append(self)

    def serve_command(self):
        others = [node.address for node in self.cluster.nodes if node is not self]
        self.config = f'[server]\nurl = "http://{self.http}"{self.cluster.config}'
        self.options = ["--advertise", self.address, *(["--join", ",".join(others)] if others else [])]
        return super().serve_command()

    def start(self, takes_clients=True):
        self.launch()
        self.await_ready()
        if takes_clients:
            self.take_clients()
        return self

    def take_clients(self):
        self.cluster.nodes = [*self.cluster.nodes, self]

    def withdraw(self):
        """Sends clients and commands to the other nodes, as a load balancer does."""
        with self.in_use:
            self.cluster.nodes = [node for node in self.cluster.nodes if node is not self]

    def stop(self):
        self.withdraw()
        super().stop()

    def kill(self):
        self.withdraw()
        self.check_running()
        super().kill()

    def lose(self):
        self.kill()
        shutil.rmtree(self.data)

    def id(self):
        return max(node["id"] for node in self.api("/cluster")["nodes"] if node["peer"] == self.address)

    def api(self, path):
        return clients.http(self, "GET", "/api/v1" + path).json()

    def url(self, name, token=None):
        return f"http://x:{token or self.cluster.token}@{self.http}/{name}.git"

    def open_repositories(self):
        return float(re.search(rb"^quorate_partitions_open (\S+)", clients.http(self, "GET", "/metrics").require().body, re.MULTILINE)[1])

    def files(self):
        """Paths and sizes. Hard links count once, and the node may delete any of them meanwhile."""
        found = {}
        for folder, _, names in os.walk(self.data):
            for path in (os.path.join(folder, name) for name in names if name != self.socket.name):
                with contextlib.suppress(FileNotFoundError):
                    status = os.lstat(path)
                    found[status.st_ino] = (path, status.st_size)
        return dict(found.values())


class Installation:
    def __init__(self, folder, random, disks, has_lfs_bucket):
        self.has_lfs_bucket = has_lfs_bucket
        self.folder, self.random, self.disks, self.token = folder, random, disks, None
        self.machines, self.neighbours = [], []
        self.undescribed = set()  # The walk's client fills it. Runbooks omit ".git", which the description does not.
        self.nodes = []  # Those that take clients. Threads read it, so it is replaced and never changed.
        self.links, self.bucket_link = SlowLinks(), SlowLinks()
        self.links.round_trip_seconds = random.uniform(0.004, 0.012)

    def start_neighbours(self):
        scripts, endpoint = clients.ROOT / "test/e2e", self.folder / "endpoint"
        with (self.folder / "neighbours.log").open("w") as log:
            self.neighbours.append(subprocess.Popen([sys.executable, scripts / "bucket.py", self.folder / "credentials", endpoint], stderr=log))
            self.neighbours.append(subprocess.Popen([sys.executable, scripts / "old_server.py", self.folder], stdout=subprocess.PIPE, stderr=log))
        self.other_server = self.neighbours[-1].stdout.readline().decode().strip()
        url = wait_for("the bucket", lambda: endpoint.exists() and endpoint.read_text())
        self.lfs_endpoint = url  # Its bytes do not count as those of the archive.
        self.endpoint = "http://" + self.bucket_link.relay(url.removeprefix("http://"))
        self.provider = Neighbours()
        (self.folder / "backup.key").write_text(self.random.randbytes(32).hex())

    def begin_archive(self):
        self.archive = f"s3://backups/after-{len(self.machines)}-machines"
        self.config = CONFIG.format(archive=self.archive, folder=self.folder, endpoint=self.endpoint, issuer=self.provider.url)
        if self.has_lfs_bucket:
            self.config += LFS_CONFIG.format(machines=len(self.machines), folder=self.folder, endpoint=self.lfs_endpoint)

    def lfs_options(self):
        """For the commands that run without a server."""
        (self.folder / "lfs.toml").write_text(self.config)
        return " --config lfs.toml" if self.has_lfs_bucket else ""

    def await_lfs_bucket(self):
        """Returns the bytes of the files that are in the bucket, once all are."""
        if self.has_lfs_bucket:
            wait_for("the LFS files to move", lambda: self.any_node().api("/lfs/bucket")["files_on_disks"] == 0)
            wait_for("the nodes to drop them", lambda: not any(any(node.data.glob("partitions/[0-9]*/lfs/??/*")) for node in self.nodes))
        return self.any_node().api("/lfs/bucket")["bytes_in_bucket"]

    def archive_options(self):
        return f"{self.archive} --s3-endpoint {self.endpoint} --s3-credentials credentials"

    def found(self):
        self.token = None
        self.begin_archive()
        self.grow_to(3)
        self.token = token_in(self.follow("users", "quorate user create ann --admin"))

    def sign_in(self, person, groups):
        """Goes to the provider and back, as a browser does. Returns the last status."""
        node, self.provider.more_claims = self.any_node(), {"groups": groups}
        begun = clients.http(node, "GET", "/api/v1/session/provider").require()
        asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(begun.headers["Location"]).query))
        target = f"/api/v1/session/callback?state={asked['state']}&code={person}.{asked['nonce']}"
        return clients.http(node, "GET", target, headers={"Cookie": begun.headers["Set-Cookie"].partition(";")[0]}).status

    def grow_to(self, count):
        while len(self.nodes) < count:
            Node(self).start()
        self.await_health()

    def any_node(self):
        return self.random.choice(self.nodes)

    def shell(self, line, **options):
        variables = {"QUORATE_SERVER": self.nodes and f"http://{self.any_node().http}", "QUORATE_TOKEN": self.token}
        with (self.folder / "commands.log").open("a") as log:
            print(time.strftime("%T", time.gmtime()), variables["QUORATE_SERVER"], line, file=log)
        environment = os.environ | {name: value for name, value in variables.items() if value}
        return run("bash", "-o", "pipefail", "-c", line, env=environment, **({"cwd": self.folder} | options))

    def follow(self, page, command, values=None, says="", **options):
        """Runs a command of the manual through any node."""
        done = self.shell(from_manual(page, command, values or {}), **options)
        need(says in done.stdout + done.stderr, f"`{command}` does not print '{says}':\n{done.stdout}{done.stderr}")
        return done

    def await_health(self):
        self.follow("nodes", "quorate cluster health --wait", says="the cluster is healthy")

    def await_archive(self):
        """Returns as soon as the status claims that the archive has all changes from before the call."""
        began, node = time.monotonic(), self.any_node()

        def has_all():
            waited, archive = time.monotonic() - began, node.api("/cluster")["archive"]
            return not archive.get("unknown") and not archive["failing"] and archive["behind_seconds"] + 1 < waited

        wait_for("the archive", has_all)

    def bytes_moved(self):
        return {
            "between_nodes": self.links.sent_bytes + self.links.returned_bytes,
            "to_bucket": self.bucket_link.sent_bytes,
            "from_bucket": self.bucket_link.returned_bytes,
        }

    def end(self):
        for process in [node.process for node in self.machines if node.runs()] + self.neighbours:
            process.kill()
            process.wait()
