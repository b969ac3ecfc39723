"""Prints the outcome of each case, and the totals."""

import collections
import shlex
import threading
from pathlib import Path

from subject import Subject


class Report:
    def __init__(self, binary: Path, seed: int) -> None:
        self.command = ["tools/damage", "--binary", str(binary), "--seed", str(seed), "--keep", "--only"]
        self.counts: collections.Counter[str] = collections.Counter()
        self._lock = threading.Lock()

    def add(self, subjects: list[Subject], kept: Path | None) -> None:
        with self._lock:
            for case in dict.fromkeys(subject.case for subject in subjects):
                self._add_case(case, [subject for subject in subjects if subject.case == case], kept)

    def _add_case(self, case: str, subjects: list[Subject], kept: Path | None) -> None:
        failures = list(dict.fromkeys(failure for subject in subjects for failure in subject.failures))
        outcome = "FAILED" if failures else next((subject.outcome for subject in subjects if subject.outcome != "whole"), "whole")
        refused = sorted({step for subject in subjects for step in subject.refusals})
        self.counts[outcome] += 1
        lines = [f"{outcome:8} {case}" + (f" (refused: {', '.join(refused)})" if refused else "") + (f" in {kept.name}" if kept else "")]
        if failures:
            lines += [*failures, f"repeat: {shlex.join([*self.command, case])}"]
        print("\n    ".join(lines), flush=True)

    def finish(self, selected: int, seconds: float) -> int:
        """Returns the exit status."""
        outcomes = ", ".join(f"{count} {outcome}" for outcome, count in sorted(self.counts.items()))
        print(f"damage: ran {self.counts.total()} of {selected} cases in {seconds:.0f} s: {outcomes}")
        return 1 if self.counts["FAILED"] else 0
