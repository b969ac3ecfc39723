"""Stands in for the kubelets, the provisioner of volumes and the DNS server of a Kubernetes cluster."""

import threading
import time
import traceback
from collections.abc import Callable
from pathlib import Path

from containers import Image
from control_plane import CORE, NAMESPACE, ControlPlane
from machine import run
from network import DOMAIN, NameServer, Network
from pods import Pod

ZONES = {"machine-1": "east", "machine-2": "east", "machine-3": "west", "machine-4": "west", "machine-5": "north"}


class Machines:
    def __init__(self, api: ControlPlane, network: Network, image: Image, work: Path) -> None:
        self.names = NameServer(network.gateway)
        self._api, self._network, self._image, self._work = api, network, image, work
        self._pods: dict[str, Pod] = {}
        self._provisioned: set[str] = set()
        self._errors: list[str] = []
        search = f"search {NAMESPACE}.{DOMAIN} {DOMAIN} cluster.local"
        (image.etc / "resolv.conf").write_text(f"nameserver {network.gateway}\n{search}\noptions ndots:5\n")
        for name in ("resolv.conf", "nsswitch.conf", "hosts"):  # The test's own programs use this name server, too.
            run("mount", "--bind", image.etc / name, f"/etc/{name}")
        Path("/run/root").mkdir(exist_ok=True)
        for name, zone in ZONES.items():
            labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}
            api.create(
                "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "status": {"capacity": {"cpu": "8", "memory": "32Gi", "pods": "20"}}}
            )
        self._in_background(self._watch)

    def faults(self) -> list[str]:
        """The containers that have crashed or had to be killed, and the errors of this imitation."""
        return self._errors + [fault for pod in list(self._pods.values()) for fault in pod.faults]

    def forget_crashes(self) -> None:
        """For a test that has broken pods on purpose."""
        for pod in list(self._pods.values()):
            pod.faults.clear()

    def _in_background(self, task: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                task()
            except Exception:
                self._errors.append(traceback.format_exc())

        threading.Thread(target=guarded, daemon=True).start()

    def _watch(self) -> None:
        while True:
            self._provision()
            self._follow_pods()
            self._publish()
            time.sleep(0.25)

    def _provision(self) -> None:
        for claim in self._api.items(f"{CORE}/persistentvolumeclaims"):
            uid, wanted = claim["metadata"]["uid"], claim["spec"]
            if uid not in self._provisioned:
                self._provisioned.add(uid)
                name = f"{claim['metadata']['name']}.{len(self._provisioned)}"
                owner = {"namespace": NAMESPACE, "name": claim["metadata"]["name"], "uid": uid}
                spec = {"capacity": wanted["resources"]["requests"], "accessModes": wanted["accessModes"], "claimRef": owner}
                self._api.create("/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec | {"hostPath": {"path": f"/{name}"}}})

    def _follow_pods(self) -> None:
        for pod in self._api.items(f"{CORE}/pods"):
            uid = pod["metadata"]["uid"]
            if not pod["spec"].get("nodeName"):
                continue
            if uid not in self._pods:
                self._pods[uid] = Pod(self._api, self._network, self._image, pod, self._work)
                self._in_background(self._pods[uid].run)
            if "deletionTimestamp" in pod["metadata"]:
                self._pods[uid].deleted.set()

    def _publish(self) -> None:
        """There is no kube-proxy, so the name of every Service has the addresses of its pods."""
        names: dict[str, dict[str, str]] = {}
        for part in self._api.items(f"/apis/discovery.k8s.io/v1/namespaces/{NAMESPACE}/endpointslices"):
            service = f"{part['metadata']['labels']['kubernetes.io/service-name']}.{NAMESPACE}.{DOMAIN}"
            for endpoint in part.get("endpoints") or []:
                if endpoint["conditions"]["ready"]:
                    for name in [service] + ([f"{endpoint['hostname']}.{service}"] if "hostname" in endpoint else []):
                        names.setdefault(name, {})[endpoint["targetRef"]["name"]] = endpoint["addresses"][0]
        self.names.endpoints = names
