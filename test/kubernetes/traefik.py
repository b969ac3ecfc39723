"""Runs the real Traefik in front of the pods, with the examples of the manual."""

import contextlib
import os
import re
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from control_plane import NAMESPACE
from custom_kinds import define_custom_kinds
from machine import attempt, check, run, spawn, wait_for
from network import Network
from release import HOST, Clone, Release, example
from stories import status_of, step

GATEWAY_API = "/apis/gateway.networking.k8s.io/v1"
PUBLIC_SECRET = "git-example-org"
UNCHANGED_PORT = 8443  # An entry point with Traefik's default timeouts.
# A slow push lasts 75 s or more, and the default readTimeout is 60 s. With this size, curl 7.88 also hangs over HTTP/2.
SLOW_BYTES_PER_SECOND = 32 * 1024
SLOW_BYTES = 75 * SLOW_BYTES_PER_SECOND


def start_traefik(release: Release, namespace: str) -> None:
    """With the providers and the entry point that Traefik's own chart would give it."""
    (timeout,) = re.findall(r"readTimeout: (\w+)", example("Values of Traefik's own chart"))
    options = ["--entryPoints.websecure.address=:443", f"--entryPoints.websecure.transport.respondingTimeouts.readTimeout={timeout}"]
    options += [f"--entryPoints.unchanged.address=:{UNCHANGED_PORT}", "--global.checkNewVersion=false", "--accessLog", "--log.level=INFO"]
    options += [f"--providers.kubernetes{name}" for name in ("Ingress", "CRD", "Gateway")]
    spawn(release.work / "traefik.log", "nsenter", f"--net=/run/netns/{namespace}", "traefik", *options)


def create_controller_resources(release: Release) -> None:
    """Traefik's certificate has another authority than that of the pods."""
    api, public = release.api, release.work / "public"
    run(release.binary, "cluster", "certificates", public, "--node", HOST)
    api.create("/api/v1/namespaces", {"metadata": {"name": "gateways"}})
    for namespace in (NAMESPACE, "gateways"):
        run(
            "kubectl",
            f"--namespace={namespace}",
            "create",
            "secret",
            "tls",
            PUBLIC_SECRET,
            f"--cert={public}/{HOST}.crt",
            f"--key={public}/{HOST}.key",
        )
    api.create(
        "/apis/networking.k8s.io/v1/ingressclasses", {"metadata": {"name": "traefik"}, "spec": {"controller": "traefik.io/ingress-controller"}}
    )
    head = {"apiVersion": "gateway.networking.k8s.io/v1", "kind": "GatewayClass", "metadata": {"name": "traefik"}}
    api.create(f"{GATEWAY_API}/gatewayclasses", head | {"spec": {"controllerName": "traefik.io/gateway-controller"}})
    tls = {"certificateRefs": [{"group": "", "kind": "Secret", "name": PUBLIC_SECRET}]}
    listener = {"name": "https", "protocol": "HTTPS", "port": 443, "tls": tls, "allowedRoutes": {"namespaces": {"from": "All"}}}
    gateway = {"kind": "Gateway", "metadata": {"name": "public"}, "spec": {"gatewayClassName": "traefik", "listeners": [listener]}}
    api.create(f"{GATEWAY_API}/namespaces/gateways/gateways", head | gateway)


def values_from(release: Release, title: str) -> str:
    """An option of helm."""
    file = release.work / (re.sub(r"\W", "-", title) + ".yaml")
    file.write_text(example(title))
    return f"--values={file}"


def wait_for_status(status: str, port: int = 443) -> None:
    wait_for(
        f"the status {status} from Traefik", lambda: status_of("--cacert", os.environ["GIT_SSL_CAINFO"], f"https://{HOST}:{port}/readyz") == status
    )


