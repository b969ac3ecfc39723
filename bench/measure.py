"""Runs load against servers and prints what comes out: a row for each comparison."""
import json
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import typing
from collections.abc import Sequence

from servers import Server

Result = dict[str, typing.Any]  # What the load driver prints.


def middle(results: list[Result], field: str) -> float:
    return float(statistics.median(result[field] for result in results))


class Load:
    """A run of the load driver that is under way. Leaving its `with` block ends it."""

    def __init__(self, server: Server, arguments: list[str]) -> None:
        self.server, self.arguments = server, arguments
        self.cpu = server.cpu_seconds()
        self.process = subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def __enter__(self) -> Load:
        return self

    def __exit__(self, *_: object) -> None:
        if self.process.poll() is None:
            self.process.kill()
            self.process.communicate()

    def end(self) -> Result:
        """Ends it early."""
        self.process.terminate()
        return self.result()

    def result(self) -> Result:
        """What the driver prints, and the processor time that the server needed."""
        output, errors = self.process.communicate()
        if not output:
            sys.exit(f"{self.server.name}: {' '.join(self.arguments)}: {errors}")
        result: Result = json.loads(output)
        return result | {"cpu_seconds": self.server.cpu_seconds() - self.cpu}


class Bench:
    def __init__(self, load: pathlib.Path, rounds: int, seconds: float) -> None:
        self.load, self.rounds, self.seconds = load, rounds, seconds
        self.rows: list[dict[str, typing.Any]] = []
        self.tag = 0
        self.refusals: list[str] = []

    def begin(self, server: Server, work: str, **options: object) -> Load:
        arguments = [str(self.load), work, "--url", server.url]
        for name, value in options.items():
            arguments += [f"--{name.replace('_', '-')}", str(value)]
        return Load(server, arguments)

    def run(self, server: Server, work: str, **options: object) -> Result:
        with self.begin(server, work, **options) as load:
            result = load.result()
        if result["failed"]:
            sys.exit(f"{server.name}: {work}: {result.get('first_failure')}")
        self.refusals += [f"{server.name}: {work}: {result.get('first_failure')}"] * result["refused"]
        return result

    def new_tag(self) -> str:
        self.tag += 1
        return f"t{self.tag}"

    def alternate(self, servers: Sequence[Server], work: str, **options: object) -> list[list[Result]]:
        """The results of each server, one a round."""
        found: dict[Server, list[Result]] = {server: [] for server in servers}
        for number in range(self.rounds):
            for server in servers if number % 2 == 0 else reversed(servers):  # None always follows another.
                extra = dict(options)
                if work == "push":
                    extra["tag"] = self.new_tag()
                found[server].append(self.run(server, work, seconds=self.seconds, **extra))
        return list(found.values())

    def compare(self, a: Server, b: Server, work: str, field: str, **options: object) -> tuple[float, float, int]:
        """Medians of `field` for both over the rounds, and how many operations a refused."""
        of_a, of_b = self.alternate((a, b), work, **options)
        return middle(of_a, field), middle(of_b, field), sum(result["refused"] for result in of_a)

    def row(self, work: str, value: str, target: str, detail: str, met: bool | None = None) -> None:
        self.rows.append({"work": work, "value": value, "target": target, "met": met, "detail": detail})
        verdict = "" if met is None else ("met" if met else "MISSED")
        print(f"{work:<58} {value:>12}  {target:<12} {verdict:<7} {detail}", flush=True)


class Engine:
    """quorate-transactions: the engine in one process, each run in a folder of its own."""

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, rounds: int, seconds: float) -> None:
        self.binary, self.folder, self.rounds, self.seconds = binary, folder, rounds, seconds

    def run(self, work: str, folder: pathlib.Path | None = None, **options: object) -> Result:
        place = tempfile.mkdtemp(prefix="engine.", dir=folder or self.folder)
        arguments = [str(self.binary), work, "--folder", place, "--seconds", str(self.seconds)]
        for name, value in options.items():
            arguments += [f"--{name.replace('_', '-')}", str(value)]
        try:
            done = subprocess.run(arguments, capture_output=True, text=True, check=False)
        finally:
            shutil.rmtree(place, ignore_errors=True)
        if done.returncode:
            sys.exit(f"{' '.join(arguments)}: {done.stderr}")
        result: Result = json.loads(done.stdout)
        if result.get("refused"):
            sys.exit(f"{' '.join(arguments)}: {result['refused']} transactions were refused")
        return result

    def medians(self, field: str, *runs: tuple[str, dict[str, typing.Any]]) -> list[float]:
        """Of each run (its work and options), alternating over the rounds."""
        found: list[list[float]] = [[] for _ in runs]
        for _ in range(self.rounds):
            for values, (work, options) in zip(found, runs, strict=True):
                values.append(self.run(work, **options)[field])
        return [statistics.median(values) for values in found]
