"""Follows docs/operating/kubernetes.md with helm and Git."""

import os
import time

from control_plane import CORE, Object
from machine import attempt, check, run, wait_for
from machines import ZONES
from network import DOMAIN
from pods import now
from release import HOST, JOBS, NAME, Clone, Release, is_ready

SSH_URL = f"ssh://git@{NAME}-ssh:2222"


def step(text: str) -> None:
    print(time.strftime("%T"), text)


def push_both_ways(release: Release, clone: Clone) -> None:
    clone.push(f"{release.url()}/team/tool.git")
    clone.push(f"{SSH_URL}/team/tool.git")
    clone.check_is_at(f"{release.url()}/team/tool.git")


def check_zones(release: Release) -> None:
    zones = {pod["metadata"]["name"]: ZONES[pod["spec"]["nodeName"]] for pod in release.pods()}
    reported = {node["peer"].split(".")[0]: node["zone"] for node in release.nodes()}
    check(reported == zones and set(zones.values()) == set(ZONES.values()), f"the nodes report {reported}, and run in {zones}")


def status_of(*arguments: str) -> str:
    return attempt("curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}", *arguments).stdout


def secrets_of(release: Release) -> dict[str, Object]:
    return {one["metadata"]["name"]: one["data"] for one in release.api.items(f"{CORE}/secrets") if one["metadata"]["name"].startswith(NAME)}


def check_refusal(release: Release, option: str, word: str) -> None:
    done = release.try_helm("upgrade", f"--set={option}")
    check(done.returncode != 0 and word in done.stderr, f"{option} is not refused: {done.stderr}")


def report_readiness(release: Release, pod: str, ready: bool) -> None:
    conditions = [{"type": kind, "status": str(ready), "lastTransitionTime": now()} for kind in ("Ready", "ContainersReady")]
    release.api.call("PATCH", f"{CORE}/pods/{pod}/status", {"status": {"conditions": conditions}})


def lifecycle(release: Release) -> None:
    step("helm install --wait gives three nodes in three zones, and an administrator")
    release.install({"ssh": {"enabled": True}, "zones": {"enabled": True}})
    release.check_health(3)
    check_zones(release)
    check(release.secret("tls", "ca.crt") != release.secret("peer", "ca.crt"), "HTTPS uses the authority of the peers")
    release.add_key()
    clone = Clone(release.work / "tool")
    push_both_ways(release, clone)

    step("a robot's token reads the metrics of a pod under the name of the ServiceMonitor")
    release.quorate("user", "create", "prometheus", "--robot")
    token = release.quorate("token", "create", "scrape", "--user", "prometheus").split("token: ")[-1].split()[0]
    scrape = ["--cacert", os.environ["GIT_SSL_CAINFO"], f"https://{NAME}.git.svc:7080/metrics"]
    check((status_of(*scrape), status_of("--oauth2-bearer", token, *scrape)) == ("401", "200"), "the metrics do not follow the token")

    step("an upgrade replaces all pods, keeps the Secrets, and has no Job")
    secrets, pods = secrets_of(release), {pod["metadata"]["uid"] for pod in release.pods()}
    release.upgrade({"config": '[server]\nurl = "https://code.example.org"\n'})
    check(not pods & {pod["metadata"]["uid"] for pod in release.pods()}, "a pod still has the former configuration")
    check(secrets_of(release) == secrets and not release.api.items(JOBS), "the upgrade has changed a Secret or has a Job")
    check_zones(release)
    push_both_ways(release, clone)

    step("an upgrade may not replace the peers' authority, restore, or stop two pods")
    check_refusal(release, "certManager.enabled=true", "peer.existingSecret")
    check_refusal(release, "restore.from=s3://backups/old", "running cluster")
    check_refusal(release, "replicas=1", "one node at a time")
    report_readiness(release, f"{NAME}-0", ready=False)
    check_refusal(release, "image.tag=next", f"{NAME}-0 is not ready")
    report_readiness(release, f"{NAME}-0", ready=True)

    step("a fourth pod joins, with a certificate for a new host from the same authority")
    release.upgrade({"replicas": 4, "hosts": [HOST]})
    release.check_health(4)
    release.machines.names.aliases[HOST] = f"{NAME}-3.{NAME}-peers.git.{DOMAIN}"
    clone.check_is_at(f"{release.url(HOST)}/team/tool.git")

    step("the fourth node leaves")
    (last,) = (node for node in release.nodes() if node["peer"].startswith(f"{NAME}-3."))
    release.machines.names.aliases[f"{NAME}.git.{DOMAIN}"] = f"{NAME}-0.{NAME}-peers.git.{DOMAIN}"
    release.quorate("cluster", "remove-node", str(last["id"]))
    release.upgrade({"replicas": 3})
    release.delete_claim(f"{NAME}-3")
    wait_for("the end of the fourth pod", lambda: len(release.pods()) == 3)
    release.check_health(3)

    step("a new installation continues with the claims and Secrets of the former one")
    secrets = secrets_of(release)
    release.uninstall()
    release.install(release.values)
    check(secrets_of(release) == secrets, "the installation has changed a Secret")
    push_both_ways(release, clone)


