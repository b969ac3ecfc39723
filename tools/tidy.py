#!/usr/bin/env python3
"""Runs clang-tidy, with clang's warnings, on every C++ file that differs from a base commit. tools/lint calls it.

A unit is one run of clang-tidy. It has the changed sources of one group (cmake/QuorateUnity.cmake). For a changed header
that none of them reads, an unchanged source joins. Only findings in changed files count, and a changed file that no unit
reads is a failure. A clean unit leaves a stamp in the user's cache folder, which all clones share.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path

# The last release, or a later commit on which this check has passed. Files that are as this commit has them are left to `tools/lint --tidy`.
BASE = "392c5129b50f8f03ca8dafbc9410445e4e083ca2"
TIDY = "clang-tidy-22"
CPP_FILES = ["*.h", "*.cc", ":!engine"]
STAMP_DAYS = 30

CHECKS = [
    "clang-diagnostic-*",
    "-bugprone-suspicious-include",  # A unit includes sources.
    # These take most of the time (clang-tidy --enable-check-profile) and rarely find a mistake. `tools/lint --tidy` runs them.
    "-clang-analyzer-*",
    "-bugprone-assert-side-effect",
    "-bugprone-implicit-widening-of-multiplication-result",
    "-bugprone-infinite-loop",
    "-bugprone-misplaced-widening-cast",
    "-bugprone-multiple-statement-macro",
    "-bugprone-narrowing-conversions",
    "-bugprone-reserved-identifier",
    "-bugprone-sizeof-expression",
    "-bugprone-stringview-nullptr",
    "-bugprone-suspicious-semicolon",
    "-bugprone-suspicious-string-compare",
    "-bugprone-undelegated-constructor",
    "-bugprone-unused-return-value",
    "-misc-definitions-in-headers",
    "-misc-unused-using-decls",
    "-performance-type-promotion-in-math-fn",
    "-readability-container-size-empty",
]

INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
# The preprocessor's line at the start of an included file. That of a system header has more flags.
ENTERED = re.compile(rb'\n# 1 "([^"<]+)" 1\n')
FINDING = re.compile(r"^(?=\S+:\d+:\d+: (?:fatal error|error|warning): )", re.MULTILINE)


class Failure(Exception):
    """The files cannot be checked."""


@dataclasses.dataclass(frozen=True)
class Unit:
    """Sources that are read together. Their paths are relative to the clone, like all paths of type str here."""

    name: str
    flags: tuple[str, ...]
    sources: tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class Scan:
    """What the preprocessor found in a unit."""

    reported: frozenset[str]
    header_filter: str
    key: str
    size: int


def git_paths(*arguments: str) -> set[str]:
    command = ["git", arguments[0], "-z", *arguments[1:], "--", *CPP_FILES]
    listed = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout
    return {path for path in listed.split("\0") if os.path.isfile(path)}


def all_files() -> set[str]:
    return git_paths("ls-files", "--cached", "--others", "--exclude-standard")


def without_folders(text: str) -> tuple[list[str], str]:
    return sorted(map(os.path.basename, INCLUDE.findall(text))), INCLUDE.sub("", text)


def only_moved(base: str, paths: set[str]) -> set[str]:
    """Those that `base` has too, except for their own folder and the folders of the files that they include."""
    listed = subprocess.check_output(["git", "diff", "-z", "--name-only", "--no-renames", "--diff-filter=DM", base, "--", *CPP_FILES], text=True)
    former = [without_folders(subprocess.check_output(["git", "show", f"{base}:{path}"], text=True)) for path in listed.split("\0")[:-1]]
    return {path for path in paths if without_folders(Path(path).read_text()) in former}


def changed_files(base: str) -> set[str]:
    if subprocess.run(["git", "cat-file", "-e", f"{base}^{{commit}}"], capture_output=True, check=False).returncode:
        print(f"this clone lacks the commit {base[:7]}, so every file counts as changed")
        return all_files()
    differing = git_paths("diff", "--name-only", "--no-renames", base) | git_paths("ls-files", "--others", "--exclude-standard")
    return differing - only_moved(base, differing)


def relative(path: str | Path) -> str:
    return os.path.relpath(os.path.realpath(path))


def chosen_files(paths: list[Path], changed: set[str]) -> set[str]:
    """The named files, and the changed files of the named folders."""
    chosen: set[str] = set()
    for path in paths:
        if path.is_dir():
            chosen |= {file for file in changed if Path(file).resolve().is_relative_to(path.resolve())}
        elif relative(path) in all_files():
            chosen.add(relative(path))
        else:
            raise Failure(f"{path} is neither a folder nor a C++ file of this clone")
    return chosen


def flags_of(command: str) -> tuple[str, ...]:
    """The compiler and its flags. With -Werror clang-tidy would report the warnings of unchanged files, too."""
    flags = []
    words = iter(shlex.split(command))
    for word in words:
        if word in ("-o", "-c"):
            next(words)
        elif word != "-Werror":
            flags.append(word)
    return tuple(flags)


def read_groups(build: Path) -> list[Unit]:
    """What the build compiles. A source that several targets have is in the first one only."""
    groups = []
    seen: set[str] = set()
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file = Path(entry["file"])
        if file.parent.parent.name == "groups":
            name = f"{file.parent.name}/{file.stem}"
            sources = [relative(Path("src", member)) for member in INCLUDE.findall(file.read_text())]
        else:
            name = relative(file).removesuffix(".cc")
            sources = [relative(file)]
        groups.append(Unit(name, flags_of(entry["command"]), tuple(source for source in sources if source not in seen)))
        seen.update(sources)
    return groups


def units_of(groups: list[Unit], sources: set[str]) -> list[Unit]:
    units = [dataclasses.replace(group, sources=tuple(s for s in group.sources if s in sources)) for group in groups]
    return [unit for unit in units if unit.sources]


class Includers:
    """Guesses from the #include lines which sources read a header. The preprocessor has the last word."""

    def __init__(self, files: set[str]) -> None:
        self._files_by_include: dict[str, list[str]] = {}
        for file in sorted(files):
            for include in INCLUDE.findall(Path(file).read_text(errors="replace")):
                self._files_by_include.setdefault(include, []).append(file)

    def of(self, header: str) -> list[str]:
        """The header's own source first, then the nearest ones."""
        found = [header]
        for file in found:
            parts = file.split("/")
            for start in range(len(parts)):
                found += [other for other in self._files_by_include.get("/".join(parts[start:]), []) if other not in found]
        return sorted((file for file in found if file.endswith(".cc")), key=lambda file: file != header.removesuffix(".h") + ".cc")


