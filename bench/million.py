"""The planners and the manifest with 1,000,000 repositories, against 10,000. No server runs."""

import json
import pathlib
import subprocess
import tempfile
import typing

from measure import Bench

NODES = 50
PLANS = {
    "round": "a round of the balancer",
    "leader_plan": "a plan of the leaderships",
    "load_table": "filling the balancer's table",
    "member_plans": "a node's plans after the loss of another",
    "forecast": "the estimate before remove-node",
}


def figures_of(program: pathlib.Path, *options: object) -> dict[str, typing.Any]:
    figures: dict[str, typing.Any] = json.loads(subprocess.run([program, *map(str, options)], stdout=subprocess.PIPE, check=True).stdout)
    return figures


def million_rows(bench: Bench, programs: pathlib.Path, folder: pathlib.Path, many: int) -> None:
    counts = many, many // 100

    def row(what: str, values: list[float], unit: str) -> None:
        ratio = f"{values[0] / values[1]:.1f}x" if values[1] else "unknown"
        bench.row(f"{what}: {counts[0]} against {counts[1]}", ratio, "", " / ".join(f"{value:.1f} {unit}" for value in values))

    def manifest_figures(count: int) -> dict[str, typing.Any]:
        with tempfile.TemporaryDirectory(dir=folder) as empty:
            return figures_of(programs / "quorate-manifest-bench", "--repositories", count, "--folder", empty)

    plans = [figures_of(programs / "quorate-planner-bench", "--repositories", count, "--nodes", NODES) for count in counts]
    for key, what in PLANS.items():
        row(what, [1000 * one[key] for one in plans], "ms")
    row("memory of the plans", [one["peak_bytes"] / 1e6 for one in plans], "MB")
    manifests = [manifest_figures(count) for count in counts]
    row("the manifest for a new user", [one["new_user_ms"] for one in manifests], "ms")
    row("the manifest for a new repository", [one["new_repository_ms"] for one in manifests], "ms")
    row("a full manifest", [one["first_of_term"]["ms"] for one in manifests], "ms")
    row("its size", [one["full_bytes"] / 1e6 for one in manifests], "MB")
    row("reading it for a restore", [one["read_for_restore"]["ms"] for one in manifests], "ms")
    row("memory of a node with the catalog", [one["node_mib"] for one in manifests], "MiB")
