"""An imitation of the image, and containers made of namespaces. There are no cgroups and no seccomp filter."""

import contextlib
import http.client
import json
import os
import re
import shlex
import shutil
import socket
import ssl
import subprocess
import time
from pathlib import Path

from control_plane import Object
from machine import SOURCE, check, run, spawn


def account_of(pod: Object) -> Object:
    """Missing ids are those that OpenShift would assign: a user without an account, in the group 0."""
    return {"runAsUser": 1000680000, "runAsGroup": 0, "fsGroup": 1000680000} | dict(pod["spec"]["securityContext"])


class Image:
    """This machine's /usr below the programs under test, with the accounts, variables and entry point of the Containerfile."""

    def __init__(self, folder: Path, binary: Path, sshd: Path) -> None:
        recipe = (SOURCE / "packaging/container/Containerfile").read_text().rpartition("\nFROM ")[2]  # The last stage is the image.
        self.entrypoint: list[str] = json.loads(re.findall(r"^ENTRYPOINT (.*)", recipe, re.MULTILINE)[0])
        self.variables = {"PATH": "/usr/sbin:/usr/bin"} | dict(re.findall(r"^ENV (\w+)=(.*)", recipe, re.MULTILINE))
        self.etc = folder / "etc"
        self.layers = f"{folder}/usr:{sshd}/usr:/usr"
        libraries = f"usr/lib/{os.uname().machine}-linux-gnu"
        for path in ("usr/bin", libraries, "etc/ssh/sshd_config.d"):
            (folder / path).mkdir(parents=True)
        for program in (binary, binary.parents[1] / "ssh/quorate-ssh"):
            shutil.copy(program, folder / "usr/bin")
        # A container has no build folder, so the compiler's libraries replace those of the system.
        for library in re.findall(r"lib(?:stdc\+\+|gcc_s)\.\S+ => (\S+)", run("ldd", binary)):
            shutil.copy(library, folder / libraries)
        shutil.copy(SOURCE / "packaging/ssh/sshd_config.conf", self.etc / "ssh/sshd_config.d/quorate.conf")
        files = {"passwd": "root:x:0:0::/root:/bin/sh", "group": "root:x:0:", "nsswitch.conf": "hosts: files dns", "hosts": "127.0.0.1 localhost"}
        for name, text in files.items():
            (self.etc / name).write_text(text + "\n")
        for program, options in re.findall(r"(groupadd|useradd) (.*) &&", recipe):
            run(program, "--prefix", folder, *shlex.split(options))


