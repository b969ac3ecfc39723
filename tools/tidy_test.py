#!/usr/bin/env python3
"""Tests of tools/tidy.py, with the real clang-tidy on a small clone. Exits with 77 if clang-tidy is not installed."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOL = Path(__file__).resolve().parent / "tidy.py"

CONFIGURATION = """\
Checks: '-*,readability-identifier-naming'
CheckOptions:
  - { key: readability-identifier-naming.VariableCase, value: lower_case }
  - { key: readability-identifier-naming.MacroDefinitionCase, value: UPPER_CASE }
"""

FILES = {
    ".clang-tidy": CONFIGURATION,
    ".gitignore": "/build/\n",
    "src/m/inner.h": "#pragma once\n",
    "src/m/old.h": '#pragma once\n#include "m/inner.h"\nextern int OldName;\n',
    "src/m/old.cc": '#include "m/old.h"\nint OldName;\nvoid Old() { int unused; }\n',
    "src/m/a.cc": "int a;\n",
    "src/m/a_test.cc": "int a_test;\n",
}

UNGUARDED = """\
struct __attribute__((capability("mutex"))) Mutex {} mutex;
int guarded __attribute__((guarded_by(mutex)));
void Set() { guarded = 1; }
"""


class TidyTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name).resolve()
        self.root = self.folder / "first clone"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "XDG_CACHE_HOME": str(self.folder / "cache")}
        for path, text in FILES.items():
            self.write(path, text)
        self.git("init")
        self.commit()
        self.git("tag", "base")
        self.configure()

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def git(self, *arguments: str) -> None:
        command = ["git", "-c", "user.name=A", "-c", "user.email=a@example.org", *arguments]
        subprocess.run(command, cwd=self.root, env=self.environment, capture_output=True, check=True)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=change")

    def configure(self, flags: str = "") -> None:
        group = "build/grouped/src/m/groups/m/top_0.cc"
        self.write(group, '#include "m/old.cc"\n#include "m/a.cc"\n')
        command = f"clang++-22 '-I{self.root}/src' -Wall -Werror -Wthread-safety {flags} -o x.o -c"
        entries = [{"file": f"{self.root}/{file}", "command": f"{command} '{self.root}/{file}'"} for file in (group, "src/m/a_test.cc")]
        self.write("build/grouped/compile_commands.json", json.dumps(entries))

    def expect(self, status: int, text: str, *arguments: str) -> str:
        command = [sys.executable, str(TOOL), "--base=base", *arguments]
        done = subprocess.run(command, cwd=self.root, env=self.environment, capture_output=True, text=True, check=False)
        output = done.stdout + done.stderr
        self.assertEqual(done.returncode, status, output)
        self.assertIn(text, output)
        return output

    def test_reports_committed_and_uncommitted_changes_of_sources_and_tests(self) -> None:
        self.write("src/m/a.cc", "int Committed;\n")
        self.commit()
        self.write("src/m/a_test.cc", "int Edited;\n")
        self.assertIn("'Edited'", self.expect(1, "'Committed'"))
        self.expect(1, "0 of them known to be clean")

    def test_reports_a_moved_file_only_after_an_edit(self) -> None:
        (self.root / "src/m/old.h").unlink()
        self.write("src/m/room/old.h", FILES["src/m/old.h"])
        self.write("src/m/old.cc", FILES["src/m/old.cc"].replace("m/old.h", "m/room/old.h"))
        self.assertNotIn("OldName", self.expect(0, ""))
        self.write("src/m/room/old.h", FILES["src/m/old.h"] + "extern int more;\n")
        self.expect(1, "'OldName'")

    def test_reports_a_new_header_once(self) -> None:
        self.write("src/m/new.h", "extern int NewName;\n")
        for source in ("src/m/a.cc", "src/m/a_test.cc"):
            self.write(source, '#include "m/new.h"\n')
        self.assertEqual(self.expect(1, "src/m/new.h:1:12").count("variable 'NewName'"), 1)

    def test_reads_a_header_through_an_unchanged_source_and_reports_only_the_header(self) -> None:
        self.write("src/m/inner.h", "extern int inner;\n")
        self.expect(0, "m/top_0: clean")
        self.write("src/m/inner.h", "extern int Inner;\n")
        self.assertNotIn("old.", self.expect(1, "'Inner'"))

    def test_reports_thread_safety(self) -> None:
        self.write("src/m/a.cc", UNGUARDED)
        self.expect(1, "clang-diagnostic-thread-safety")

    def test_fails_for_a_file_that_nothing_reads(self) -> None:
        self.write("src/m/lost.cc", "")
        self.write("src/m/skipped.h", "")
        self.write("src/m/a.cc", '#if 0\n#include "m/skipped.h"\n#endif\n')
        self.assertIn("src/m/skipped.h: not checked", self.expect(1, "src/m/lost.cc: not checked"))

    def test_fails_if_a_unit_does_not_compile_or_the_configuration_is_broken(self) -> None:
        self.write("src/m/a.cc", '#include "m/missing.h"\n')
        self.expect(1, "missing.h")
        self.write("src/m/a.cc", "int a = ;\n")
        self.expect(1, "expected expression")
        self.write("src/m/a.cc", "int b;\n")
        self.write(".clang-tidy", "Chekcs: '*'\n")
        self.expect(1, "Chekcs")

    def test_checks_every_file_without_the_base(self) -> None:
        self.expect(0, "0 files to check")
        self.assertIn("'OldName'", self.expect(1, "every file counts as changed", "--base=" + "1" * 40))

    def test_checks_only_the_named_paths(self) -> None:
        self.write("src/m/a.cc", "int Wrong;\n")
        self.expect(0, "1 files to check", "src/m/a_test.cc")
        self.assertNotIn("OldName", self.expect(1, "'Wrong'", "src/m"))
        self.expect(1, "neither a folder nor a C++ file", "src/m/typo.cc")

    def test_another_clone_knows_a_clean_result(self) -> None:
        self.write("src/m/a.cc", '#include "m/old.h"\n')
        self.expect(0, "0 of them known to be clean")
        self.root = self.root.rename(self.folder / "second")
        self.configure()
        self.assertNotIn("m/top_0", self.expect(0, "1 of them known to be clean"))

    def test_a_stamp_depends_on_comments_macros_flags_configuration_and_reported_files(self) -> None:
        self.write("src/m/a.cc", '#include "m/old.h"\n#define lower 1  // NOLINT\n')
        self.expect(0, "0 of them known to be clean")
        self.expect(1, "'OldName'", "src/m/a.cc", "src/m/old.h")
        self.configure("-Wextra")
        self.expect(0, "0 of them known to be clean")
        self.write(".clang-tidy", CONFIGURATION + "# changed\n")
        self.expect(0, "0 of them known to be clean")
        self.write("src/m/a.cc", '#include "m/old.h"\n#define lower 1  // nolint\n')
        self.expect(1, "'lower'")

    def test_prunes_stamps_that_are_not_used(self) -> None:
        self.write("src/m/a.cc", "int b;\n")
        self.expect(0, "clean")
        stamps = self.folder / "cache/quorate/tidy"
        used = list(stamps.iterdir())
        (stamps / "unused").touch()
        for stamp in stamps.iterdir():
            os.utime(stamp, (0, 0))
        self.expect(0, "1 of them known to be clean")
        self.assertEqual(list(stamps.iterdir()), used)


if __name__ == "__main__":
    if not (shutil.which("clang-tidy-22") and shutil.which("clang++-22")):
        sys.exit(77)
    unittest.main()
