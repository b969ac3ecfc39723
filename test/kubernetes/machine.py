"""What the tests need from this machine: programs, namespaces and child processes."""

import fcntl
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

import launcher
from launcher import Failure

SOURCE = Path(__file__).resolve().parents[2]
PROGRAMS = {"kubernetes": ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm"), "traefik": ("traefik",)}
PACKAGES = {"kubernetes": ("kubernetes-server=1.34", "kubernetes-client=1.34", "etcd", "kubernetes-helm=4"), "traefik": ("traefik=3.7",)}


def check(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def skip(reason: str) -> NoReturn:
    print(f"skipped: {reason}")
    sys.exit(77)


def attempt(*command: str | Path, given: str = "", env: dict[str, str] | None = None, seconds: int = 400) -> subprocess.CompletedProcess[str]:
    environment = os.environ | (env or {})
    return subprocess.run(command, input=given, env=environment, capture_output=True, text=True, timeout=seconds, check=False)


def run(*command: str | Path, given: str = "", env: dict[str, str] | None = None) -> str:
    done = attempt(*command, given=given, env=env)
    check(done.returncode == 0, f"{' '.join(map(str, command))}: {done.stdout}{done.stderr}")
    return done.stdout


def spawn(log: Path, *command: str | Path) -> subprocess.Popen[bytes]:
    """In a session of its own, which Linux gives its own share of the processors, as it does for a container."""
    return launcher.spawn(log, *command, own_session=True)


def wait_for(what: str, condition: Callable[[], object], seconds: float = 180) -> None:
    launcher.wait_for(what, condition, seconds, interval=0.1)


def find_programs(group: str) -> None:
    """Puts the programs of the group on the PATH, and installs them if that is necessary and possible."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quorate" / group
    folders = [os.environ.get("QUORATE_KUBERNETES"), os.environ["PATH"], "/usr/sbin", "/sbin", str(cache / "bin")]
    os.environ["PATH"] = ":".join(filter(None, folders))
    if all(map(shutil.which, PROGRAMS[group])):
        return
    if not shutil.which("micromamba"):
        skip(f"this test needs micromamba, or {', '.join(PROGRAMS[group])} on the PATH or in the folder $QUORATE_KUBERNETES")
    cache.parent.mkdir(parents=True, exist_ok=True)
    with cache.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not all(map(shutil.which, PROGRAMS[group])):
            done = attempt("micromamba", "create", "--yes", "--prefix", cache, "--channel", "conda-forge", *PACKAGES[group], seconds=900)
            if done.returncode != 0:
                skip(f"micromamba cannot install {group}: {done.stderr}")


def unpacked(binary: Path, program: str) -> Path:
    """The folder into which test/e2e/unpacked.sh has unpacked a server of Debian."""
    script = 'source "$1" && unpack "$2" >&2 && echo "$unpacked"'
    return Path(run("bash", "-c", script, "bash", SOURCE / "test/e2e/unpacked.sh", program, env={"QUORATE": str(binary)}).strip())


def isolate(runs_pods: bool) -> None:
    """Runs the test again as process 1 of new namespaces. It can then reach no other host, and all that it starts ends with it."""
    if runs_pods and os.geteuid() != 0:
        skip("this test needs root, because sshd demands programs that belong to another account than its own")
    unshare = ["unshare", *(["--map-root-user"] if os.geteuid() != 0 else []), "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
    probe = "ip link add one type veth peer name two && grep -q overlay /proc/filesystems" if runs_pods else "ip link set lo up"
    if attempt(*unshare, "sh", "-c", probe).returncode != 0:
        skip("this test needs ip, namespaces, veth devices and overlayfs")
    os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])
