#!/usr/bin/env python3
"""Collects the licences of the code in Quorate's programs, from the packages and crates of this machine.

usage: collect_licenses.py CARGO FOLDER

A missing text does not fail the build, because not every system keeps them. FOLDER/MISSING.txt then names it.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import typing
from collections.abc import Iterable, Iterator

SOURCE = pathlib.Path(__file__).resolve().parent.parent
DOCS = pathlib.Path("/usr/share/doc")
APACHE = SOURCE / "LICENSE"

Notices = Iterator[tuple[str, str]]  # A file name and its text, which is empty if it was not found.
Crate = dict[str, typing.Any]  # As `cargo metadata` prints it.


def read_all(paths: Iterable[pathlib.Path]) -> str:
    texts = (path.read_text(encoding="utf-8", errors="replace") for path in paths if path.is_file())
    return "\n".join(dict.fromkeys(texts))


def output_of(*command: str) -> str:
    return subprocess.run(command, cwd=SOURCE / "engine", stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout.strip()


def libraries() -> Notices:
    """Includes the shared libraries, because code from their headers is in the programs too."""
    seen = set()
    for entry in re.findall(r"^build (\S+-dev|libjs-\S+)$", read_all([SOURCE / "tools/dependencies.txt"]), re.MULTILINE):
        names = entry.split("|")
        name = next((name for name in names if (DOCS / name / "copyright").is_file()), names[0])
        text = read_all([DOCS / name / "copyright"])
        if not text or text not in seen:  # The packages of one project have the same file.
            seen.add(text)
            yield f"{name}.txt", text


def linked_crates(cargo: str) -> list[Crate]:
    """Leaves out build scripts and macros, which only the compiler runs."""
    host = output_of(cargo, "--version", "--verbose").partition("host: ")[2].partition("\n")[0]
    metadata = json.loads(output_of(cargo, "metadata", "--locked", "--quiet", "--format-version=1", f"--filter-platform={host}"))
    crates = {crate["id"]: crate for crate in metadata["packages"]}
    edges = {node["id"]: node["deps"] for node in metadata["resolve"]["nodes"]}
    linked = [metadata["resolve"]["root"]]
    for parent in linked:
        for edge in edges[parent]:
            is_macro = any("proc-macro" in target["kind"] for target in crates[edge["pkg"]]["targets"])
            if edge["pkg"] not in linked and not is_macro and any(use["kind"] is None for use in edge["dep_kinds"]):
                linked.append(edge["pkg"])
    return [crates[key] for key in linked[1:]]


def crate_notice(crate: Crate) -> str:
    files = sorted(pathlib.Path(crate["manifest_path"]).parent.iterdir())
    text = read_all(path for path in files if re.match("(UN)?LICEN[CS]E|COPYING|COPYRIGHT|NOTICE", path.name.upper()))
    if not text and "Apache-2.0" in (crate["license"] or ""):  # Some crates only name their licence.
        text = "This crate is used under the Apache License 2.0. The text is in Apache-2.0.txt.\n"
    return text and f"Source: {crate['repository']}\nAuthors: {', '.join(crate['authors'])}\nLicense: {crate['license']}\n\n{text}"


def standard_library(cargo: str) -> tuple[str, str]:
    rustc = os.environ.get("RUSTC") or shutil.which("rustc", path=os.path.dirname(cargo)) or "rustc"
    docs = pathlib.Path(output_of(rustc, "--print", "sysroot"), "share/doc")
    if page := read_all([docs / "rust/COPYRIGHT-library.html"]):
        return "rust-std.html", page
    # Older toolchains of rustup, and Debian's packages.
    return "rust-std.txt", read_all(sorted([docs / "rust/COPYRIGHT", *docs.glob("rust/LICENSE-*"), *docs.glob("libstd-rust*/copyright")]))


def all_notices(cargo: str) -> Notices:
    yield "quorate.txt", read_all([SOURCE / "packaging/debian/copyright"])
    yield "Apache-2.0.txt", read_all([APACHE])
    yield "rocksdb-parts.txt", read_all([SOURCE / "packaging/rocksdb-parts.txt"])
    yield from libraries()
    try:
        for crate in linked_crates(cargo):
            yield f"crate-{crate['name']}-{crate['version']}.txt", crate_notice(crate)
        yield standard_library(cargo)
    except (OSError, subprocess.CalledProcessError) as error:
        yield f"Rust ({error})", ""


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    notices, folder = dict(all_notices(sys.argv[1])), pathlib.Path(sys.argv[2])
    if missing := [name.removesuffix(".txt") for name, text in notices.items() if not text]:
        notices["MISSING.txt"] = f"Add these licence texts before you distribute this build: {', '.join(missing)}\n"
        print(notices["MISSING.txt"], end="")
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for name, text in notices.items():
        if text:
            (folder / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
