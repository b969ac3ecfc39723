"""Sends the rendered chart and the plain manifest to the API server, with strict validation and restricted pod security."""

import base64
import json
import re
import subprocess
import tempfile
import tomllib

from control_plane import CORE, ControlPlane, Object
from custom_kinds import define_custom_kinds
from machine import SOURCE, attempt, check, run
from release import CHART, HOST, NAME

MONITORING = {"serviceMonitor": {"enabled": True, "tokenSecret": "scrape", "labels": {"a": "b"}}, "prometheusRule": {"enabled": True}}
BUCKET = {"target": "s3://backups/new", "keep": "30d", "keySecret": "key", "s3": {"endpoint": "https://s3.example.org", "existingSecret": "s3"}}
ON = {"enabled": True}
ROUTE = ON | {"parentRefs": [{"name": "public", "namespace": "gateways", "sectionName": "https"}]}
ADDRESSES = ["192.0.2.7", "2001:db8::7"]
AUTHORITY = [{"group": "", "kind": "ConfigMap", "name": "company-ca"}]

ACCEPTED: dict[str, Object] = {
    "defaults": {},
    "everything": {
        "image": {"tag": "1", "pullSecrets": ["registry"]},
        "replicas": 5,
        "hosts": [*ADDRESSES, HOST, "code.example.org"],
        "config": '[limits]\nmemory_bytes = 4294967296\n[timeouts]\ndrain_ms = 120000\n[[oidc]]\nissuer = "https://ci.example.org"\n',
        "certManager": ON,
        "service": {"type": "LoadBalancer", "port": 8443, "annotations": {"a": "b"}},
        "ingress": ON | {"className": "nginx", "tlsSecret": "public"},
        "httpRoute": ROUTE | {"annotations": {"a": "b"}},
        "ssh": ON | {"service": {"type": "NodePort", "annotations": {"a": "b"}}},
        "zones": ON,
        "archive": BUCKET,
        "metrics": MONITORING,
        "networkPolicy": ON | {"clients": [{"ipBlock": {"cidr": "2001:db8::/32"}}]},
        "persistence": {"size": "1Ti", "storageClass": "local"},
        "nodeSelector": {"disk": "fast"},
        "tolerations": [{"key": "git", "operator": "Exists"}],
        "podAnnotations": {"a": "b"},
        "podLabels": {"a": "b"},
        "serviceAccount": {"annotations": {"a": "b"}},
        "extraEnv": [{"name": "SSL_CERT_FILE", "value": "/trust/ca.crt"}],
        "extraVolumes": [{"name": "trust", "configMap": {"name": "trust"}}],
        "extraVolumeMounts": [{"name": "trust", "mountPath": "/trust"}],
    },
    "plain HTTP": {"hosts": [HOST], "tls": {"enabled": False}, "ingress": ON, "httpRoute": ROUTE, "metrics": MONITORING, "networkPolicy": ON},
    "a Gateway and addresses": {"hosts": [*ADDRESSES, HOST], "httpRoute": ROUTE},
    "a Gateway and a private authority": {"hosts": [HOST], "tls": {"existingSecret": "tls"}, "httpRoute": ROUTE | {"caCertificateRefs": AUTHORITY}},
    "assigned ids": {"podSecurityContext": {"runAsUser": None, "runAsGroup": None, "fsGroup": None}},
    "other ids": {"podSecurityContext": {"runAsUser": 1000680000, "fsGroup": 1000680000}},
    "a public issuer": {
        "hosts": [*ADDRESSES, HOST],
        "certManager": ON | {"issuerRef": {"kind": "ClusterIssuer", "name": "acme"}},
        "metrics": MONITORING,
        "httpRoute": ROUTE,
    },
    "existing Secrets": {name: {"existingSecret": name} for name in ("admin", "tls", "peer")}
    | {"ssh": ON | {"existingSecret": "ssh"}, "bootstrap": {"enabled": False}},
    "one machine and the longest name": {"antiAffinity": "preferred", "fullnameOverride": "n" * 40, "ssh": ON, "certManager": ON},
    "a restore from a bucket": {"archive": BUCKET, "restore": {"from": "s3://backups/old", "extraArgs": ["--until=2026-12-18 17:00"]}},
    "a restore from a volume": {"archive": {"existingClaim": "archive", "target": "/mnt/archive/new"}, "restore": {"from": "/mnt/archive/old"}},
    "LFS files in a bucket": {"lfs": {"target": "s3://assets/git", "cacheBytes": 2**34, "keySecret": "key", "s3": {"existingSecret": "s3"}}},
    "a restore of LFS files to a volume": {"lfs": {"existingClaim": "lfs", "target": "/mnt/lfs/new"}, "restore": {"from": "s3://backups/old"}},
}

