#!build/python/bin/python3
"""Runs the commands of examples/README.md on three nodes with users, and kills the node that each backend uses.

A follower of the events, which prefers the same node, must miss nothing.

usage: test/examples/run.py [BINARY]"""

import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path
from subprocess import PIPE, STDOUT

sys.path.append(str(Path(__file__).resolve().parents[1]))

from launcher import Node, make_folder, need, request, wait_for

EXAMPLES = Path(__file__).resolve().parents[2] / "examples"
SKIPPED = 77
# Ten commits and a merge have landed once each, and the archive had them all.
OUTPUT = (
    r"forked templates/app to (apps/\w+)\n(committed \w{40}\n){10}merged \w{40}\n"
    r"indexed 11 updates\nrepacked \d+ objects\nrestored Step 10\ndeleted \1\n"
)
OMISSION = r"Unable to \w+ schema.*|WARNING parsing \w+ /api/v1/(?!openapi).*"


class Cluster:
    def __init__(self, binary, folder):
        self.nodes = [Node(binary, f"node {number}", folder / f"data{number}", folder / f"{number}.log") for number in (1, 2, 3)]
        self.token = None
        (folder / "archive").mkdir()
        for node in self.nodes:
            node.config = f'[backup]\ntarget = "{folder}/archive"\n'

    def api(self, method, path, body=None):
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {self.token}"} if self.token else {})
        response = request(self.nodes[0].http, method, "/api/v1" + path, None if body is None else json.dumps(body).encode(), headers)
        need(200 <= response.status < 300, f"{method} {path}: {response.status} {response.body}")
        return json.loads(response.body)

    def start(self):
        for node in self.nodes:
            node.options = [] if node is self.nodes[0] else ["--join", self.nodes[0].peer]
            node.launch()
            node.await_ready()
        self.await_health()
        self.token = self.api("POST", "/users", {"name": "backend", "administrator": True, "token": "first"})["token"]
        self.api("POST", "/repositories", {"name": "templates/app"})
        files = [{"path": "README.md", "content": "An app\n"}]
        self.api("POST", "/repositories/templates/app.git/commits", {"branch": "main", "message": "Begin", "files": files})

    def await_health(self):
        def is_whole():
            return all(len(one["voters"]) == 3 and not one["replicas_missing"] for one in self.api("GET", "/cluster")["partitions"])

        wait_for("three voters in each partition", is_whole)


class Follower(threading.Thread):
    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.events = []

    def run(self):
        query = "wait=30"
        while True:
            for node in self.cluster.nodes:
                try:
                    response = request(node.http, "GET", f"/api/v1/events?{query}", None, {"Authorization": f"Bearer {self.cluster.token}"})
                except OSError, http.client.HTTPException:
                    continue
                if response.status == 200:
                    page = json.loads(response.body)
                    self.events += page["events"]
                    query = f"wait=30&after={page['next']}"
                    break


def check_events(cluster, follower, name):
    events = cluster.api("GET", "/events")["events"]
    wait_for("the follower to have each event once", lambda: follower.events == events)
    life = [(one["type"], one["scope"]) for one in events if one["type"].startswith("repository.") and one["scope"].startswith(name)]
    need(life == [(f"repository.{step}", scope) for scope in (name, f"{name}-restored") for step in ("created", "deleted")], f"the events are {life}")


def run_backend(cluster, follower, commands, folder):
    urls = [f"http://{node.http}" for node in cluster.nodes]
    variables = {"SERVER": urls[0], "QUORATE_SERVERS": ",".join(urls), "QUORATE_TOKEN": cluster.token}
    variables["no_proxy"] = variables["NO_PROXY"] = f"127.0.0.1,{os.environ.get('no_proxy', '')}"
    variables["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    output = ""
    with subprocess.Popen(["bash", "-c", commands], cwd=folder, env=os.environ | variables, stdout=PIPE, stderr=STDOUT, text=True) as backend:
        for line in backend.stdout:
            print(line, end="", flush=True)
            output += line
            if line.startswith("committed") and output.count("\ncommitted") == 3:
                cluster.nodes[0].kill()
    need(backend.returncode == 0, f"{folder.name}: the commands have ended with status {backend.returncode}")
    need(not (omitted := re.findall(OMISSION, output)), f"{folder.name}: the generator has left out {omitted}")
    need(f"leaving {urls[0]}" in output, f"{folder.name}: the backend has not noticed the kill")
    need(found := re.search(OUTPUT, re.sub(r"leaving .*\n", "", output)), f"{folder.name}: the output is wrong")
    cluster.nodes[0].launch()
    cluster.nodes[0].await_ready()
    cluster.await_health()
    names = [one["name"] for one in cluster.api("GET", "/repositories")["repositories"]]
    need(names == ["templates/app"], f"{folder.name}: the repositories are {names}")
    check_events(cluster, follower, found[1])


def main():
    if not shutil.which("npm"):
        print("the example in TypeScript needs Node.js 26 with npm")
        return SKIPPED
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    blocks = re.findall(r"^In `(\w+)/`.*?^```sh\n(.*?)^```", (EXAMPLES / "README.md").read_text(), re.MULTILINE | re.DOTALL)
    need([name for name, _ in blocks] == ["python", "typescript"], "examples/README.md lacks the commands of an example")
    folder = make_folder("examples")
    cluster = Cluster(Path(sys.argv[1] if sys.argv[1:] else "build/dev/src/server/quorate").resolve(), folder)
    try:
        cluster.start()
        follower = Follower(cluster)
        follower.start()
        for name, commands in blocks:
            shutil.copytree(EXAMPLES / name, folder / name, ignore=shutil.ignore_patterns(".venv", "node_modules"))
            need(len(next((folder / name).glob("backend.*")).read_text().splitlines()) < 100, f"{name}: the example has 100 lines or more")
            run_backend(cluster, follower, commands, folder / name)
        mypy = [sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "--python-executable=.venv/bin/python", "backend.py"]
        return subprocess.run(mypy, cwd=folder / "python", check=False).returncode
    finally:
        for node in cluster.nodes:
            node.kill()
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
