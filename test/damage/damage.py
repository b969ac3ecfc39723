#!/usr/bin/env python3
"""Damages each kind of file of a real cluster and its archive, runs every step that destroys data, and judges what is left.

See test/damage/README.md.
"""

import argparse
import fnmatch
import os
import random
import re
import shutil
import signal
import sys
import tempfile
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))

from cases import Place, Plan, Role, list_cases, plan_trials
from content import Content
from faults import Fault
from launcher import Failure, interrupted, make_folder
from libraries import build_library
from processes import Product
from programs import RefusedError
from report import Report
from template import Template
from trial import CONTROL, Trial

REPOSITORIES_MAX = 12  # In one cluster.


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be 1 or more")
    return int(text)


def shard(text: str) -> tuple[int, int]:
    match = re.fullmatch(r"(\d+)/(\d+)", text)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError("must be I/N, with I from 1 to N")
    return int(match[1]), int(match[2])


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/damage", description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("--binary", metavar="B", type=Path, default=Path("build/dev/src/server/quorate"), help="the server (default: builds the preset dev)")
    add("--seed", metavar="N", type=int, default=1, help="chooses files, bits, lengths, and the order of cases and steps (default: 1)")
    add("--seconds", metavar="S", type=positive, help="start no further cluster S seconds after the first (default: run all cases)")
    add("--shard", metavar="I/N", type=shard, default=(1, 1), help="run part I of N, counted from 1")
    add("--jobs", metavar="N", type=positive, default=4 * len(os.sched_getaffinity(0)), help="clusters at a time (default: 4 for each core)")
    add("--only", metavar="PATTERN", action="append", help="the cases that match, such as '*.idx:removed:*'; may be repeated")
    add("--list", action="store_true", help="print the names of the cases, and run none")
    add("--keep", action="store_true", help="keep the data and logs of all clusters")
    arguments = parser.parse_args()
    arguments.binary = arguments.binary.absolute()
    if not arguments.binary.is_file() or not os.access(arguments.binary, os.X_OK):
        parser.error(f"{arguments.binary} is not a program")
    return arguments


def is_selected(name: str, arguments: argparse.Namespace) -> bool:
    index, count = arguments.shard
    return zlib.crc32(name.encode()) % count == index - 1 and any(fnmatch.fnmatchcase(name, pattern) for pattern in arguments.only or ["*"])


def run_trials(plans: list[Plan], products: dict[bool, Product], arguments: argparse.Namespace, folder: Path, report: Report) -> None:
    def run_one(number: int, plan: Plan) -> None:
        if arguments.seconds and number >= arguments.jobs and time.monotonic() > begun + arguments.seconds:
            return
        unreadable = any(case.fault is Fault.UNREADABLE for case in plan.cases.values())
        trial = Trial(plan, products[unreadable], folder / f"trial{number}", arguments.seed)
        subjects = trial.run()
        if not interrupted.is_set():
            report.add(subjects, trial.folder if arguments.keep else None)
        if not arguments.keep:
            shutil.rmtree(trial.folder, ignore_errors=True)

    with ThreadPoolExecutor(arguments.jobs) as pool:
        begun = time.monotonic()
        list(pool.map(run_one, range(len(plans)), plans))


def run_cases(arguments: argparse.Namespace, folder: Path, libraries: Path) -> int:
    begun = time.monotonic()
    products = {errors: Product(arguments.binary, build_library(libraries / f"{errors}.so", read_errors=errors)) for errors in (False, True)}
    product, content = products[False], Content(folder / "content")
    small = Template(product, content, folder / "small", repositories=1)
    cases = [case for case in list_cases(small) if is_selected(str(case), arguments)]
    controls = [Plan(small, Role.BOTH)] if is_selected(CONTROL, arguments) else []
    if not cases and not controls:
        print("damage: no case matches; --list prints their names", file=sys.stderr)
        return 2
    if arguments.list:
        print("\n".join([CONTROL] * len(controls) + sorted(map(str, cases))))
        return 0
    cases.sort(key=lambda case: random.Random(f"{arguments.seed} order {case}").random())
    width = min(REPOSITORIES_MAX, sum(case.place is Place.REPLICA for case in cases) // arguments.jobs)
    wide = Template(product, content, folder / "wide", width) if width > 1 else small
    report = Report(arguments.binary, arguments.seed)
    run_trials(controls + plan_trials(cases, small, wide), products, arguments, folder, report)
    return report.finish(len(controls) + len(cases), time.monotonic() - begun)


def interrupt(*_: object) -> None:
    interrupted.set()
    raise KeyboardInterrupt


def main() -> int:
    arguments = parse_arguments()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    folder = make_folder("damage", needed_bytes=arguments.jobs << 30)
    if arguments.keep:
        print(f"damage: data and logs stay in {folder}", file=sys.stderr)
    try:
        with tempfile.TemporaryDirectory() as libraries:  # The file system of `folder` may forbid programs.
            return run_cases(arguments, folder, Path(libraries))
    except (Failure, RefusedError) as error:
        print(f"damage: cannot set up: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    finally:
        if not arguments.keep:
            shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
