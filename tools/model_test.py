#!/usr/bin/env python3
"""Tests of tools/model: it must not pass a model that is wrong, vacuous, outdated or searched only in part."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
COUNTER = r"""// case small: TOP=20
// property Bounded: it stays small
// property Other: this one fails first
// safeguard STOPS: at the top
//   without: Bounded
//   test: CounterTest.Stops
// safeguard STEPS: by one
//   without: Other
//   test: CounterTest.Stops
// witness AtTop: it gets there
#include "check.pml"
mtype = { UP, DOWN }
byte count;
// code: Counter::Add()
inline Add() {
  d_step {
    DEMANDS(STOPS, count < TOP) -> count = count + (ON(STEPS) -> 1 : 3);
    printf("%e %d\n", UP, count);
    CHECK(Other, count != 21); CHECK(Bounded, count < 30); WITNESS(AtTop, count == 20)
  }
}
init { read_switches(); do :: Add() od }
"""


class ModelTest(unittest.TestCase):
    def check(self, status: int, arguments: str = "", old: str = "", new: str = "") -> str:
        clone = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("src", "tools", "test/models"):
            (clone / folder).mkdir(parents=True)
        for name in ("tools/model", "test/models/check.pml"):
            shutil.copy(ROOT / name, clone / name)
        (clone / "test/models/counter.pml").write_text(COUNTER.replace(old, new))
        (clone / "src/counter.cc").write_text("void Counter::Add() {\n  return Called();\n}\n")
        (clone / "src/counter_test.cc").write_text("TEST(CounterTest, Stops) {}\n")
        done = subprocess.run([str(clone / "tools/model"), *arguments.split()], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_a_sound_model_passes(self) -> None:
        self.assertRegex(self.check(0), "without STOPS .* violates Bounded")
        self.check(0, "--lint")

    def test_a_violation_fails(self) -> None:
        self.assertIn("FAILED: violates Other", self.check(1, "--bound TOP=25"))

    def test_a_missed_witness_fails(self) -> None:
        self.assertIn("never reaches AtTop", self.check(1, "--bound TOP=5"))

    def test_a_safeguard_must_break_its_own_property(self) -> None:
        self.assertIn("Bounded still holds", self.check(1, "", "without: Other", "without: Bounded"))

    def test_a_search_that_hits_a_limit_fails(self) -> None:
        self.assertIn("depth too small", self.check(1, "--depth 10"))
        self.assertIn("MEMLIM", self.check(1, "--memory 1"))

    def test_an_error_in_the_model_is_no_counterexample(self) -> None:
        self.assertRegex(self.check(1, "", "CHECK(Other", "assert(count < 25); CHECK(Other"), "without STOPS .* incomplete")

    def test_prints_a_trace(self) -> None:
        self.assertIn("UP 18\nUP 21\nviolated: Other", self.check(0, "--without STEPS"))

    def test_refuses_unknown_names(self) -> None:
        for arguments in ("count", "counter/large", "--without STOP", "--bound OP=1"):
            self.assertIn("see --list", self.check(1, arguments))

    def test_the_lint_finds_outdated_names(self) -> None:
        for old, new, message in (
            ("Counter::Add", "Called", "no function Called"),
            ("// code:", "//", "Add names no function"),
            (".Stops", ".Stop", "no test CounterTest.Stop"),
            ("ON(STEPS)", "true", "STEPS is not both"),
            ("gets there", "gets there\n//   in: large", "no case large"),
            ("without: Other", "without: Bounded", "that Other can fail"),
        ):
            self.assertIn(message, self.check(1, "--lint", old, new))


if __name__ == "__main__":
    subprocess.run([ROOT / "tools/install", "model"], check=True)
    unittest.main()
