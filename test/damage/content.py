"""The history that every repository gets, as a series of prepared pushes. It is the same in every run."""

import dataclasses
import hashlib
import random
from pathlib import Path

from programs import run

NO_OBJECT = "0" * 40


def lfs_id(file: bytes) -> str:
    return hashlib.sha256(file).hexdigest()


@dataclasses.dataclass(frozen=True)
class Push:
    ref: str
    old: str
    new: str
    pack: bytes = b""
    file: bytes = b""  # What the path `file` has afterwards.
    lfs_files: tuple[bytes, ...] = ()

    def undone(self) -> Push:
        return Push(self.ref, self.new, self.old)


def refs_after(pushes: list[Push]) -> dict[str, str]:
    return {push.ref: push.new for push in pushes}


def lfs_files_of(pushes: list[Push]) -> list[bytes]:
    return [file for push in pushes for file in push.lfs_files]


class Content:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._random = random.Random(0)
        self._tips: dict[str, str] = {}
        run("git", "init", "--quiet", "--bare", "--template=", folder)
        self.first = self._prepare("main", commits=170, lfs=True)  # A bitmap needs 500 objects.
        self.garbage = self._prepare("garbage", commits=2, lfs=True)
        self.second = self._prepare("main", commits=25, lfs=True)
        self.secret = self._prepare("secret", commits=1)
        self.after_base = self._prepare("topic", commits=20, lfs=True)
        self.large = self._prepare("large", commits=5, size=1000, lfs=True)
        self.small = self._prepare("small", commits=1)
        # Each travels in its log entry. Together they outweigh half of the first pack, so housekeeping joins that too.
        self.ballast = [self._prepare(f"ballast{number}", commits=6) for number in range(20)]
        self.after_fault = self._prepare("main", commits=1)
        self.archived = [self.first, self.second, self.after_base]
        self.stored = [*self.archived, self.large, self.small]

    def _git(self, *words: str, given: str = "") -> bytes:
        return run("git", "-C", self.folder, *words, given=given.encode())

    def _prepare(self, branch: str, commits: int, size: int = 8, lfs: bool = False) -> Push:
        ref, parent = f"refs/heads/{branch}", self._tips.get("main")
        script = f"reset {ref}\nfrom {parent}\n" if parent else ""
        for _ in range(commits):
            text = self._random.randbytes(size).hex()
            script += f"commit {ref}\ncommitter Ann <ann@example.org> 1700000000 +0000\ndata 0\nM 644 inline file\ndata {len(text)}\n{text}\n"
        lfs_files = (self._random.randbytes(5000),) if lfs else ()
        for file in lfs_files:
            pointer = f"version https://git-lfs.github.com/spec/v1\noid sha256:{lfs_id(file)}\nsize {len(file)}\n"
            script += f"M 644 inline picture\ndata {len(pointer)}\n{pointer}\n"
        self._git("fast-import", "--quiet", given=script)
        old, new = self._tips.get(branch, NO_OBJECT), self._git("rev-parse", ref).decode().strip()
        self._tips[branch] = new
        pack = self._git("pack-objects", "--revs", "--stdout", given=f"{new}\n^{parent}\n" if parent else f"{new}\n")
        return Push(ref, old, new, pack, text.encode(), lfs_files)