def ipv6(release: Release) -> None:
    step("on IPv6 alone, plain HTTP serves only the administrator of an existing Secret")
    token = os.urandom(20).hex()
    release.api.create(f"{CORE}/secrets", {"metadata": {"name": f"{NAME}-admin"}, "stringData": {"token": token + "\n"}})
    admin = {"user": "ann", "existingSecret": f"{NAME}-admin"}
    release.install({"tls": {"enabled": False}, "admin": admin, "ssh": {"enabled": True}, "zones": {"enabled": True}})
    release.token = token
    release.check_health(3)
    check_zones(release)
    check(status_of(f"http://{NAME}:7080/api/v1/users") == "401", "a client without a token is served")
    release.add_key()
    clone = Clone(release.work / "tool")
    push_both_ways(release, clone)

    step("without that Secret, a pod that has lost its volume takes over from its former id")
    release.api.call("DELETE", f"{CORE}/secrets/{NAME}-admin")
    former = {node["id"] for node in release.nodes()}
    release.delete_claim(f"{NAME}-1")
    release.api.call("DELETE", f"{CORE}/pods/{NAME}-1")
    wait_for("three ready pods", lambda: sum(map(is_ready, release.pods())) == 3)
    release.check_health(3)
    check(len(former & {node["id"] for node in release.nodes()}) == 2, "the pod has kept its id")
    push_both_ways(release, clone)


def restore(release: Release) -> None:
    step("a cluster writes an encrypted archive to a shared volume")
    claim = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}
    release.api.create(f"{CORE}/persistentvolumeclaims", {"metadata": {"name": "archive"}, "spec": claim})
    release.api.create(f"{CORE}/secrets", {"metadata": {"name": "archive-key"}, "stringData": {"key": os.urandom(32).hex()}})
    archive = {"existingClaim": "archive", "keySecret": "archive-key", "target": "/mnt/archive/first"}
    release.install({"archive": archive})
    clone = Clone(release.work / "tool")
    clone.push(f"{release.url()}/team/tool.git")
    wait_for("the archive", lambda: "archive is up to date" in release.quorate("cluster", "status"))

    step("after the loss of all volumes, the Job refuses to found another cluster")
    lose_all(release)
    release.helm("install")
    wait_for("the Job's failure", lambda: any(pod["status"]["phase"] == "Failed" for pod in release.pods("bootstrap")))
    output = "".join(map(release.output_of, release.pods("bootstrap")))
    check("archive" in output and not any(map(is_ready, release.pods())), f"the Job has not refused because of the archive: {output}")

    step("a restore Job that has failed is repeated and fills the first volume, while no node runs")
    lose_all(release)
    release.values = {"archive": archive | {"target": "/mnt/archive/second"}, "restore": {"from": "/mnt/archive/missing"}}
    release.helm("install")
    wait_for("the Job's failure", lambda: any(pod["status"]["phase"] == "Failed" for pod in release.pods("restore")))
    run("kubectl", "delete", "job", f"{NAME}-restore", "--cascade=foreground")
    release.values["restore"]["from"] = archive["target"]
    release.helm("upgrade", "--wait", "--wait-for-jobs", "--timeout=3m")
    check(not release.pods() and not release.pods("bootstrap"), "a node or the bootstrap Job runs during the restore")

    step("the upgrade starts three nodes with the restored data")
    release.upgrade({"restore": {"from": ""}})
    release.check_health(3)
    clone.check_is_at(f"{release.url()}/team/tool.git")
    clone.push(f"{release.url()}/team/tool.git")
    wait_for("the new archive", lambda: "archive is up to date" in release.quorate("cluster", "status"))


def lose_all(release: Release) -> None:
    release.uninstall()
    run("kubectl", "delete", "persistentvolumeclaims", "--selector", f"app.kubernetes.io/instance={NAME}")
