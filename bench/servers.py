"""The servers that the benchmarks drive, each a process of its own on a free port of loopback."""
import json
import math
import os
import pathlib
import subprocess
import sys
import time
import typing
import urllib.error
import urllib.request
from collections.abc import Sequence

import launcher
from launcher import Port, wait_for

TICKS = os.sysconf("SC_CLK_TCK")


def git(*arguments: str, folder: pathlib.Path | None = None, variables: dict[str, str] | None = None) -> str:
    environment = dict(os.environ, GIT_CONFIG_NOSYSTEM="1", HOME="/nonexistent", no_proxy="*",
                       GIT_AUTHOR_NAME="A", GIT_AUTHOR_EMAIL="a@example.org",
                       GIT_COMMITTER_NAME="C", GIT_COMMITTER_EMAIL="c@example.org") | (variables or {})
    done = subprocess.run(["git", *arguments], capture_output=True, text=True, env=environment, cwd=folder, check=False)
    if done.returncode:
        sys.exit(f"git {' '.join(arguments)}: {done.stderr}")
    return done.stdout


class Server:
    """A process that answers on self.url."""

    name: str
    url: str
    process: subprocess.Popen[typing.Any]

    def create(self, name: str) -> None:
        """Creates an empty repository."""
        raise NotImplementedError

    def configure(self, name: str, variable: str, value: str) -> None:
        raise NotImplementedError

    def repack(self, name: str) -> None:
        """Brings a repository into its best form."""
        raise NotImplementedError

    def create_all(self, prefix: str, count: int) -> None:
        """PREFIX0, PREFIX1 ..."""
        for i in range(count):
            self.create(f"{prefix}{i}")

    def wait(self, path: str, deadline: float = 20) -> None:
        end = time.monotonic() + deadline
        while time.monotonic() < end:
            try:
                urllib.request.urlopen(self.url + path, timeout=2).read()
                return
            except urllib.error.HTTPError:
                return
            except OSError:
                if self.process.poll() is not None:
                    sys.exit(f"{self.name} ended with status {self.process.returncode}")
                time.sleep(0.002)
        self.stop()
        sys.exit(f"{self.name} did not answer within {deadline} s")

    def cpu_seconds(self) -> float:
        """Of the process and of all children that it has waited for."""
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        own = time.clock_gettime(~self.process.pid << 3 | 2)  # The clock of clock_getcpuclockid(3) is exact, unlike those fields.
        return own + sum(int(field) for field in fields[13:15]) / TICKS

    def resident_bytes(self) -> int:
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) * 1024
        return 0

    def stop(self) -> None:
        if self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(timeout=60)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()


class Quorate(Server, launcher.Node):
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, mode: str = "raft", config: str = "", options: Sequence[str] = (),
                 variables: dict[str, str] | None = None) -> None:
        super().__init__(binary, f"quorate ({folder.name})", folder / "data", folder / "node.log")
        self.folder, self.url, self.config, self.environment = folder, f"http://{self.http}", config, os.environ | (variables or {})
        self.options = [*options, *([] if mode == "raft" else ["--log-mode", mode])]
        self.start()

    def start(self) -> None:
        """Returns at the first answer of the node, even if it is not ready: it may wait for other nodes."""
        def serves() -> bool:
            self.check_running()
            return "quorate: serving " in self.new_log()

        if self.log.exists():
            self.new_log()  # Reading the lines of the previous process must not count as time of this start.
        begin = time.monotonic()
        self.launch()
        wait_for(f"{self.name} to serve", serves, seconds=math.inf, interval=0.001)
        self.wait("/readyz")
        self.ready_seconds = time.monotonic() - begin

    def create(self, name: str, object_format: str = "sha1") -> None:
        request = urllib.request.Request(self.url + "/api/v1/repositories", json.dumps({"name": name, "object_format": object_format}).encode(),
                                         {"Content-Type": "application/json"})
        urllib.request.urlopen(request).read()

    def configure(self, name: str, variable: str, value: str) -> None:
        subprocess.run([self.binary, "repo", "config", "set", name, variable, value, "--server", self.url], check=True, capture_output=True)

    def repack(self, name: str) -> None:
        subprocess.run([self.binary, "repo", "gc", name, "--server", self.url], check=True, capture_output=True)

    def delete(self, name: str) -> None:
        urllib.request.urlopen(urllib.request.Request(f"{self.url}/api/v1/repositories/{name}", method="DELETE")).read()

    def metric(self, name: str) -> float:
        text = urllib.request.urlopen(self.url + "/metrics").read().decode()
        return sum(float(line.split()[-1]) for line in text.splitlines() if line.partition("{")[0].partition(" ")[0] == name)


class HttpBackend(Server):
    name = "git http-backend"

    def __init__(self, folder: pathlib.Path) -> None:
        self.repositories = folder / "repositories"
        self.repositories.mkdir(parents=True)
        port = Port()
        self.url = f"http://{port.address}"
        backend = pathlib.Path(git("--exec-path").strip()) / "git-http-backend"
        (folder / "gitconfig").write_text(
            "[core]\n\tfsync = all\n\tfsyncMethod = fsync\n[http]\n\treceivepack = true\n[gc]\n\tauto = 0\n"
            "[receive]\n\tautogc = false\n[uploadpack]\n\tallowFilter = true\n\tallowAnySHA1InWant = true\n[safe]\n\tdirectory = *\n")
        (folder / "lighttpd.conf").write_text(f'''
server.modules = ("mod_setenv", "mod_alias", "mod_cgi")
server.document-root = "{self.repositories}"
server.port = {port.number}
server.bind = "127.0.0.1"
server.max-keep-alive-requests = 1000000
server.max-keep-alive-idle = 600
server.stream-request-body = 1
server.stream-response-body = 1
server.errorlog = "{folder}/error.log"
alias.url = ("/" => "{backend}/")
cgi.assign = ("" => "")
setenv.set-environment = ("GIT_PROJECT_ROOT" => "{self.repositories}", "GIT_HTTP_EXPORT_ALL" => "1",
  "GIT_CONFIG_GLOBAL" => "{folder}/gitconfig", "GIT_CONFIG_NOSYSTEM" => "1", "PATH" => "{os.environ['PATH']}", "HOME" => "{folder}")
''')
        self.process = subprocess.Popen(["lighttpd", "-D", "-f", folder / "lighttpd.conf"], stderr=subprocess.DEVNULL)
        self.wait("/none.git/info/refs?service=git-upload-pack")

    def create(self, name: str) -> None:
        git("init", "--quiet", "--bare", "--initial-branch=main", str(self.repositories / f"{name}.git"))

    def configure(self, name: str, variable: str, value: str) -> None:
        git("config", variable, value, folder=self.repositories / f"{name}.git")

    def repack(self, name: str) -> None:
        git("gc", "--quiet", folder=self.repositories / f"{name}.git")
