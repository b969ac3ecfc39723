#!/usr/bin/env python3
"""Tests of tools/check_chains.py. Bash is the model: a body is sound if the failure of `check` fails it."""

import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOL = Path(__file__).resolve().parent / "check_chains.py"

SOUND = [
    "check &&\n  # It's a comment; no more.\n  echo",
    "check | cat >&2 && echo \\\n a",
    "check || return 1\n echo",
    "check && echo || { echo failed && return 1; }; echo",
    "check && { false || true; } && { echo & } && wait $!",
    "{ check; test $? = 0; }",
    "for i in 1 2; do for ((j = 0; j < 2; j++)); do check && echo || return; done; done && echo",
    "check && for i in 1 2; do echo & children+=($!); done",
    "check && echo \"a; $(echo \"b;\" ')') ${x:-;}\" 'c;d' \\; <(echo; echo)",
    "check && [[ a && b || c ]] && ((1 && 2 || 3))",
    "check <<\\END &&\na; (b\nEND\n echo",
    "f() { check && echo; }\n f",
    "if false; then echo; elif true; then check && echo; else echo; fi",
    "case a in b | c) ;; a) check && echo ;; esac",
]

UNSOUND = [
    "check; echo",
    "echo && check\n echo",
    "check && x=1; echo",
    "x=1 check; echo",
    "x=$(check); echo",
    "check && return; echo",
    "check | true; echo",
    "check || echo failed; echo",
    "check || (exit 1); echo",
    "check && false || true && echo",
    "check && echo & child=$! && echo",
    "{ check; echo; } && echo",
    "{ check && x=1; }; echo",
    "(check; echo) && echo",
    "f() { check; echo; } && f",
    "for i in 1 2; do check; done && echo",
    "for i in 1 2; do check || break; done",
    "check && for i in 1 2; do echo || return; done; echo",
    "if true; then check; echo; fi",
    "case a in a) check; echo ;; esac",
    "check <<END\ntext &&\nEND\n echo",
]


def lint(script: str) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "t.sh").write_text(script)
        return subprocess.run([sys.executable, TOOL, "t.sh"], cwd=folder, capture_output=True, text=True, check=False)


def passes(body: str, failures: int) -> bool:
    """Runs the body with a `check` that fails so many times."""
    script = f'set -o pipefail; check() {{ ((calls++ >= {failures})); }}; run() {{ eval "$0"; }}; run'
    return subprocess.run(["bash", "-c", script, body], capture_output=True, check=False).returncode == 0


class CheckChainsTest(unittest.TestCase):
    def test_agrees_with_bash(self) -> None:
        for body in SOUND + UNSOUND:
            with self.subTest(body):
                self.assertTrue(passes(body, failures=0))
                self.assertEqual(passes(body, failures=1), body in UNSOUND)
                done = lint(f"test_expect_success 'title' {shlex.quote(body)}\n")
                self.assertEqual((done.returncode, done.stderr), (int(body in UNSOUND), ""), done.stdout)
                self.assertNotIn("cannot be checked", done.stdout)

    def test_names_the_line_in_a_body_of_several_strings(self) -> None:
        done = lint("a; b\n  test_on_one_node \"it's $x\" \\\n'\n  a '$x' &&\n  b\n  c'\n")
        self.assertRegex(done.stdout, r"^t.sh:5: the chain ends here.*\n$")

    def test_reports_a_body_that_it_cannot_read(self) -> None:
        for body in ("", "a &&", "{ a", 'a "b', "a <<END\nb"):
            with self.subTest(body):
                self.assertIn("cannot be checked", lint(f"test_expect_success 'title' '{body}'\n").stdout)


if __name__ == "__main__":
    unittest.main()
