#!build/python/bin/python3
"""Follows the runbooks of the manual on one seeded data set, and compares the cluster after each with all that was acknowledged."""

import argparse
import json
import os
import random
import shutil
import signal
import sys
import time
import traceback
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("test", "test/walk", "test/compat", "bench")]

from company import Company
from comparison import compare
from costs import BUDGETS, check_costs, object_bytes
from data_runbooks import export_and_import, purge, repair_damage, restore_everything, restore_repository
from disks import Disks, enter_own_mounts
from expectations import isolate_git
from installation import Installation
from launcher import Failure, make_folder, wait_for
from node_runbooks import add_and_remove_node, change_replicas, recover, replace_disk, replace_node

IN_ANY_ORDER = [
    replace_node,
    replace_disk,
    add_and_remove_node,
    change_replicas,
    repair_damage,
    recover,
    restore_repository,
    restore_everything,
    purge,
]
LAST = export_and_import  # Forks are no forks afterwards.
RUNBOOKS = {runbook.__name__: runbook for runbook in [*IN_ANY_ORDER, LAST]}
GIT_CONFIG = """
[core]
compression = 1
[transfer]
fsckObjects = true
unpackLimit = 1
[maintenance]
auto = false
[lfs]
locksverify = false
"""


def prepare_environment(folder, binary):
    for name in [name for name in os.environ if name.startswith(("QUORATE", "AWS_", "GIT_", "XDG_CONFIG"))]:
        del os.environ[name]
    isolate_git(str(folder))
    (folder / ".gitconfig").write_text(GIT_CONFIG)
    (folder / "bin").mkdir()
    (folder / "bin/quorate").symlink_to(binary.resolve())
    os.environ["PATH"] = f"{folder}/bin:{os.environ['PATH']}"


def take_step(company, step, options):
    cluster = company.cluster
    print(f"{step.__name__:20}", end="", flush=True)
    for name, generator in [("data", company.random), ("nodes", cluster.random)]:  # Waiting draws more numbers in some runs.
        generator.seed(f"{options.seed} {step.__name__} {name}")
    if budget := BUDGETS.get(step.__name__):
        in_bucket, data = cluster.await_lfs_bucket(), object_bytes(cluster)
        cluster.disks.fit(budget.added * data + (in_bucket if step is LAST else 0))  # An import uploads all files.
    began, before = time.monotonic(), cluster.bytes_moved()
    company.pushed_meanwhile.clear()
    step(company)
    cluster.await_health()
    cluster.await_archive()  # Or the next runbook would pay for the uploads of this one.
    seconds, moved = time.monotonic() - began, {kind: count - before[kind] for kind, count in cluster.bytes_moved().items()}
    pushed = sum(company.pushed_meanwhile)
    disks = [sum(node.files().values()) for node in cluster.nodes]
    compare(company)
    wait_for("sleeping repositories", lambda: all(node.open_repositories() < len(company.repositories) for node in cluster.nodes))
    print(f"{seconds:8.0f}", *(f"{count / 2**20:13.1f}" for count in moved.values()), *(f"{count / 2**20:7.1f}" for count in disks))
    if budget:
        check_costs(cluster, budget, data, in_bucket, moved, seconds, pushed)
    if options.figures:
        with options.figures.open("a") as file:
            print(
                json.dumps({"seed": options.seed, "runbook": step.__name__, "seconds": seconds, "disks": disks, "pushed": pushed} | moved), file=file
            )


def follow_runbooks(cluster, options):
    def data_set(company):
        cluster.found()
        company.fill(options.large)
        purge(company)

    company = Company(cluster, random.Random(options.seed))
    runbooks = [RUNBOOKS[name] for name in options.only] if options.only else [*company.random.sample(IN_ANY_ORDER, len(IN_ANY_ORDER)), LAST]
    cluster.start_neighbours()
    print(f"seed {options.seed}, round trips of {1000 * cluster.links.round_trip_seconds:.0f} ms, sizes in MiB")
    print(f"{'runbook':20} seconds between nodes     to bucket   from bucket   disk of each node")
    for step in [data_set, *runbooks]:
        take_step(company, step, options)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path, nargs="?", default="build/dev/src/server/quorate")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="default: a fresh one")
    parser.add_argument("--large", action="store_true", help="add the pushes above 4 MiB")
    parser.add_argument("--only", nargs="+", choices=RUNBOOKS, metavar="RUNBOOK", help=f"these, in this order: {', '.join(RUNBOOKS)}")
    parser.add_argument("--figures", type=Path, metavar="FILE", help="append a line of JSON for each runbook, with sizes in bytes")
    parser.add_argument("--keep", action="store_true", help="keep the data and the logs after a failure")
    options = parser.parse_args()
    disks = Disks(can_mount=enter_own_mounts())
    if not disks.can_mount:
        print("this user cannot mount a tmpfs, so the disks have no size, and the test counts as skipped")
    sys.stdout.reconfigure(line_buffering=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    folder, has_passed = make_folder("runbooks"), False
    cluster = Installation(folder, random.Random(options.seed), disks, has_lfs_bucket=options.seed % 2 == 0)
    try:
        prepare_environment(folder, options.binary)
        follow_runbooks(cluster, options)
        has_passed = True
    except Failure as failure:
        places = [f"{Path(frame.filename).name}:{frame.lineno}" for frame in traceback.extract_tb(failure.__traceback__)]
        print(f"\nseed {options.seed} FAILED: {failure}\nat {' '.join(places[2:])}")
        for node in cluster.nodes:
            print(
                f"The last warnings of {node.name}:", *[line[:300] for line in node.new_log().splitlines() if "info" not in line[:50]][-8:], sep="\n"
            )
    finally:
        cluster.end()
        disks.end(keep=options.keep and not has_passed)
        if options.keep and not has_passed:
            print(f"kept {folder}")
        else:
            shutil.rmtree(folder, ignore_errors=True)
    return (0 if disks.can_mount else 77) if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
