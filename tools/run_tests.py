#!/usr/bin/env python3
"""Runs ctest so that tests that only wait run side by side, and prints the time of the slowest. tools/test calls it.

There are three slots for each core. A test that waits or a short unit test takes one slot, and any other takes two. Long tests start first.
test/schedule.txt lists the long tests and which of them wait. Unit tests keep their files in memory, unless TMPDIR is set.
"""

import argparse
import collections
import dataclasses
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

SLOTS_PER_CORE = 3
SLOTS_TO_COMPUTE = 2  # Such tests wait for a part of their time, too.
WAITING_SHARE_MAX = 0.4  # Of one core.
LISTED_SECONDS_MIN = 2
SLOWEST_COUNT = 25
MEMORY_FOLDER = "/dev/shm"
MEMORY_FOLDER_BYTES_MIN = 4 << 30

# Arguments: the file of times, the number of the test, its command. The processor time includes the children that the test waited for.
LAUNCHER = """TIMEFORMAT="time $2 %R %U %S"
{ time "${@:3}" 2>&3 3>&-; } 3>&2 2>>"$1"
status=$?
((status <= 128)) || echo "ended by signal $((status - 128))" >&2
exit "$status"
"""

SCHEDULE_HEADER = """\
# The long tests, for tools/run_tests.py: whether each mostly waits or computes, and about how many seconds it takes.
# A test that is not listed is short. `tools/run_tests.py --save` enters the times of the last run: use it on an idle machine.
"""


@dataclasses.dataclass(frozen=True)
class Plan:
    waits: bool = False
    seconds: int = 0


@dataclasses.dataclass(frozen=True)
class Time:
    name: str
    wall: float
    processor: float


def read_schedule(path: Path) -> dict[str, Plan]:
    schedule = {}
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if match := re.fullmatch(r"(waits|computes) +(\d+) +(.+)", line):
            schedule[match[3]] = Plan(match[1] == "waits", int(match[2]))
        elif line and not line.startswith("#"):
            sys.exit(f"{path}:{number}: expected 'waits' or 'computes', the seconds, and the name of a test")
    return schedule


def save_schedule(path: Path, names: list[str], times: list[Time]) -> None:
    schedule = read_schedule(path)
    schedule.update({time.name: Plan(time.processor < time.wall * WAITING_SHARE_MAX, round(time.wall)) for time in times})
    listed = [(name, plan) for name, plan in sorted(schedule.items()) if name in names and plan.seconds >= LISTED_SECONDS_MIN]
    path.write_text(SCHEDULE_HEADER + "".join(f"{'waits' if plan.waits else 'computes':8} {plan.seconds:4} {name}\n" for name, plan in listed))


def quoted(value: object) -> str:
    """As an argument in CMake's language."""
    text = ";".join(map(str, value)) if isinstance(value, list) else str(value)
    return '"' + re.sub(r'([\\"$])', r"\\\1", text) + '"'


def scheduled(properties: dict[str, Any], plan: Plan) -> dict[str, Any]:
    cores = properties.get("PROCESSORS", 1)
    if cores > 1:
        # It leaves slots to tests that wait. It starts first, because later so many slots are hardly ever free at once.
        return properties | {"PROCESSORS": cores * SLOTS_TO_COMPUTE, "COST": 100_000 + plan.seconds}
    # Short tests spend much of their time on starting and on brief waits, which would leave their core idle.
    is_light = plan.waits or (plan.seconds == 0 and is_unit_test(properties))
    return properties | {"PROCESSORS": 1 if is_light else SLOTS_TO_COMPUTE, "COST": plan.seconds}


def is_unit_test(properties: dict[str, Any]) -> bool:
    return "unit" in properties.get("LABELS", [])


def has_memory_folder() -> bool:
    """On a disk, unit tests mostly wait for syncs. A container's folder may be tiny, or forbid the scripts that tests write."""
    if "TMPDIR" in os.environ or not os.access(MEMORY_FOLDER, os.W_OK):
        return False
    found = os.statvfs(MEMORY_FOLDER)
    return found.f_bavail * found.f_frsize >= MEMORY_FOLDER_BYTES_MIN and not found.f_flag & os.ST_NOEXEC


def list_tests(build: Path, *ctest_options: str) -> list[dict[str, Any]]:
    listed = subprocess.run(["ctest", "--test-dir", str(build), *ctest_options, "--show-only=json-v1"], stdout=subprocess.PIPE, check=True)
    return list(json.loads(listed.stdout)["tests"])


def parse_shard(text: str) -> slice:
    match = re.fullmatch(r"(\d+)/(\d+)", text)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError("expected I/N, with I from 1 to N")
    return slice(int(match[1]) - 1, None, int(match[2]))