class Container:
    """Runs one container of a pod as process 1, without privileges and with a read-only root. It can be started again."""

    def __init__(self, image: Image, pod: Object, spec: Object, folder: Path, volumes: dict[str, Path]) -> None:
        self.spec = spec
        self.name: str = spec["name"]
        self.starts = 0
        self.started = self.ready = False
        self._image, self._pod, self._folder, self._volumes = image, pod, folder, volumes
        self._process: subprocess.Popen[bytes] | None = None
        self._due: dict[str, float] = {}
        self._failures: dict[str, int] = {}

    def start(self, namespace: str) -> None:
        self.starts += 1
        self.started = self.ready = False
        self._due, self._failures = {}, {}
        enter = ["nsenter", f"--net=/run/netns/{namespace}", "unshare", "--mount", "--pid", "--ipc", "--kill-child"]
        self._process = spawn(self._folder / f"{self.name}.log", *enter, "sh", "-ec", self._script())

    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def exit_code(self) -> int | None:
        return self._process.poll() if self._process else None

    def send(self, signal: int) -> None:
        if self._process and self.is_running():
            with contextlib.suppress(OSError):  # It has just ended.
                for child in Path(f"/proc/{self._process.pid}/task/{self._process.pid}/children").read_text().split():
                    os.kill(int(child), signal)

    def probe(self, address: str) -> bool:
        """Sends the probes that are due. Returns false if the container must be restarted."""
        if not self.started:
            outcome = self._verdict("startupProbe", address)
            self.started = outcome is True
            return outcome is not False
        if (ready := self._verdict("readinessProbe", address)) is not None:
            self.ready = ready
        return self._verdict("livenessProbe", address) is not False

    def _verdict(self, kind: str, address: str) -> bool | None:
        """None: the probe is not due, or has not yet failed often enough."""
        probe = self.spec.get(kind)
        if not probe:
            return True
        if time.monotonic() < self._due.get(kind, 0):
            return None
        self._due[kind] = time.monotonic() + probe["periodSeconds"]
        answer = answer_to(probe, address)
        if kind == "readinessProbe":
            with (self._folder / "readiness.log").open("a") as log:
                print(time.strftime("%T"), answer or "ready", file=log)
        self._failures[kind] = self._failures.get(kind, 0) + 1 if answer else 0
        return None if 0 < self._failures[kind] < probe["failureThreshold"] else not answer

    def _command(self) -> list[str]:
        variables = {}
        for variable in self.spec.get("env", []):
            if "valueFrom" in variable:
                part, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
                variables[variable["name"]] = self._pod[part][field]
            else:
                variables[variable["name"]] = variable.get("value", "")
        words = self.spec.get("command", self._image.entrypoint) + self.spec.get("args", [])
        expanded = [re.sub(r"\$\$|\$\((\w+)\)", lambda match: variables.get(match[1], match[0]) if match[1] else "$", word) for word in words]
        return ["env", "-i", *(f"{name}={value}" for name, value in (self._image.variables | variables).items()), *expanded]

    def _script(self) -> str:
        check(self.spec["securityContext"]["readOnlyRootFilesystem"], f"{self.name} wants a writable root")
        root, account = "/run/root", account_of(self._pod)
        steps = [
            ["mount", "-t", "tmpfs", "-o", "mode=755", "none", root],
            ["cd", root],
            ["mkdir", "dev", "proc", "tmp", "usr"],
            ["ln", "-s", "usr/bin", "usr/sbin", "usr/lib", "usr/lib64", "."],
            ["cp", "-a", str(self._image.etc), "etc"],
            ["mount", "-t", "overlay", "-o", f"lowerdir={self._image.layers}", "none", "usr"],
            ["mount", "-t", "proc", "none", "proc"],
        ]
        for device in ("null", "zero", "random", "urandom"):
            steps += [["touch", f"dev/{device}"], ["mount", "--bind", f"/dev/{device}", f"dev/{device}"]]
        steps.append(["ln", "-s", "/proc/self/fd", "dev/fd"])
        for mount in self.spec.get("volumeMounts", []):
            mode, target = "ro" if mount.get("readOnly") else "rw", root + mount["mountPath"]
            steps += [["mkdir", "-p", target], ["mount", "--bind", "-o", mode, str(self._volumes[mount["name"]]), target]]
        steps.append(["mount", "-o", "remount,bind,ro", root])
        become = [f"--reuid={account['runAsUser']}", f"--regid={account['runAsGroup']}", f"--groups={account['fsGroup']}"]
        steps.append(["exec", "chroot", root, "/usr/bin/setpriv", *become, "--no-new-privs", "--bounding-set=-all", *self._command()])
        return "\n".join(map(shlex.join, steps))


def answer_to(probe: Object, address: str) -> str:
    """Why the probe has failed, or nothing. Like a kubelet, it does not verify certificates."""
    seconds = probe["timeoutSeconds"]
    try:
        if "tcpSocket" in probe:
            socket.create_connection((address, probe["tcpSocket"]["port"]), seconds).close()
            return ""
        get = probe["httpGet"]
        connection = http.client.HTTPConnection(address, get["port"], timeout=seconds)
        if get["scheme"] == "HTTPS":
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(address, get["port"], timeout=seconds, context=tls)
        with contextlib.closing(connection):
            connection.request("GET", get["path"])
            response = connection.getresponse()
            return "" if 200 <= response.status < 400 else f"{response.status} {response.read().decode().strip()}"
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
