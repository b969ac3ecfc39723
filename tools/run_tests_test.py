#!/usr/bin/env python3
"""Tests of tools/run_tests.py, with the real ctest, of tools/cache.sh, and of the scripts on systems other than Debian."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parent

TESTS = r"""
add_test([[odd "name" 100%]] bash -c [[test "$1 $WORD $PWD" = 'a;"\$ yes /']] - [[a;"\$]])
set_tests_properties([[odd "name" 100%]] PROPERTIES ENVIRONMENT "WORD=yes;OTHER=no" WORKING_DIRECTORY / LABELS good)
add_test(skips bash -c "exit 77")
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77 PROCESSORS 2 LABELS good)
add_test(gtest echo "[  SKIPPED ]")
set_tests_properties(gtest PROPERTIES SKIP_REGULAR_EXPRESSION [=[\[  SKIPPED \]]=])
add_test(unprepared true)
set_tests_properties(unprepared PROPERTIES REQUIRED_FILES absent)
add_test(binary printf [[\377\1<]])
set_tests_properties(binary PROPERTIES LABELS unit)
add_test(sleeps sleep 2)
add_test(crashes bash -c "echo last words >&2; kill -KILL $$")
add_test(missing no-such-program)
"""


class FolderTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def call(self, *command: str) -> subprocess.CompletedProcess[str]:
        environment = os.environ | {"XDG_CACHE_HOME": str(self.folder)}
        return subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)


class RunTestsTest(FolderTest):
    def setUp(self) -> None:
        super().setUp()
        (self.folder / "CTestTestfile.cmake").write_text(TESTS)
        (self.folder / "schedule").write_text("waits 30 crashes\ncomputes 9 removed\n")

    def run_tool(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return self.call(sys.executable, str(TOOLS / "run_tests.py"), "--build=.", "--schedule=schedule", *arguments)

    def test_keeps_arguments_and_properties(self) -> None:
        done = self.run_tool("--label-regex", "good")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("skips (Skipped)", done.stdout)
        self.assertIn("all 2 tests", done.stdout)

    def test_a_crash_and_a_missing_program_fail(self) -> None:
        done = self.run_tool("--output-on-failure", "-R", "crashes|missing")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("last words\nended by signal 9", done.stdout)
        self.assertIn("2 tests failed out of 2", done.stdout)

    def test_counts_and_names_skipped_tests(self) -> None:
        lines = self.run_tool("-E", "sleeps").stdout.splitlines()
        self.assertEqual(lines[-1], "tests: 2 passed, 3 failed, 2 skipped")
        self.assertCountEqual([line for line in lines if line.startswith("skipped: ")], ["skipped: skips", "skipped: gtest"])

    def test_fails_if_no_test_matches(self) -> None:
        self.assertNotEqual(self.run_tool("-R", "renamed").returncode, 0)

    def test_each_selected_test_is_in_one_shard(self) -> None:
        listed = [self.run_tool("--shard", shard, "-R", "crashes|missing|skips", "--show-only=json-v1").stdout for shard in ("1/2", "2/2")]
        self.assertEqual([{test["name"] for test in json.loads(text)["tests"]} for text in listed], [{"crashes", "skips"}, {"missing"}])
        self.assertEqual(self.run_tool("--shard", "0/2").returncode, 2)

    def test_gives_slots_by_the_schedule(self) -> None:
        tests = json.loads(self.run_tool("--show-only=json-v1").stdout)["tests"]
        properties = {test["name"]: {item["name"]: item["value"] for item in test["properties"]} for test in tests}
        self.assertEqual([properties[name].get("PROCESSORS", 1) for name in ("crashes", "sleeps", "skips", "binary")], [1, 2, 4, 1])
        self.assertEqual(properties["crashes"]["COST"], 30)

    def test_saves_the_last_run_and_keeps_tests_that_did_not_run(self) -> None:
        self.run_tool("-R", "sleeps")
        self.run_tool("--save")
        self.assertRegex((self.folder / "schedule").read_text(), r"machine\.\nwaits +30 crashes\nwaits +\d+ sleeps\n$")


class CacheTest(FolderTest):
    def cached(self, inputs: str, command: str) -> Path | None:
        script = f'source "$0"; fill() {{ cd "$1" && {command}; }}; cached kind {inputs} fill'
        done = self.call("bash", "-c", script, str(TOOLS / "cache.sh"))
        return None if done.returncode else Path(done.stdout.strip())

    def test_runs_the_command_once_for_the_same_inputs(self) -> None:
        entry = self.cached("a", "touch file")
        self.assertTrue(entry and (entry / "file").exists())
        self.assertEqual(self.cached("a", "false"), entry)
        self.assertIsNone(self.cached("b", "false"))

    def test_forgets_an_interrupted_command(self) -> None:
        self.assertIsNone(self.cached("a", "touch half && kill -KILL $BASHPID"))
        self.assertIsNotNone(self.cached("a", "test ! -e half && touch file"))

    def test_removes_entries_that_are_not_used(self) -> None:
        entries = [self.cached(inputs, "true") for inputs in ("a", "b")]
        for marker in self.folder.rglob("*.used"):
            os.utime(marker, (0, 0))
        self.cached("a", "false")
        self.assertEqual([entry is not None and entry.exists() for entry in entries], [True, False])


class OtherSystemTest(FolderTest):
    """Runs a copy of the scripts with a PATH that has only the given commands."""

    def setUp(self) -> None:
        super().setUp()
        shutil.copytree(TOOLS, self.folder / "tools")
        self.bin = self.folder / "bin"
        self.bin.mkdir()
        self.provide("bash", "basename", "dirname")

    def provide(self, *commands: str) -> None:
        for command in commands:
            (self.bin / command).symlink_to(shutil.which(command) or command)

    def fake(self, path: Path, script: str) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def be_linux_without_apt(self) -> None:
        self.provide("grep", "mkdir", "nproc")
        self.fake(self.bin / "uname", "echo Linux")
        self.fake(self.bin / "cmake", 'if [ "$1" = --version ]; then echo cmake version 4.4.0; else echo cmake "$@"; fi')
        self.fake(self.bin / "g++", "echo 'g++ (Debian 16.1.0-3) 16.1.0'")
        self.fake(self.bin / "cargo", "echo 'cargo 1.100.0 (3acc79c0c 2026-11-05)'")
        self.fake(self.bin / "python3", "echo Python 4.0.0")
        (self.folder / ".python-version").write_text("3.15\n")

    def run_script(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.call("env", "--ignore-environment", f"PATH={self.bin}", *words)

    def test_another_kernel_is_refused_first(self) -> None:
        self.fake(self.bin / "uname", "echo Darwin")
        for script in ("run", "test", "install", "build"):
            with self.subTest(script):
                done = self.run_script(f"tools/{script}")
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertRegex(done.stderr, rf"^{script}: .* only on Linux, and this system is Darwin\.\n.*virtual machine")
        self.assertFalse((self.folder / "build").exists())

    def test_without_apt_the_scripts_stop_with_instructions(self) -> None:
        self.be_linux_without_apt()
        for script, *arguments in (["run"], ["test"], ["install", "build"], ["build", "dev"]):
            with self.subTest(script):
                done = self.run_script(f"tools/{script}", *arguments)
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertRegex(done.stderr, rf"(?s)^{script}: this system has no apt-get.* librocksdb-dev .*SKIP_PACKAGES=1")
                self.assertEqual("libgtest-dev" in done.stderr, script in ("test", "build"))

    def test_an_old_toolchain_is_reported_at_once(self) -> None:
        self.be_linux_without_apt()
        self.fake(self.bin / "g++", "echo 'g++ (Debian 12.2.0-14+deb12u1) 12.2.0'")
        self.fake(self.bin / "cargo", "echo 'cargo 1.99.0 (3acc79c0c 2026-09-24)'")
        self.fake(self.bin / "python3", "echo Python 3.9.2")
        (self.bin / "cmake").unlink()
        faults = [
            f"  g++ 16 or later: {self.bin}/g++ is 12.2.0",
            "  cmake 4.4 or later: it is missing or does not start",
            f"  cargo 1.100 or later: {self.bin}/cargo is 1.99.0",
            f"  python3 3.15 or later: {self.bin}/python3 is 3.9.2",
        ]
        for script in ("run", "test", "package"):
            with self.subTest(script):
                done = self.run_script("SKIP_PACKAGES=1", f"tools/{script}")
                self.assertEqual((done.returncode, done.stdout), (1, ""))
                self.assertEqual(done.stderr.splitlines()[1:-1], faults)
                self.assertIn("docs/start/install.md#the-toolchain", done.stderr)

    def test_the_toolchain_may_be_outside_of_the_path(self) -> None:
        self.be_linux_without_apt()
        self.fake(self.folder / "build/release/src/server/quorate", "true")
        (self.bin / "g++").unlink()
        (self.folder / ".cargo/bin").mkdir(parents=True)
        (self.bin / "cargo").rename(self.folder / ".cargo/bin/cargo")
        for cargo, option in ((f"HOME={self.folder}", ""), (f"CARGO_HOME={self.folder}/.cargo", ""), ("HOME=", "-DCARGO_EXECUTABLE=/a/cargo")):
            with self.subTest(cargo):
                done = self.run_script("SKIP_PACKAGES=1", cargo, f"CMAKE_OPTIONS=-DCMAKE_CXX_COMPILER=g++-16 {option}", "tools/run")
                self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_goes_on_with_packages_that_were_installed_by_hand(self) -> None:
        self.be_linux_without_apt()
        self.fake(self.folder / "build/release/src/server/quorate", 'echo quorate "$@"')
        done = self.run_script("SKIP_PACKAGES=1", "CMAKE_OPTIONS=-DA=OFF -DB=*", "tools/run")
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertIn("cmake --preset release --log-level=WARNING -DA=OFF -DB=*\n", done.stdout)
        self.assertIn("quorate serve --data data\n", done.stdout)

    def test_passes_no_empty_option_to_cmake(self) -> None:
        self.be_linux_without_apt()
        done = self.run_script("SKIP_PACKAGES=1", "tools/build", "dev")
        self.assertIn("cmake --preset dev --log-level=WARNING\n", done.stdout)


if __name__ == "__main__":
    unittest.main()
