#!/usr/bin/env python3
"""Tests of tools/release-check, in a clone whose other tools only record their calls."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TOOLS = ("build", "damage", "fuzz", "model", "model_test.py", "package", "sanitize", "sim", "soak", "test")
COMMANDS = [*(f"tools/{name}" for name in TOOLS), "test/compat/build_release.sh"]
# A call that matches the pattern $WHEN runs the command $THEN.
FAKE = '#!/bin/sh\necho "$0 $*" >>build/calls\ncase "$0 $*" in $WHEN) eval "$THEN" ;; esac\n'


class ReleaseCheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.clone = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
        for name, text in (dict.fromkeys(COMMANDS, FAKE) | {".gitignore": "/build/", "build/calls": "", "src/a/new_fuzz.cc": ""}).items():
            (self.clone / name).parent.mkdir(parents=True, exist_ok=True)
            (self.clone / name).write_text(text)
            (self.clone / name).chmod(0o755)
        shutil.copy(ROOT / "tools/release-check", self.clone / "tools")
        self.shell("git init && git config user.name a && git config user.email a@example.org && git add . && git commit --message first")

    def shell(self, command: str) -> str:
        return subprocess.run(command, shell=True, cwd=self.clone, env=self.environment, capture_output=True, text=True, check=True).stdout

    def check(self, status: int, arguments: str, when: str = "", then: str = "") -> str:
        (self.clone / "build/calls").write_text("")
        command = [sys.executable, str(self.clone / "tools/release-check"), *arguments.split()]
        done = subprocess.run(command, env=self.environment | {"WHEN": when, "THEN": then}, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def calls(self) -> list[str]:
        return (self.clone / "build/calls").read_text().splitlines()

    def test_continues_after_a_failure_and_repeats_only_that_part(self) -> None:
        self.assertIn("last words", self.check(1, "", "*asan --shard 2/*", "echo last words; exit 3"))
        self.assertEqual({call.split()[0] for call in self.calls()}, set(COMMANDS))
        self.assertRegex(self.calls()[-1], "^tools/fuzz .* new_fuzz$")
        self.assertRegex(self.check(1, "--status"), r"asan-2 +FAILED \(exit status 3\)")
        self.assertRegex(self.check(0, ""), "asan-2 +passed.*earlier failures: 1")
        self.assertEqual(self.calls(), ["tools/sanitize asan --shard 2/8"])

    def test_a_part_waits_for_its_builds(self) -> None:
        self.check(1, "tsan-1", "*build tsan all", "false")
        self.assertEqual(self.calls(), ["tools/build tsan quorate", "tools/build tsan all"])

    def test_repeats_only_the_failed_share_of_the_cluster_seeds(self) -> None:
        self.check(1, "cluster-seeds", "*--shard 3/*", "false")
        self.check(0, "cluster-seeds")
        self.assertEqual(self.calls(), ["tools/test --slow --tests-regex ^cluster_sim.seeds_to_.*$ --shard 3/4"])

    def test_a_pass_holds_for_one_commit(self) -> None:
        self.check(0, "soak")
        first = self.shell("git rev-parse HEAD && git commit --allow-empty --message second")[:8]
        self.assertIn(f"not run; last passed on {first}", self.check(1, "--status soak"))
        self.assertEqual(self.calls(), [])

    def test_a_failure_replaces_a_pass(self) -> None:
        self.check(0, "soak")
        self.check(1, "--again soak", "*", "false")
        self.check(1, "--status soak")

    def test_a_dirty_tree_does_not_count(self) -> None:
        self.check(1, "soak", "*soak*", "touch new")
        self.assertIn("the work tree differs", self.check(1, "soak"))
        self.assertEqual(self.calls(), [])
        self.check(1, "--status dev-build-1")
        self.shell("rm new")
        self.check(0, "--status dev-build-1")
        self.check(1, "--status soak")

    def test_a_commit_during_a_part_does_not_count(self) -> None:
        self.check(1, "soak", "*soak*", "git commit --allow-empty --message second")
        self.shell("git reset HEAD^")
        self.check(1, "--status soak")

    def test_a_skipped_test_must_be_allowed_by_name(self) -> None:
        self.assertRegex(self.check(1, "quick", "tools/test*", "echo skipped: a; echo skipped: b"), "INCOMPLETE.*skipped a, b")
        self.check(1, "--status quick --allow-skip a")
        self.assertRegex(self.check(0, "quick --allow-skip a --allow-skip b"), "passed.*skipped a, b")
        self.assertEqual(self.calls(), [])

    def test_a_timeout_ends_the_children_too(self) -> None:
        self.assertIn("timed out", self.check(1, "dev-build-1 --timeout 0.005", "*", "flock build/held sleep 120 & wait"))
        self.shell("flock --timeout 60 build/held true")

    def test_resumes_after_an_interruption(self) -> None:
        self.assertIn("interrupted", self.check(1, "soak", "*soak*", "kill $PPID"))
        self.check(0, "soak")
        self.assertEqual(self.calls(), ["tools/soak --minutes 20"])

    def test_refuses_a_second_run_at_the_same_time(self) -> None:
        self.assertIn("another release check", self.check(1, "soak", "*soak*", "tools/release-check quick"))

    def test_hides_variables_that_change_tests(self) -> None:
        self.environment["QUORATE_FORMER"] = "another"
        self.check(0, "upgrade", "*", 'test -z "$QUORATE_FORMER"')

    def test_refuses_an_unknown_part(self) -> None:
        self.assertIn("there is no part sok", self.check(2, "quick sok"))


if __name__ == "__main__":
    unittest.main()