def names_in_shard(shard: slice, tests: list[dict[str, Any]], schedule: dict[str, Plan]) -> set[str]:
    """Deals the tests out like cards, longest first."""
    return set(sorted((test["name"] for test in tests), key=lambda name: (-schedule.get(name, Plan()).seconds, name))[shard])


def write_tests(build: Path, folder: Path, schedule: dict[str, Plan], only: set[str] | None) -> None:
    """Copies the tests of `build` to `folder`, each with its slots and within the launcher."""
    tests = list_tests(build)
    in_memory = has_memory_folder()
    folder.mkdir(exist_ok=True)
    (folder / "launch").write_text(LAUNCHER)
    (folder / "times").write_text("")
    (folder / "names.json").write_text(json.dumps([test["name"] for test in tests]))
    with (folder / "CTestTestfile.cmake").open("w") as file:
        for number, test in enumerate(tests):
            name = test["name"]
            if only is not None and name not in only:
                continue
            command = ["bash", folder / "launch", folder / "times", number, *test.get("command", ["the-program-is-not-built"])]
            properties = scheduled({item["name"]: item["value"] for item in test.get("properties", [])}, schedule.get(name, Plan()))
            if in_memory and is_unit_test(properties):
                properties["ENVIRONMENT"] = [f"TMPDIR={MEMORY_FOLDER}", *properties.get("ENVIRONMENT", [])]
            print(f"add_test({quoted(name)}", *map(quoted, command), ")", file=file)
            print(f"set_tests_properties({quoted(name)} PROPERTIES", *(f"{key} {quoted(value)}" for key, value in properties.items()), ")", file=file)


def read_times(folder: Path, names: list[str]) -> list[Time]:
    text = (folder / "times").read_text(errors="replace").replace(",", ".")  # The locale chooses the decimal mark.
    rows = re.findall(r"^time (\d+) (\S+) (\S+) (\S+)$", text, flags=re.MULTILINE)
    return [Time(names[int(number)], float(wall), float(user) + float(system)) for number, wall, user, system in rows]


def print_slowest(times: list[Time]) -> None:
    print(f"\n{'wall':>8} {'CPU':>8}  the slowest tests, in seconds")
    total = Time(f"all {len(times)} tests", sum(time.wall for time in times), sum(time.processor for time in times))
    for time in [*sorted(times, key=lambda time: -time.wall)[:SLOWEST_COUNT], total]:
        print(f"{time.wall:8.1f} {time.processor:8.1f}  {time.name}")


def outcome_of(case: ElementTree.Element) -> str:
    """ctest also files a test that it could not start under "skipped", with another message."""
    if case.get("status") == "disabled" or any(reason.get("message", "").startswith("SKIP_") for reason in case.iter("skipped")):
        return "skipped"
    return "passed" if case.get("status") == "run" else "failed"


def print_outcomes(report: Path) -> None:
    outcomes = [(outcome_of(case), case.get("name")) for case in ElementTree.parse(report).iter("testcase")]
    counts = collections.Counter(outcome for outcome, _ in outcomes)
    print("", *(f"{outcome}: {name}" for outcome, name in outcomes if outcome != "passed"), sep="\n")
    print(f"tests: {counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped")


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, epilog="Other options go to ctest.", formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False
    )
    parser.add_argument("--build", type=Path, default=Path("build/dev"), metavar="FOLDER", help="default: %(default)s")
    parser.add_argument("--schedule", type=Path, default=Path("test/schedule.txt"), metavar="FILE", help="default: %(default)s")
    parser.add_argument("--shard", type=parse_shard, metavar="I/N", help="run only the I-th of N shares of the selected tests")
    parser.add_argument("--save", action="store_true", help="run nothing, and enter the times of the last run into the schedule")
    parser.add_argument("--output-junit", type=Path, metavar="FILE", help="ctest's report (default: FOLDER/scheduled/report.xml)")
    options, ctest_options = parser.parse_known_args()
    folder = options.build.resolve() / "scheduled"
    report = folder / (options.output_junit or "report.xml")
    status = 0
    if not options.save:
        schedule = read_schedule(options.schedule)
        only = names_in_shard(options.shard, list_tests(options.build, *ctest_options), schedule) if options.shard else None
        write_tests(options.build, folder, schedule, only)
        slots = SLOTS_PER_CORE * len(os.sched_getaffinity(0))
        report.unlink(missing_ok=True)
        command = ["ctest", "--test-dir", str(folder), "--parallel", str(slots), "--no-tests=error", "--output-junit", str(report)]
        status = subprocess.run([*command, *ctest_options], check=False).returncode
    names = json.loads((folder / "names.json").read_text())
    if times := read_times(folder, names):
        print_slowest(times)
    if options.save:
        save_schedule(options.schedule, names, times)
    elif report.exists() and (times or status):  # Otherwise ctest only listed the tests.
        print_outcomes(report)
    return status


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"run_tests.py: {error}")
