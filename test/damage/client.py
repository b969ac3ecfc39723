"""What users do. A request may be refused, but an answer with wrong data breaks a promise."""

import re
import tempfile
from pathlib import Path

from content import NO_OBJECT, Push, lfs_files_of, lfs_id, refs_after
from processes import Node
from programs import promise, refusal_of, require, run


def parse_refs(text: bytes) -> dict[str, str]:
    return {name: value for value, name in re.findall(r"([0-9a-f]{40}) (refs/[\w/]+)", text.decode())}


def list_refs(node: Node, repository: str) -> dict[str, str]:
    answer = node.request("GET", f"/{repository}.git/info/refs?service=git-upload-pack")
    require(b"ERR " not in answer, f"{node.name} lists no references: {answer!r}")
    return parse_refs(answer)


def send(node: Node, repository: str, push: Push) -> None:
    """May be repeated after an unknown outcome."""
    if list_refs(node, repository).get(push.ref, NO_OBJECT) == push.new:
        return
    for file in push.lfs_files:
        node.request("PUT", f"/{repository}.git/info/lfs/objects/{lfs_id(file)}", file, "application/octet-stream")
    command = f"{push.old} {push.new} {push.ref}\0report-status"
    body = f"{len(command) + 4:04x}{command}0000".encode() + push.pack
    report = node.request("POST", f"/{repository}.git/git-receive-pack", body, "application/x-git-receive-pack-request")
    require(f"ok {push.ref}".encode() in report, f"{node.name} refuses a push: {report!r}")


def compare_refs(node: Node, found: dict[str, str], pushes: list[Push]) -> None:
    wrong = sorted({name for name, _ in found.items() ^ refs_after(pushes).items()})
    promise(not wrong, f"{node.name} serves a wrong value, or none, for {', '.join(wrong)}")


def read_refs(node: Node, repository: str, pushes: list[Push]) -> None:
    compare_refs(node, list_refs(node, repository), pushes)


def clone(node: Node, repository: str, pushes: list[Push]) -> None:
    """Git hashes each object, and checks that none is missing."""
    with tempfile.TemporaryDirectory(dir=node.data.parent) as folder:
        run("git", "clone", "--quiet", "--mirror", "--template=", f"{node.url}/{repository}.git", folder)
        refs = Path(folder, "packed-refs")
        compare_refs(node, parse_refs(refs.read_bytes()) if refs.exists() else {}, pushes)


def browse(node: Node, repository: str, pushes: list[Push]) -> None:
    for push in pushes:
        found = node.request("GET", f"/api/v1/repositories/{repository}.git/file?rev={push.new}&path=file")
        promise(found == push.file, f"{node.name} serves wrong bytes for a file of {push.ref}")


def download(node: Node, repository: str, pushes: list[Push]) -> None:
    for file in lfs_files_of(pushes):
        found = node.request("GET", f"/{repository}.git/info/lfs/objects/{lfs_id(file)}")
        promise(found == file, f"{node.name} serves wrong bytes for the LFS file {lfs_id(file)}")


def read_all(node: Node, repository: str, pushes: list[Push]) -> None:
    """Goes on after a refusal, because the next way of reading may give wrong data."""
    refusals = [refusal_of(read, node, repository, pushes) for read in (read_refs, clone, browse, download)]
    for refusal in refusals:
        require(not refusal, refusal)
