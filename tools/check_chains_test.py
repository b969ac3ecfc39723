#!/usr/bin/env python3
"""Tests of tools/check_chains.py. Bash is the model: a body is sound if the failure of `check` fails it."""

import shlex
import subprocess
import sys
import tempfile
import textwrap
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


# Blocks of a page. After a failure of `check`, the second kind runs `harm`.
SAFE_TO_PASTE = [
    "check &&\nharm",
    "check \\\n  a &&\nharm <<'END'\ntext\nEND",
    "folder=$(check) &&\nexport folder &&\nharm",
    "check &&\nfor i in 1 2; do\n  check &&\n  harm || break\ndone",
]

UNSAFE_TO_PASTE = [
    "check\nharm",
    "true && check\nharm",
    "folder=$(check)\nharm",
    "export folder=$(check) &&\nharm",
    "for i in 1 2; do\n  check && harm\ndone",
    "for i in 1 2; do check || break; done &&\nharm",
]


def lint(script: str, name: str = "t.sh") -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, name).write_text(script)
        return subprocess.run([sys.executable, TOOL, name], cwd=folder, capture_output=True, text=True, check=False)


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

    def test_block_of_a_page_stops_where_bash_does(self) -> None:
        for block in SAFE_TO_PASTE + UNSAFE_TO_PASTE:
            with self.subTest(block):
                pasted = f"check() {{ ((calls++)); }}; harm() {{ echo harm; }}\n{block}\n"
                self.assertEqual(
                    b"harm" in subprocess.run(["bash"], input=pasted.encode(), capture_output=True, check=False).stdout, block in UNSAFE_TO_PASTE
                )
                for page in (f"```\n{block}\n```\n", "1. Run:\n\n" + textwrap.indent(f"```sh\n{block}\n```\n", "   ")):
                    self.assertEqual(lint(page, "t.md").returncode, int(block in UNSAFE_TO_PASTE))

    def test_only_independent_commands_are_examples(self) -> None:
        self.assertEqual(lint("```sh examples\na  # one\ngit clone b\n```\n```text\nit's\n(\n```\n```\n$ a\nb\n```\n", "t.md").stdout, "")
        for first in ("cd a", "git init a && cd a", "git clone a", "git remote add a b", "a=$(b)"):
            self.assertRegex(lint(f"Text\n```sh examples\n{first}\nb\n```\n", "t.md").stdout, "^t.md:3: later lines depend")

    def test_comment_does_not_break_a_chain_in_zsh(self) -> None:
        self.assertIn("move the comment", lint("```sh\na &&  # why\nb\n```\n", "t.md").stdout)

    def test_readme_and_manual_are_safe_to_paste(self) -> None:
        self.assertEqual(subprocess.run([sys.executable, TOOL], capture_output=True, text=True, check=False).stdout, "")


if __name__ == "__main__":
    unittest.main()
