#!build/python/bin/python3
"""Tests the Helm chart against the control plane of Kubernetes. See README.md."""

import argparse
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))

import stories
from containers import Image
from control_plane import ControlPlane
from launcher import Failure
from machine import SOURCE, check, find_programs, isolate, run, unpacked
from machines import Machines
from network import Network
from release import Release
from renewal import renewal
from repair import repair
from replacement import replace
from traefik import traefik
from validation import validate

STORIES = {story.__name__: story for story in (stories.lifecycle, repair, renewal, stories.ipv6, stories.restore)}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("test", choices=["validate", *STORIES, "traefik", "replace"])
    parser.add_argument("binary", nargs="?", type=lambda path: Path(path).absolute(), default=SOURCE / "build/dev/src/server/quorate")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000), help="for replace; default: a fresh one")
    parser.add_argument("--minutes", type=float, default=10, help="for replace; default: 10")
    parser.add_argument("--keep", action="store_true", help="keep the data and logs also after a success")
    return parser.parse_args()


def isolate_settings(work: Path) -> None:
    """No setting of the user may lead Git, helm or kubectl elsewhere."""
    path, definitions = os.environ["PATH"], os.environ.get("QUORATE_CRDS", "")
    os.environ.clear()
    os.environ.update(PATH=path, QUORATE_CRDS=definitions, HOME=str(work), LC_ALL="C", GIT_CONFIG_NOSYSTEM="1", GIT_TERMINAL_PROMPT="0")
    (work / ".gitconfig").write_text("[user]\nname = Author\nemail = author@example.org\n[maintenance]\nauto = false\n")
    os.umask(0o022)


def run_test(arguments: argparse.Namespace, work: Path) -> None:
    network = Network(ipv6=arguments.test == "ipv6")
    api = ControlPlane(work, arguments.binary, network)
    if arguments.test == "validate":
        validate(api)
        return
    run("mount", "-t", "tmpfs", "none", "/run")
    api.start_controllers()
    machines = Machines(api, network, Image(work / "image", arguments.binary, unpacked(arguments.binary, "sshd")), work)
    release = Release(api, machines, arguments.binary, work)
    try:
        if arguments.test == "replace":
            print(f"seed {arguments.seed}")
            replace(release, unpacked(arguments.binary, "haproxy"), network, arguments.seed, arguments.minutes)
        elif arguments.test == "traefik":
            traefik(release, network)
        else:
            STORIES[arguments.test](release)
    finally:
        for fault in machines.faults()[:10]:
            print(fault)
    check(not machines.faults(), "a container has failed")


def main() -> int:
    arguments = parse_arguments()
    runs_pods = arguments.test != "validate"
    if os.getpid() != 1 or not os.environ.get("OWN_NAMESPACES"):
        find_programs("kubernetes")
        if arguments.test == "traefik":
            find_programs("traefik")
        for server in ("sshd", "haproxy") if runs_pods else ():  # The namespaces have no network for a download.
            unpacked(arguments.binary, server)
        os.environ.update(OWN_NAMESPACES="1", PYTHONUNBUFFERED="1")
        isolate(runs_pods)
    work, begun = Path(tempfile.mkdtemp(prefix="quorate-kubernetes.")), time.monotonic()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Process 1 would ignore it.
    isolate_settings(work)
    try:
        run_test(arguments, work)
    except (Failure, subprocess.TimeoutExpired) as failure:
        print(f"FAILED: {failure}\nkept: {work}")
        return 1
    print(f"passed in {time.monotonic() - begun:.0f} s")
    if arguments.keep:
        print(f"kept: {work}")
    else:
        shutil.rmtree(work, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
