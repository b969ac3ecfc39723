"""Breaks an installation and a running cluster, and repairs them only with what the chart prints."""

import re

from control_plane import Object
from machine import check, run, wait_for
from pods import MISSING_TAG
from release import JOBS, NAME, Clone, Release, is_ready
from stories import step

MISTYPED = {"config": "[limits]\nchildern = 32\n"}
CORRECTED = {"config": "[limits]\nchildren = 32\n"}


def advice_for(release: Release, values: Object, *options: str) -> str:
    release.values = values
    done = release.try_helm("upgrade", "--install", *options)
    check(done.returncode != 0, f"the upgrade is not refused: {done.stdout}")
    return done.stderr


def command_in(text: str, word: str) -> str:
    commands = re.findall(rf"^  ((?:helm|kubectl) .*{word}.*)$", text, re.MULTILINE)
    check(len(commands) == 1, f"this advice has no single command with '{word}': {text}")
    return str(commands[0])


def fail_to_install(release: Release, values: Object) -> None:
    release.values = values
    done = release.try_helm("upgrade", "--install", "--wait", "--timeout=3s")
    check(done.returncode != 0 and "helm uninstall" not in done.stderr, f"the installation has not failed by itself: {done.stderr}")


def uninstall_as_advised(release: Release, *options: str) -> None:
    run("sh", "-c", command_in(advice_for(release, CORRECTED, *options), "uninstall"))


def count_broken(release: Release) -> int:
    """The pods that have the mistyped key, and whose server has reported it."""
    return sum("childern" in pod["metadata"]["annotations"]["quorate/config"] and "childern" in release.output_of(pod) for pod in release.pods())


def repair_installations(release: Release) -> None:
    step("the API server refuses the StatefulSet and the Job, and the retry advises a new installation")
    fail_to_install(release, {"tolerations": [{"operator": "Exist"}]})
    check(not release.api.items(JOBS), "the API server has accepted the Job")
    uninstall_as_advised(release)

    step("so it does after a wrong image, also with skipUpgradeChecks")
    fail_to_install(release, {"image": {"tag": MISSING_TAG}})
    wait_for("three pods", lambda: len(release.pods()) == 3)
    uninstall_as_advised(release, "--set=skipUpgradeChecks=true")

    step("so it does after a mistyped key, and the same command then founds the cluster")
    fail_to_install(release, MISTYPED)
    wait_for("three broken pods", lambda: count_broken(release) == 3)
    uninstall_as_advised(release)
    release.helm("upgrade", "--install", "--wait", "--wait-for-jobs", "--timeout=3m")
    release.machines.forget_crashes()
    release.token = release.secret("admin", "token")
    release.trust()
    release.check_health(3)


def break_last_pod(release: Release) -> None:
    release.values = dict(MISTYPED)
    release.helm("upgrade")
    wait_for("a broken pod", lambda: count_broken(release) == 1)


def repair(release: Release) -> None:
    repair_installations(release)
    clone = Clone(release.work / "tool")
    clone.push(f"{release.url()}/team/tool.git")
    ids = {node["id"] for node in release.nodes()}

    step("a mistyped key stops an update at the last pod, and an ordinary upgrade repairs it")
    break_last_pod(release)
    release.upgrade(CORRECTED)

    step("a second pod restarts with the mistyped key, and the printed steps repair both")
    break_last_pod(release)
    run("kubectl", "delete", "pod", f"{NAME}-1")
    wait_for("the loss of the majority", lambda: len(pods := release.pods()) == 3 and not any(map(is_ready, pods)))
    advice = advice_for(release, {"config": "[limits]\nchildren = 16\n"})
    notes = release.try_helm("upgrade", *re.findall(r"repeat it with (--set) (\S+) and without --wait", advice)[0])
    check(command_in(notes.stdout + notes.stderr, "delete") == command_in(advice, "delete"), "the notes differ from the advice")
    run("sh", "-c", command_in(advice, "delete"))
    run("kubectl", "rollout", "status", f"statefulset/{NAME}", "--timeout=3m")
    release.machines.forget_crashes()
    release.check_health(3)
    check({node["id"] for node in release.nodes()} == ids and not release.api.items(JOBS), "the repair has replaced a node, or has a Job")
    clone.check_is_at(f"{release.url()}/team/tool.git")
    clone.push(f"{release.url()}/team/tool.git")

    step("the next upgrade needs no flag, and advises no deletion")
    notes = release.try_helm("upgrade")
    check(notes.returncode == 0 and "delete" not in notes.stdout, f"{notes.stdout}{notes.stderr}")