# Each with a word of the expected message.
REFUSED: list[tuple[Object, str]] = [
    ({"replica": 3}, "replica"),
    ({"replicas": 0}, "replicas"),
    ({"replicas": "three"}, "replicas"),
    ({"ssh": {"enable": True}}, "enable"),
    ({"tls": {"enabled": "false"}}, "enabled"),
    ({"hosts": ["https://git.example.org"]}, "hosts"),
    ({"resources": {"limits": {"memory": None}}}, "memory"),
    ({"persistence": {"size": "large"}}, "size"),
    ({"archive": {"target": "backups"}}, "target"),
    ({"archive": {"target": "/var/backups"}}, "no shared volume"),
    ({"archive": BUCKET, "restore": {"from": "s3://backups/new/"}}, "must differ"),
    ({"fullnameOverride": "on"}, "cannot name"),
    ({"config": "[server"}, "TOML"),
    ({"hosts": ["192.0.2.700"]}, "hosts"),
    ({"hosts": ["git.example.org:443"]}, "hosts"),
    ({"ingress": ON}, "needs hosts"),
    ({"ingress": ON, "hosts": ADDRESSES}, "DNS name"),
    ({"httpRoute": ROUTE}, "needs hosts"),
    ({"httpRoute": ON, "hosts": [HOST]}, "parentRefs"),
    ({"ssh": ON, "podSecurityContext": {"runAsUser": None}}, "708"),
    ({"ssh": ON, "podSecurityContext": {"runAsGroup": 1000}}, "708"),
    ({"certManager": {"issuerRef": {"name": "acme"}}}, "certManager.enabled"),
    ({"metrics": {"serviceMonitor": ON}}, "tokenSecret"),
]


def render(values: Object, *options: str) -> subprocess.CompletedProcess[str]:
    return attempt("helm", "template", NAME, CHART, "--values=-", *options, given=json.dumps(values))


def admit(api: ControlPlane, manifest: str) -> list[Object]:
    """Returns the objects as the API server would store them. Pod security is enforced only on pods, so it sends those too."""
    apply = ["kubectl", "apply", "--server-side", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "--output=json", "--filename=-"]
    objects: list[Object] = json.loads(run(*apply, given=manifest))["items"]
    for owner in objects:
        if template := owner.get("spec", {}).get("template"):
            claims = [claim["metadata"]["name"] for claim in owner["spec"].get("volumeClaimTemplates", [])]
            volumes = template["spec"]["volumes"] + [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in claims]
            api.request("POST", f"{CORE}/serviceaccounts", {"metadata": {"name": template["spec"].get("serviceAccountName", "default")}})
            pod = {"metadata": template["metadata"] | {"name": "pod"}, "spec": template["spec"] | {"volumes": volumes}}
            api.call("POST", f"{CORE}/pods?dryRun=All&fieldValidation=Strict", pod)
            for container in template["spec"].get("initContainers", []) + template["spec"]["containers"]:
                check("memory" in container["resources"]["limits"], f"{container['name']} has no memory limit")
    return objects


def of_kind(objects: list[Object], kind: str) -> list[Object]:
    return [one for one in objects if one["kind"] == kind]


def check_selectors(objects: list[Object]) -> None:
    selectors = [one["spec"]["selector"] for one in of_kind(objects, "Service")]
    selectors += [one["spec"]["selector"]["matchLabels"] for kind in ("StatefulSet", "PodDisruptionBudget") for one in of_kind(objects, kind)]
    for owner in of_kind(objects, "StatefulSet") + of_kind(objects, "Job"):
        for selector in selectors:
            selected = selector.items() <= owner["spec"]["template"]["metadata"]["labels"].items()
            check(selected == (owner["kind"] == "StatefulSet"), f"{selector} is wrong about the pods of {owner['metadata']['name']}")


def check_everything(objects: list[Object]) -> None:
    config = tomllib.loads(of_kind(objects, "StatefulSet")[0]["spec"]["template"]["metadata"]["annotations"]["quorate/config"])
    check(repr(config["limits"]["memory_bytes"]) == "4294967296" and config["oidc"][0]["issuer"], f"config was changed: {config}")
    check(config["server"]["url"] == f"https://{HOST}" and config["backup"]["s3_credentials"], f"config lacks the chart's keys: {config}")
    grace = of_kind(objects, "StatefulSet")[0]["spec"]["template"]["spec"]["terminationGracePeriodSeconds"]
    check(grace * 1000 > config["timeouts"]["announce_stop_ms"] + 120000, f"a grace period of {grace} s is too short")
    rules = [rule for group in of_kind(objects, "PrometheusRule")[0]["spec"]["groups"] for rule in group["rules"]]
    shipped = (SOURCE / "packaging/monitoring/alerts.yml").read_text()
    check([rule["alert"] for rule in rules] == re.findall(r"- alert: (\w+)", shipped), "the alerts differ from alerts.yml")
    check("{{ $labels.instance }}" in rules[0]["annotations"]["summary"], "Helm has expanded a template of Prometheus")


