"""A release of the chart on the imitated machines, as an operator and a user see it."""

import base64
import json
import os
import re
import subprocess
from pathlib import Path

from control_plane import CORE, NAMESPACE, ControlPlane, Object
from machine import SOURCE, attempt, check, run, wait_for
from machines import Machines

CHART = SOURCE / "packaging/helm/quorate"
NAME = "quorate"
JOBS = f"/apis/batch/v1/namespaces/{NAMESPACE}/jobs"
HOST = "git.example.org"


def example(title: str) -> str:
    """The block of the manual whose first line is a comment that begins with the title."""
    blocks = re.findall(rf"^```\w*\n(# {re.escape(title)}.*?)^```", (SOURCE / "docs/operating/kubernetes.md").read_text(), re.MULTILINE | re.DOTALL)
    check(len(blocks) == 1, f"the manual has {len(blocks)} examples with the title '{title}'")
    return str(blocks[0])


def is_ready(pod: Object) -> bool:
    conditions = pod.get("status", {}).get("conditions", [])
    return any(one["type"] == "Ready" and one["status"] == "True" for one in conditions) and "deletionTimestamp" not in pod["metadata"]


class Release:
    def __init__(self, api: ControlPlane, machines: Machines, binary: Path, work: Path) -> None:
        self.api, self.machines, self.binary, self.work = api, machines, binary, work
        self.values: Object = {}
        self.token = ""
        self.key = work / "id"
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key)

    def try_helm(self, verb: str, *options: str) -> subprocess.CompletedProcess[str]:
        return attempt("helm", verb, NAME, CHART, "--values=-", *options, given=json.dumps(self.values))

    def helm(self, verb: str, *options: str) -> None:
        done = self.try_helm(verb, *options)
        check(done.returncode == 0, f"helm {verb}: {done.stderr}")

    def install(self, values: Object, *options: str) -> None:
        self.values = values
        self.helm("install", "--wait", "--wait-for-jobs", "--timeout=3m", *options)
        self.token = self.secret("admin", "token")
        self.trust()

    def upgrade(self, changes: Object) -> None:
        self.values |= changes
        self.helm("upgrade", "--wait", "--timeout=6m")

    def uninstall(self) -> None:
        run("helm", "uninstall", NAME, "--wait")
        wait_for("the end of all pods", lambda: not self.api.items(f"{CORE}/pods"))

    def trust(self) -> None:
        """Clients verify the certificate and the host key against the Secrets."""
        if self.scheme() == "https":
            (self.work / "ca.crt").write_text(self.secret("tls", "ca.crt"))
            os.environ["GIT_SSL_CAINFO"] = str(self.work / "ca.crt")
        if self.values.get("ssh"):
            host_key, known = self.work / "host_key", self.work / "known_hosts"
            host_key.touch(0o600)
            host_key.write_text(self.secret("ssh", "host_key"))
            known.write_text(f"{NAME} {run('ssh-keygen', '-y', '-f', host_key)}")
            options = f"-o HostKeyAlias={NAME} -o UserKnownHostsFile={known} -o BatchMode=yes -o KexAlgorithms=curve25519-sha256"
            os.environ["GIT_SSH_COMMAND"] = f"ssh -F none -i {self.key} {options}"

    def add_key(self) -> None:
        self.quorate("key", "add", "laptop", f"{self.key}.pub")

    def secret(self, suffix: str, key: str) -> str:
        return base64.b64decode(self.api.call("GET", f"{CORE}/secrets/{NAME}-{suffix}")["data"][key]).decode()

    def pods(self, component: str = "node") -> list[Object]:
        return self.api.items(f"{CORE}/pods?labelSelector=app.kubernetes.io/component={component}")

    def output_of(self, pod: Object) -> str:
        return "".join(log.read_text() for log in self.work.glob(f"pods/{pod['metadata']['name']}.*/*.log"))

    def scheme(self) -> str:
        return "https" if self.values.get("tls", {}).get("enabled", True) else "http"

    def url(self, host: str = NAME) -> str:
        """By default, the name of the Service."""
        return f"{self.scheme()}://{self.values.get('admin', {}).get('user', 'admin')}:{self.token}@{host}:7080"

    def quorate(self, *arguments: str) -> str:
        return run(self.binary, *arguments, env={"QUORATE_SERVER": f"{self.scheme()}://{NAME}:7080", "QUORATE_TOKEN": self.token})

    def nodes(self) -> list[Object]:
        return list(json.loads(self.quorate("cluster", "status", "--json"))["nodes"])

    def check_health(self, nodes: int) -> None:
        wait_for(f"a cluster of {nodes} nodes", lambda: len(self.nodes()) == nodes)
        self.quorate("cluster", "health", "--wait", "180")

    def evict(self, name: str) -> bool:
        """Returns false if the PodDisruptionBudget forbids it now."""
        status, answer = self.api.request(
            "POST", f"{CORE}/pods/{name}/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        )
        check(status in (201, 429), f"eviction of {name}: {status} {answer.get('message')}")
        return status == 201

    def delete_claim(self, pod: str) -> None:
        """Kubernetes deletes it when the pod is gone, and gives the next pod an empty volume."""
        self.api.call("DELETE", f"{CORE}/persistentvolumeclaims/data-{pod}")


class Clone:
    """A local repository."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        run("git", "init", "--quiet", "--initial-branch=main", folder)

    def git(self, *arguments: str) -> str:
        return run("git", "-C", self.folder, *arguments).strip()

    def commit(self, content: bytes = b"") -> str:
        (self.folder / "file").write_bytes(content or os.urandom(100))
        self.git("add", "file")
        self.git("commit", "--quiet", "--allow-empty", "--message=Change the file")
        return self.git("rev-parse", "main")

    def push(self, url: str) -> None:
        self.commit()
        self.git("push", "--quiet", url, "main")

    def check_is_at(self, url: str) -> None:
        check(self.git("ls-remote", url, "main").startswith(self.git("rev-parse", "main")), f"{url} lacks the last push")