class Stamps:
    """The keys of clean units, as empty files. A folder that cannot be written only costs time."""

    def __init__(self) -> None:
        self._folder = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "quorate/tidy"

    def has(self, key: str) -> bool:
        found = os.path.exists(self._folder / key)
        if found:
            self.add(key)  # A stamp in use stays young.
        return found

    def add(self, key: str) -> None:
        try:
            self._folder.mkdir(parents=True, exist_ok=True)
            (self._folder / key).touch()
        except OSError as error:
            print(f"a clean result is not remembered: {error}")

    def prune(self) -> None:
        for stamp in self._folder.glob("*"):
            with contextlib.suppress(OSError):  # Another clone may be pruning, too.
                if stamp.stat().st_mtime < time.time() - STAMP_DAYS * 86400:
                    stamp.unlink()


class Tidy:
    """Runs the preprocessor and clang-tidy on units."""

    def __init__(self, build: Path, files: set[str]) -> None:
        self._build = build.resolve()
        self._files = files
        self._command = [TIDY, "--quiet", "--checks=" + ",".join(CHECKS), "--warnings-as-errors=*"]
        version = subprocess.run([TIDY, "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout
        self._settings = [re.sub(r"Host CPU.*", "", version), self._command, Path(".clang-tidy").read_text()]

    def scan(self, unit: Unit) -> Scan:
        # Unlike plain -E, this output keeps comments and macros, which checks and NOLINT depend on.
        command = [*unit.flags, "-E", "-frewrite-includes", "-w", str(self._write(unit))]
        done = subprocess.run(command, cwd=self._build, capture_output=True, check=False)
        if done.returncode:
            raise Failure(f"{unit.name} cannot be preprocessed:\n{done.stderr.decode(errors='replace')}")
        read = {name: relative(self._build / name) for name in map(os.fsdecode, ENTERED.findall(done.stdout))}
        reported = {name: file for name, file in read.items() if file in self._files}
        settings = json.dumps([self._settings, unit.flags, sorted(set(reported.values()))], ensure_ascii=False).encode()
        text = (settings + done.stdout).replace(os.fsencode(self._units_folder()), b"").replace(os.fsencode(Path.cwd()), b"")
        header_filter = "^(" + "|".join(map(re.escape, sorted(reported))) + ")$"
        return Scan(frozenset(reported.values()), header_filter, hashlib.sha256(text).hexdigest(), len(text))

    def findings(self, unit: Unit, scan: Scan) -> list[str]:
        command = [*self._command, f"--header-filter={scan.header_filter}", str(self._write(unit)), "--", *unit.flags[1:]]
        done = subprocess.run(command, cwd=self._build, capture_output=True, text=True, errors="replace", check=False)
        found = [finding for finding in FINDING.split(done.stdout.replace(f"{Path.cwd()}/", "")) if finding.strip()]
        # clang-tidy complains of a broken .clang-tidy, continues with its defaults, and exits with 0.
        complaints = re.sub(r"^(\d+ (warning|error).* generated|Error while processing .*)\.\n", "", done.stderr, flags=re.MULTILINE)
        if complaints or (done.returncode and not found):
            found.append(f"{unit.name}: clang-tidy ended with status {done.returncode}\n{complaints}")
        return found

    def remove_units(self) -> None:
        shutil.rmtree(self._units_folder(), ignore_errors=True)

    def _units_folder(self) -> Path:
        return self._build / "tidy" / str(os.getpid())

    def _write(self, unit: Unit) -> Path:
        path = self._units_folder() / f"{unit.name}.cc"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(f'#include "{Path.cwd() / source}"\n' for source in unit.sources))
        return path


def unread(files: set[str], scans: Iterable[Scan]) -> list[str]:
    return sorted(files.difference(*(scan.reported for scan in scans)))


def plan(tidy: Tidy, groups: list[Unit], files: set[str], pool: concurrent.futures.Executor) -> dict[Unit, Scan]:
    """Begins with the sources among `files`, and adds sources until each header is read or no source is left to try."""
    known = all_files()
    includers = Includers(known)
    compiled = {source for group in groups for source in group.sources} & known
    sources = files & compiled
    scans: dict[Unit, Scan] = {}
    while True:
        units = units_of(groups, sources)
        new = [unit for unit in units if unit not in scans]
        scans.update(zip(new, pool.map(tidy.scan, new), strict=True))
        planned = {unit: scans[unit] for unit in units if scans[unit].reported}
        more: set[str] = set()
        for file in unread(files, planned.values()):
            readers = [source for source in includers.of(file) if source in compiled - sources]
            if more.isdisjoint(readers):
                more.update(readers[:1])
        if not more:
            return planned
        sources |= more


def check_units(tidy: Tidy, planned: dict[Unit, Scan], pool: concurrent.futures.Executor) -> bool:
    stamps = Stamps()

    def check(unit: Unit) -> tuple[Unit, list[str], float]:
        start = time.monotonic()
        findings = tidy.findings(unit, planned[unit])
        # A file may have been edited while the unit waited or ran.
        if not findings and tidy.scan(unit).key == planned[unit].key:
            stamps.add(planned[unit].key)
        return unit, findings, time.monotonic() - start

    due = sorted((unit for unit in planned if not stamps.has(planned[unit].key)), key=lambda unit: -planned[unit].size)
    print(f"{len(planned)} units, {len(planned) - len(due)} of them known to be clean")
    stamps.prune()
    printed: set[str] = set()  # Each unit that reads a header repeats its findings.
    for number, future in enumerate(concurrent.futures.as_completed([pool.submit(check, unit) for unit in due]), 1):
        unit, findings, seconds = future.result()
        print(f"[{number}/{len(due)}] {unit.name}: {'FAILED' if findings else 'clean'}, {seconds:.0f} s")
        for finding in findings:
            if (first_line := finding.partition("\n")[0]) not in printed:
                printed.add(first_line)
                print(finding.rstrip())
        sys.stdout.flush()
    return not printed


def run(options: argparse.Namespace) -> bool:
    files = changed_files(options.base)
    if options.paths:
        files = chosen_files(options.paths, files)
    print(f"{len(files)} files to check", flush=True)
    tidy = Tidy(options.build, files)
    pool = concurrent.futures.ThreadPoolExecutor(options.jobs)
    try:
        planned = plan(tidy, read_groups(options.build), files, pool)
        clean = check_units(tidy, planned, pool)
    finally:
        pool.shutdown(cancel_futures=True)
        tidy.remove_units()
    missed = unread(files, planned.values())
    for file in missed:
        print(f"{file}: not checked, because {options.build} compiles nothing that reads it")
    return clean and not missed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("paths", nargs="*", type=Path, metavar="PATH", help="check only this file, or the changed files of this folder")
    parser.add_argument("--base", default=BASE, metavar="COMMIT", help=f"the commit to compare with (default: {BASE[:7]})")
    parser.add_argument("--build", default=Path("build/grouped"), type=Path, metavar="FOLDER", help="a configured build (default: %(default)s)")
    parser.add_argument("--jobs", default=len(os.sched_getaffinity(0)), type=int, metavar="N", help="units at a time (default: %(default)s)")
    options = parser.parse_args()
    try:
        if not Path(".clang-tidy").is_file():
            raise Failure("run this in the top folder of the clone")
        return 0 if run(options) else 1
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        print(f"tidy.py: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
