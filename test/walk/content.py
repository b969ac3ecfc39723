"""The history that every repository of the walk gets, and the bodies of Git's requests.

root ─┬─ main ─┬─ ahead
      ├─ side  └─ fresh     The repository lacks fresh. clash conflicts with main. The tag v1 names main.
      └─ clash
"""

import functools
import hashlib
import io
import os
import random
import subprocess
import tarfile
import tempfile
import zlib

ZERO = "0" * 40
LFS_FILE = b"a large file\n"
LFS_ID = hashlib.sha256(LFS_FILE).hexdigest()
REFS = {"refs/heads/main": "main", "refs/heads/ahead": "ahead", "refs/heads/side": "side", "refs/heads/clash": "clash", "refs/tags/v1": "v1"}
PERSON = "Ann <ann@example.org> 1700000000 +0000"
FIRST_FILES = {
    "README.md": "first\n",
    "LICENSE": "All rights reserved.\n",
    "tool.py": "print(1)\n",
    ".gitattributes": "*.py diff=python\n",
    "large": f"version https://git-lfs.github.com/spec/v1\noid sha256:{LFS_ID}\nsize {len(LFS_FILE)}\n",
}


def data(text):
    return f"data {len(text)}\n{text}\n"


def commit(branch, parent, files):
    head = f"commit refs/heads/{branch}\ncommitter {PERSON}\n" + data(f"Add {branch}\n")
    start = f"from refs/heads/{parent}\n" if parent else f"M 160000 {'1' * 40} module\n"
    return head + start + "".join(f"M 100644 inline {path}\n{data(text)}" for path, text in files.items())


HISTORY = (
    commit("root", None, FIRST_FILES)
    + commit("main", "root", {"README.md": "second\n"})
    + commit("clash", "root", {"README.md": "other\n"})
    + commit("side", "root", {"side": "side\n"})
    + commit("ahead", "main", {"ahead": "ahead\n"})
    + commit("fresh", "main", {"fresh": "fresh\n"})
    + f"tag v1\nfrom refs/heads/main\ntagger {PERSON}\n{data('The release')}"
)


def packets(*lines):
    return "".join(f"{len(line) + 4:04x}{line}" for line in lines).encode() + b"0000"


def push(commands, pack):
    return packets(commands[0] + "\0report-status side-band-64k", *commands[1:]) + pack


def hooks_tar():
    packed, script = io.BytesIO(), b"#!/bin/sh\n"
    with tarfile.open(fileobj=packed, mode="w") as tar:
        entry = tarfile.TarInfo("custom_hooks/update")
        entry.size, entry.mode = len(script), 0o755
        tar.addfile(entry, io.BytesIO(script))
    return packed.getvalue()[:2048]


@functools.cache
def values():
    """What a sample can name with $NAME."""
    with tempfile.TemporaryDirectory() as folder:

        def git(*words, text=""):
            environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
            return subprocess.check_output(["git", "-C", folder, *words], input=text.encode(), env=environment)

        def pack(*revisions):
            return git("pack-objects", "--quiet", "--revs", "--stdout", text="\n".join(revisions) + "\n")

        git("init", "--quiet", "--bare", "--initial-branch=main")
        git("fast-import", "--quiet", text=HISTORY)
        names = {name: name for name in ["root", "fresh", *REFS.values()]}
        names |= {"readme": "main:README.md", "old_readme": "root:README.md", "pointer": "main:large", "side_file": "side:side"}
        ids = dict(zip(names, git("rev-parse", *names.values()).decode().split(), strict=True))
        return ids | {
            "zero": ZERO,
            "lfs_id": LFS_ID,
            "lfs_file": LFS_FILE,
            "first_push": push([f"{ZERO} {ids[name]} {ref}" for ref, name in REFS.items()], pack(*REFS)),
            "push": push([f"{ids['main']} {ids['fresh']} refs/heads/main"], pack("fresh", "^main")),
            "fetch": packets(f"want {ids['main']}\n") + b"0009done\n",
            "archive": packets("argument main\n"),
            "bundle": git("bundle", "create", "--quiet", "-", "HEAD", *REFS),
            "fresh_bundle": git("bundle", "create", "--quiet", "-", "fresh", *REFS),
            "patch": git("format-patch", "--stdout", "-1", "fresh"),
            "side_mail": git("format-patch", "--stdout", "-1", "side").decode(),
            "hooks": hooks_tar(),
        }


def noise(size):
    return random.Random(size).randbytes(size)


def padded_push(size):
    """$push, with one more blob of this size in its pack."""
    commands, _, pack = values()["push"].partition(b"PACK")
    head, rest = [0x30 | size & 15], size >> 4  # The type and the size, seven bits in each further byte.
    while rest:
        head[-1] |= 128
        head, rest = [*head, rest & 127], rest >> 7
    count = int.from_bytes(pack[4:8], "big") + 1
    pack = b"PACK" + pack[:4] + count.to_bytes(4, "big") + pack[8:-20] + bytes(head) + zlib.compress(noise(size), 0)
    return commands + pack + hashlib.sha1(pack).digest()
