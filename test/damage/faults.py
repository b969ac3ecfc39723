"""The faults of a disk. This module knows nothing about the files that it damages."""

import enum
import hashlib
import os
import random
import shutil
from pathlib import Path

from kinds import Target, generalize

MARK_OF_FILE = 1_234_567_890  # A modification time, which read_error.c looks for.
MARK_OF_FOLDER = 0o1700  # A mode.


class Fault(enum.StrEnum):
    REMOVED = enum.auto()
    TRUNCATED = enum.auto()
    FLIPPED = enum.auto()
    OLDER = enum.auto()
    UNREADABLE = enum.auto()


def contents_of(path: Path) -> object:
    return {child.name: contents_of(child) for child in path.iterdir()} if path.is_dir() else path.read_bytes()


def find_older(path: Path, now: Path, earlier: Path) -> Path | None:
    """What the path had earlier. For a file with a new name, that is its predecessor of the same kind."""
    candidates = [earlier / path]
    if not candidates[0].exists() and (now / path).is_file():
        candidates = sorted(one for one in (earlier / path.parent).glob("*") if generalize(one.name) == generalize(path.name))
    return next((one for one in reversed(candidates) if one.exists() and contents_of(one) != contents_of(now / path)), None)


def can_hit(fault: Fault, target: Target, now: Path, earlier: Path) -> bool:
    """Whether the fault would change anything."""
    if fault is Fault.REMOVED or len(target) > 1:
        return fault is Fault.REMOVED
    if fault is Fault.OLDER:
        return find_older(target[0], now, earlier) is not None
    path = now / target[0]
    return fault is not Fault.FLIPPED and any(path.iterdir()) if path.is_dir() else path.stat().st_size > 0


def has_checksum(path: Path) -> bool:
    """Whether the name or the end of the file is the digest of its bytes. Damage to such a file is never harmless."""
    data = path.read_bytes()
    return data[-20:] == hashlib.sha1(data[:-20]).digest() or hashlib.sha256(data).hexdigest() in path.name


def identify(path: Path) -> tuple[bytes, bool] | None:
    try:
        return path.read_bytes(), path.stat().st_mtime == MARK_OF_FILE
    except FileNotFoundError:
        return None


def damage_folder(fault: Fault, path: Path, older: Path | None) -> None:
    if fault is Fault.UNREADABLE:
        path.chmod(MARK_OF_FOLDER)
        return
    shutil.rmtree(path)
    if fault is Fault.TRUNCATED:
        path.mkdir()
    elif older:
        shutil.copytree(older, path)


def damage_bytes(fault: Fault, data: bytes, chance: random.Random) -> bytes:
    if fault is Fault.TRUNCATED:
        return data[: chance.choice((0, int(chance.random() * len(data))))]
    changed = bytearray(data)
    if fault is Fault.FLIPPED:
        for bit in {int(chance.random() * 8 * len(data)) for _ in range(chance.choice((1, 8)))}:
            changed[bit // 8] ^= 1 << bit % 8
    return bytes(changed)


class Damage:
    """Inflicts a fault on a target below `now`. With `in_place` it also hits the other hard links of a file."""

    def __init__(self, fault: Fault, target: Target, now: Path, earlier: Path, chance: random.Random, in_place: bool = False) -> None:
        self._evidence: dict[Path, object] = {}
        self._lost_disks = [now / one for one in target if fault is Fault.UNREADABLE and (now / one).is_dir()]
        for relative in target:
            path = now / relative
            older = find_older(relative, now, earlier) if fault is Fault.OLDER else None
            if path.is_dir():
                damage_folder(fault, path, older)
            elif fault is Fault.REMOVED:
                path.unlink()
            else:
                self._overwrite(fault, path, damage_bytes(fault, (older or path).read_bytes(), chance), in_place)

    def _overwrite(self, fault: Fault, path: Path, data: bytes, in_place: bool) -> None:
        had_checksum = has_checksum(path)
        if in_place:
            path.chmod(0o600)
        else:
            path.unlink()
        path.write_bytes(data)
        if fault is Fault.UNREADABLE:
            os.utime(path, (MARK_OF_FILE, MARK_OF_FILE))
        if had_checksum and (fault is Fault.UNREADABLE or not has_checksum(path)):
            self._evidence[path] = identify(path)

    def replace_disk(self) -> None:
        """Puts an empty folder in the place of one that cannot be listed, which no command could do for a mount."""
        for folder in self._lost_disks:
            damage_folder(Fault.TRUNCATED, folder, None)

    def remains(self) -> bool:
        """Whether a file that fails its checksum is still there."""
        return any(identify(path) == damaged for path, damaged in self._evidence.items())