def check_generated_certificate(objects: list[Object]) -> None:
    (secret,) = (one for one in of_kind(objects, "Secret") if one["metadata"]["name"] == f"{NAME}-tls")
    certificate = base64.b64decode(secret["data"]["tls.crt"]).decode()
    for option, host in [("-checkhost", HOST), *(("-checkip", address) for address in ADDRESSES)]:
        check("does match" in attempt("openssl", "x509", "-noout", option, host, given=certificate).stdout, f"the certificate lacks {host}")
    lasts = [attempt("openssl", "x509", "-checkend", str(days * 86400), given=certificate).returncode == 0 for days in (729, 824)]
    check(lasts == [True, False], "the certificate must last for two years, and for less than the 825 days that Apple's systems accept")


def check_issued_certificate(objects: list[Object]) -> None:
    (spec,) = (one["spec"] for one in of_kind(objects, "Certificate") if one["metadata"]["name"] == f"{NAME}-tls")
    check(spec["ipAddresses"] == ADDRESSES and spec["dnsNames"][0] == HOST, f"the Certificate confuses names and addresses: {spec}")
    check("duration" not in spec, "the Certificate does not have cert-manager's default of 90 days")


def check_routes(admitted: dict[str, list[Object]]) -> None:
    service = f"{NAME}.git.svc"
    expected = {
        "a Gateway and addresses": {"hostname": service, "caCertificateRefs": [{"group": "", "kind": "ConfigMap", "name": f"{NAME}-tls-ca"}]},
        "everything": {"hostname": service, "caCertificateRefs": [{"group": "", "kind": "Secret", "name": f"{NAME}-tls-issued"}]},
        "a public issuer": {"hostname": HOST, "wellKnownCACertificates": "System"},
        "a Gateway and a private authority": {"hostname": HOST, "caCertificateRefs": AUTHORITY},
        "plain HTTP": {},
    }
    for name, validation in expected.items():
        found = [one["spec"]["validation"] for one in of_kind(admitted[name], "BackendTLSPolicy")] or [{}]
        check(found == [validation], f"{name}: the Gateway verifies the pods with {found}")
        check(of_kind(admitted[name], "HTTPRoute")[0]["spec"]["hostnames"][0] == HOST, f"{name}: the HTTPRoute has an address")


def check_accounts(admitted: dict[str, list[Object]]) -> None:
    for name, ids in (("defaults", [708] * 3), ("assigned ids", [None] * 3), ("other ids", [1000680000, 708, 1000680000])):
        for owner in of_kind(admitted[name], "StatefulSet") + of_kind(admitted[name], "Job"):
            context = owner["spec"]["template"]["spec"]["securityContext"]
            check([context.get(key) for key in ("runAsUser", "runAsGroup", "fsGroup")] == ids, f"{name}: a {owner['kind']} has {context}")


def check_copy() -> None:
    with tempfile.TemporaryDirectory() as folder:
        run("cp", "-r", CHART, folder)
        run("helm", "template", NAME, f"{folder}/{CHART.name}", "--set=metrics.prometheusRule.enabled=true")


def validate(api: ControlPlane) -> None:
    define_custom_kinds(api)
    run("helm", "lint", "--strict", CHART)
    check_copy()
    version = re.findall(r"project\(quorate VERSION (\S+)", (SOURCE / "CMakeLists.txt").read_text())[0]
    check(f"appVersion: {version}\n" in (CHART / "Chart.yaml").read_text(), f"Chart.yaml needs the appVersion {version}")
    check_selectors(admit(api, (SOURCE / "packaging/container/statefulset.yaml").read_text()))
    admitted = {}
    for name, values in ACCEPTED.items():
        done = render(values)
        check(done.returncode == 0, f"{name}: {done.stderr}")
        admitted[name] = admit(api, done.stdout)
        check_selectors(admitted[name])
        print(f"accepted: {name}, with {len(admitted[name])} objects")
    check_everything(admitted["everything"])
    check_generated_certificate(admitted["a Gateway and addresses"])
    check_issued_certificate(admitted["everything"])
    check_issued_certificate(admitted["a public issuer"])
    check_routes(admitted)
    check_accounts(admitted)
    existing = admitted["existing Secrets"]
    check(not of_kind(existing, "Secret") + of_kind(existing, "Job"), "existing Secrets still give a Secret or a Job")
    check("kind: Job" not in render({}, "--is-upgrade").stdout, "an upgrade has a Job")
    for values, word in REFUSED:
        done = render(values)
        check(done.returncode != 0 and word in done.stderr, f"{values} is not refused for '{word}': {done.stderr}")
    print(f"refused: {len(REFUSED)} bad sets of values")
