"""The life of one pod, as a kubelet leads it."""

import base64
import os
import signal
import threading
import time
from pathlib import Path

from containers import Container, Image, account_of
from control_plane import CORE, ControlPlane, Object
from machine import check
from network import Network

TICK_SECONDS = 0.1
SECRETS_SECONDS = 5
MISSING_TAG = "missing"


def now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def project(folder: Path, files: dict[str, bytes], mode: int) -> None:
    """As a kubelet does, it changes all files at once through the link ..data."""
    if all((folder / name).exists() and (folder / name).read_bytes() == content for name, content in files.items()):
        return
    version = folder / f"..{time.time_ns()}"
    version.mkdir()
    for name, content in files.items():
        (version / name).write_bytes(content)
        (version / name).chmod(mode | 0o040)
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..next").symlink_to(version.name)
    (folder / "..next").replace(folder / "..data")


class Pod:
    """run() has a thread of its own. Other threads only set `deleted`, and read or clear `faults`."""

    def __init__(self, api: ControlPlane, network: Network, image: Image, pod: Object, work: Path) -> None:
        self.deleted = threading.Event()
        self.faults: list[str] = []
        self._api, self._network, self._pod, self._work = api, network, pod, work
        self._name = pod["metadata"]["name"]
        self._namespace, self._address = network.connect()
        self._folder = work / "pods" / f"{self._name}.{self._namespace}"
        self._volumes: dict[str, Path] = {}
        self._init, self._main = (
            [Container(image, pod, spec, self._folder, self._volumes) for spec in pod["spec"].get(kind, [])]
            for kind in ("initContainers", "containers")
        )
        self._sidecars = [container for container in self._init if container.spec.get("restartPolicy") == "Always"]
        self._secrets_due = 0.0
        self._reported: tuple[str, bool] | None = None

    def run(self) -> None:
        self._folder.mkdir(parents=True)
        for volume in self._pod["spec"]["volumes"]:
            self._volumes[volume["name"]] = self._make_volume(volume)
        self._report("Pending")
        if any(container.spec["image"].endswith(f":{MISSING_TAG}") for container in self._init + self._main):
            self.deleted.wait()
        elif all(self._initialize(container) for container in self._init):
            self._serve()
        self._stop()
        self._network.disconnect(self._namespace)
        self._report("Succeeded" if all(container.exit_code() == 0 for container in self._main) else "Failed")
        self.deleted.wait()
        self._api.request("DELETE", f"{CORE}/pods/{self._name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": self._pod["metadata"]["uid"]}})

    def _initialize(self, container: Container) -> bool:
        container.start(self._namespace)
        while not self.deleted.wait(TICK_SECONDS):
            if container not in self._sidecars and container.exit_code() == 0:
                return True
            self._keep_running(container)
            if container in self._sidecars and container.started:
                return True
        return False

    def _serve(self) -> None:
        for container in self._main:
            container.start(self._namespace)
        while not self.deleted.wait(TICK_SECONDS):
            if self._pod["spec"]["restartPolicy"] == "Never" and not any(container.is_running() for container in self._main):
                return
            for container in self._sidecars + self._main:
                self._keep_running(container)
            self._report("Running")
            self._update_secrets()

    def _update_secrets(self) -> None:
        if time.monotonic() < self._secrets_due:
            return
        self._secrets_due = time.monotonic() + SECRETS_SECONDS
        for volume in self._pod["spec"]["volumes"]:
            if (source := volume.get("secret")) and (files := self._files_of("secret", source | {"optional": True})):
                project(self._volumes[volume["name"]], files, source["defaultMode"])

    def _keep_running(self, container: Container) -> None:
        if container.is_running():
            if not container.probe(self._address):
                container.send(signal.SIGKILL)
        elif self._pod["spec"]["restartPolicy"] != "Never":
            self.faults.append(f"{self._folder.name}: {container.name} has ended with {container.exit_code()}")
            time.sleep(1)
            container.start(self._namespace)

    def _stop(self) -> None:
        """Sidecars stop last, and share the grace period."""
        deadline = time.monotonic() + self._pod["spec"]["terminationGracePeriodSeconds"]
        for container in self._main + self._init[::-1]:
            if not container.is_running():
                continue
            container.send(signal.SIGTERM)
            while container.is_running():
                if time.monotonic() > deadline:
                    container.send(signal.SIGKILL)
                elif container.started:
                    container.probe(self._address)
                self._report("Running")
                time.sleep(TICK_SECONDS)
            if container.exit_code() != 0:
                self.faults.append(f"{self._folder.name}: {container.name} has stopped with {container.exit_code()}")

    def _report(self, phase: str) -> None:
        ready = phase == "Running" and all(container.ready and container.is_running() for container in self._sidecars + self._main)
        if self._reported == (phase, ready):
            return
        self._reported = (phase, ready)
        conditions = [{"type": kind, "status": str(ready), "lastTransitionTime": now()} for kind in ("Ready", "ContainersReady")]
        status = {"phase": phase, "conditions": conditions, "podIP": self._address, "podIPs": [{"ip": self._address}]}
        code, answer = self._api.request(
            "PATCH", f"{CORE}/pods/{self._name}/status", {"metadata": {"uid": self._pod["metadata"]["uid"]}, "status": status}
        )
        check(code == 200 or phase in ("Succeeded", "Failed"), f"the status of {self._name} was refused: {answer.get('message')}")

    def _make_volume(self, volume: Object) -> Path:
        """As with fsGroup, all files belong to root and to that group."""
        group = account_of(self._pod)["fsGroup"]
        name: str = volume["name"]
        ((kind, source),) = (item for item in volume.items() if item[0] != "name")
        folder: Path = self._folder / name
        if kind == "persistentVolumeClaim":
            folder = self._work / "volumes" / self._api.find(f"{CORE}/persistentvolumeclaims/{source['claimName']}")["spec"]["volumeName"]
        if not folder.exists():
            folder.mkdir(parents=True)
            os.chown(folder, 0, group)
            folder.chmod(0o2777 if kind == "emptyDir" else 0o2775)
            if kind == "persistentVolumeClaim":
                (folder / "lost+found").mkdir(0o770)
        if files := self._files_of(kind, source):
            project(folder, files, source["defaultMode"])
        return folder

    def _files_of(self, kind: str, source: Object) -> dict[str, bytes]:
        if kind == "secret":
            secret = self._api.find(f"{CORE}/secrets/{source['secretName']}")
            check(secret or source.get("optional"), f"{self._name} mounts the missing Secret {source['secretName']}")
            return {name: base64.b64decode(value) for name, value in secret.get("data", {}).items()}
        if kind == "configMap":
            return {name: value.encode() for name, value in self._api.call("GET", f"{CORE}/configmaps/{source['name']}")["data"].items()}
        if kind == "downwardAPI":
            annotations = self._pod["metadata"]["annotations"]
            return {item["path"]: annotations[item["fieldRef"]["fieldPath"].split("'")[1]].encode() for item in source["items"]}
        if kind == "serviceAccountToken":
            path = f"{CORE}/serviceaccounts/{self._pod['spec']['serviceAccountName']}/token"
            return {source["path"]: self._api.create(path, {"spec": {"expirationSeconds": source["expirationSeconds"]}})["status"]["token"].encode()}
        if kind == "projected":
            return {name: text for part in source["sources"] for item in part.items() for name, text in self._files_of(*item).items()}
        check(kind in ("emptyDir", "persistentVolumeClaim"), f"volumes of the kind {kind} are not imitated")
        return {}