def relay(source: socket.socket, target: socket.socket, bytes_per_second: float) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(4096):
            time.sleep(len(data) / bytes_per_second)
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def start_slow_link(address: str, port: int) -> None:
    """Leads from the port on loopback to the same port of Traefik, with slow uploads."""
    listener = socket.create_server(("127.0.0.1", port))

    def serve() -> None:
        while True:
            client, server = listener.accept()[0], socket.create_connection((address, port))
            for arguments in ((client, server, SLOW_BYTES_PER_SECOND), (server, client, float("inf"))):
                threading.Thread(target=relay, args=arguments, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()


def push_slowly(release: Release, name: str, port: int) -> subprocess.CompletedProcess[str]:
    clone = Clone(release.work / name)
    clone.commit(os.urandom(SLOW_BYTES))
    release.quorate("repo", "create", f"team/{name}")
    url = f"https://admin:{release.token}@{HOST}:{port}/team/{name}.git"
    return attempt("git", "-C", clone.folder, "-c", f"http.curloptResolve={HOST}:{port}:127.0.0.1", "push", url, "main")


def check_push_and_clone(release: Release, name: str) -> None:
    done = push_slowly(release, name, 443)
    check(done.returncode == 0, f"the slow push has failed: {done.stderr}")
    run("git", "clone", "--quiet", f"https://admin:{release.token}@{HOST}/team/{name}.git", release.work / f"{name}-copy")
    check((release.work / f"{name}-copy/file").read_bytes() == (release.work / name / "file").read_bytes(), "the clone differs from the push")


def check_web_ui(release: Release, name: str) -> None:
    """Sends the requests of a browser that loads the page, signs in and creates a repository."""
    site, jar = f"https://{HOST}", release.work / f"{name}.cookies"
    browser: list[str] = ["curl", "--silent", "--show-error", "--fail-with-body", "--location", "--cacert", os.environ["GIT_SSL_CAINFO"]]
    browser += ["--cookie", str(jar), "--cookie-jar", str(jar)]
    check("<script" in run(*browser, "--header", "Accept: text/html", site), "Traefik does not serve the page")
    browser += ["--header", f"Origin: {site}", "--header", "Sec-Fetch-Site: same-origin", "--referer", f"{site}/"]
    run(*browser, "--request", "POST", "--oauth2-bearer", release.token, f"{site}/api/v1/session")
    run(*browser, "--json", f'{{"name": "forms/{name}"}}', f"{site}/api/v1/repositories")


def traefik(release: Release, network: Network) -> None:
    define_custom_kinds(release.api)
    create_controller_resources(release)
    namespace, address = network.connect()
    release.machines.names.add_host(HOST, address)
    start_traefik(release, namespace)
    for port in (443, UNCHANGED_PORT):
        start_slow_link(address, port)

    step("the pods run with ids that the platform assigns, and Traefik refuses them until the Service names the ServersTransport")
    run("kubectl", "apply", "--filename=-", given=example("Resources for kubectl apply"))
    openshift, ingress = values_from(release, "Values for OpenShift"), values_from(release, "Values for Traefik's Ingress")
    release.install({}, openshift, ingress, "--set-json=service.annotations=null")
    (release.work / "both.crt").write_text(release.secret("tls", "ca.crt") + (release.work / "public/ca.crt").read_text())
    os.environ["GIT_SSL_CAINFO"] = str(release.work / "both.crt")
    release.check_health(3)
    wait_for_status("500")
    release.helm("upgrade", openshift, ingress)
    wait_for_status("200")
    check_web_ui(release, "ingress")

    step("the Ingress passes a slow push, which an entry point with the default timeout ends")
    release.helm(
        "upgrade", openshift, ingress, r"--set=ingress.annotations.traefik\.ingress\.kubernetes\.io/router\.entrypoints=websecure\,unchanged"
    )
    wait_for_status("200", UNCHANGED_PORT)
    with ThreadPoolExecutor() as pool:
        ended = pool.submit(push_slowly, release, "ended", UNCHANGED_PORT)
        check_push_and_clone(release, "ingress")
    check(ended.result().returncode != 0, "Traefik's default no longer ends a slow push, so the manual is outdated")

    step("an HTTPRoute passes the same requests")
    release.helm("upgrade", openshift, values_from(release, "Values for a Gateway"))
    wait_for_status("404", UNCHANGED_PORT)
    wait_for_status("200")
    check_web_ui(release, "route")
    run("sh", "-ec", example("A setting for Git"))
    check_push_and_clone(release, "route")
