"""The life of one pod, as a kubelet leads it."""

import base64
import os
import signal
import threading
import time
from pathlib import Path

from containers import Container, Image
from control_plane import CORE, ControlPlane, Object
from machine import check
from network import Network

TICK_SECONDS = 0.1


def now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


class Pod:
    """run() has a thread of its own. Other threads only set `deleted`, and read `faults`."""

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
        self._reported: tuple[str, bool] | None = None

    def run(self) -> None:
        self._folder.mkdir(parents=True)
        for volume in self._pod["spec"]["volumes"]:
            self._volumes[volume["name"]] = self._make_volume(volume)
        self._report("Pending")
        if all(self._initialize(container) for container in self._init):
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
        group = self._pod["spec"]["securityContext"]["fsGroup"]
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
        for file, content in self._files_of(kind, source).items():
            (folder / file).write_bytes(content)
            (folder / file).chmod(source["defaultMode"] | 0o040)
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
