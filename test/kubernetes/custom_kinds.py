"""The kinds of resources that other projects add to Kubernetes, and that the chart or Traefik needs."""

import os
import re

from control_plane import ControlPlane, Object
from machine import run

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
KINDS = {
    "cert-manager.io/v1": "Certificate Issuer",
    "monitoring.coreos.com/v1": "ServiceMonitor PrometheusRule",
    "gateway.networking.k8s.io/v1": "GatewayClass Gateway HTTPRoute GRPCRoute TLSRoute BackendTLSPolicy",
    "gateway.networking.k8s.io/v1beta1": "ReferenceGrant",
    "traefik.io/v1alpha1": "IngressRoute IngressRouteTCP IngressRouteUDP Middleware MiddlewareTCP ServersTransport ServersTransportTCP "
    "TLSOption TLSStore TraefikService",
}


def stand_in(api_version: str, kind: str) -> Object:
    """A definition that accepts any fields."""
    group, version = api_version.split("/")
    plural = re.sub("cy$", "cie", kind.lower()).replace("class", "classe") + "s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": version, "served": True, "storage": True, "schema": schema, "subresources": {"status": {}}}]
    scope = "Cluster" if kind == "GatewayClass" else "Namespaced"
    metadata = {"name": f"{plural}.{group}", "annotations": {"api-approved.kubernetes.io": "unapproved"}}  # Groups below k8s.io need it.
    return {"metadata": metadata, "spec": {"group": group, "scope": scope, "names": {"kind": kind, "plural": plural}, "versions": versions}}


def define_custom_kinds(api: ControlPlane) -> None:
    if folder := os.environ.get("QUORATE_CRDS"):
        run("kubectl", "apply", "--server-side", "--filename", folder)
    unchecked = []
    for api_version, kinds in KINDS.items():
        for kind in kinds.split():
            definition = stand_in(api_version, kind)
            if not api.find(f"{DEFINITIONS}/{definition['metadata']['name']}"):
                api.create(DEFINITIONS, definition)
                unchecked.append(kind)
    if unchecked:
        print(f"QUORATE_CRDS does not define these kinds, so their fields are not checked: {', '.join(unchecked)}")
    run("kubectl", "wait", "--for=condition=Established", "customresourcedefinitions", "--all")
