"""The real control plane of Kubernetes, and a client of its API."""

import http.client
import json
import os
import secrets
import ssl
import threading
from pathlib import Path
from typing import Any

from machine import check, run, spawn, wait_for
from network import Network, with_port

Object = dict[str, Any]

NAMESPACE = "git"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
# Without the controller that watches the heartbeats of machines.
CONTROLLERS = "statefulset,job,disruption,endpointslice,garbagecollector,serviceaccount,root-ca-cert-publisher,persistentvolume-binder,pvc-protection"


class ControlPlane:
    """Its only namespace enforces the restricted level of pod security. kubectl and helm use it by default."""

    def __init__(self, work: Path, binary: Path, network: Network) -> None:
        self._folder = work / "control"
        self._address = network.gateway
        self._token = secrets.token_hex(16)
        self._connections = threading.local()
        run(binary, "cluster", "certificates", self._folder, "--node", "kubernetes.default.svc", "--alias", network.gateway)
        self._tls = ssl.create_default_context(cafile=self._folder / "ca.crt")
        self._write_kubeconfig()
        self._start_api_server(network)
        levels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.create("/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": levels}})

    def start_controllers(self) -> None:
        common = [f"--kubeconfig={os.environ['KUBECONFIG']}", "--leader-elect=false", "--secure-port=0"]
        options = [f"--controllers={CONTROLLERS}", f"--root-ca-file={self._folder}/ca.crt", "--pvclaimbinder-sync-period=1s"]
        spawn(self._folder / "controllers.log", "kube-controller-manager", *common, *options)
        spawn(self._folder / "scheduler.log", "kube-scheduler", *common)
        wait_for("the controllers", lambda: self.find(f"{CORE}/serviceaccounts/default"))

    def request(self, method: str, path: str, body: Object | None = None) -> tuple[int, Object]:
        """Safe from any thread. A PATCH is a merge patch."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": kind, "Accept": "application/json"}
        for _ in range(2):  # The server closes idle connections.
            if not hasattr(self._connections, "own"):
                self._connections.own = http.client.HTTPSConnection(self._address, 443, context=self._tls, timeout=60)
            try:
                self._connections.own.request(method, path, body and json.dumps(body), headers)
                response = self._connections.own.getresponse()
                text = response.read()
                return response.status, json.loads(text) if text.startswith(b"{") else {}
            except OSError, http.client.HTTPException:
                self._connections.own.close()
        return 0, {}

    def call(self, method: str, path: str, body: Object | None = None) -> Object:
        status, answer = self.request(method, path, body)
        check(200 <= status < 300, f"{method} {path}: {status} {answer.get('message')}")
        return answer

    def create(self, path: str, body: Object) -> Object:
        return self.call("POST", f"{path}?fieldValidation=Strict", body)

    def find(self, path: str) -> Object:
        """Empty if the object does not exist."""
        status, answer = self.request("GET", path)
        check(status in (200, 404), f"GET {path}: {status} {answer.get('message')}")
        return answer if status == 200 else {}

    def items(self, path: str) -> list[Object]:
        return list(self.call("GET", path)["items"] or [])

    def _write_kubeconfig(self) -> None:
        cluster = {"server": f"https://{with_port(self._address, 443)}", "certificate-authority": str(self._folder / "ca.crt")}
        config = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": NAMESPACE}}],
            "current-context": "test",
        }
        file = self._folder / "kubeconfig"
        file.touch(0o600)
        file.write_text(json.dumps(config))
        os.environ["KUBECONFIG"] = str(file)

    def _start_api_server(self, network: Network) -> None:
        folder = self._folder
        (folder / "tokens").write_text(f"{self._token},test,test,system:masters\n")
        run("openssl", "genrsa", "-out", folder / "accounts.key", "2048")
        etcd = "http://127.0.0.1:2379"
        spawn(folder / "etcd.log", "etcd", f"--data-dir={folder}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}")
        options = {
            "etcd-servers": etcd,
            "bind-address": self._address,
            "advertise-address": self._address,
            "secure-port": "443",
            "tls-cert-file": f"{folder}/kubernetes.default.svc.crt",
            "tls-private-key-file": f"{folder}/kubernetes.default.svc.key",
            "token-auth-file": f"{folder}/tokens",
            "authorization-mode": "RBAC",
            "service-account-issuer": "https://kubernetes.default.svc",
            "service-account-key-file": f"{folder}/accounts.key",
            "service-account-signing-key-file": f"{folder}/accounts.key",
            "service-cluster-ip-range": network.services,
            "disable-admission-plugins": "TaintNodesByCondition",
        }
        spawn(folder / "api.log", "kube-apiserver", *(f"--{name}={value}" for name, value in options.items()))
        wait_for("the API server", lambda: self.request("GET", "/readyz")[0] == 200)
