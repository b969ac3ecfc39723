"""A user's copy of one repository, and the record of what the server has acknowledged for it."""

import copy
import hashlib
import random
import tempfile
from pathlib import Path

from content import PERSON, data
from programs import git

MAIN = "refs/heads/main"
HIDDEN = "refs/pull/"


def lfs_path(folder, oid):
    return folder / "lfs/objects" / oid[:2] / oid[2:4] / oid


class Repository:
    def __init__(self, name, parent, seed, object_format="sha1"):
        self.name, self.object_format, self.random = name, object_format, random.Random(seed)
        self.folder = Path(tempfile.mkdtemp(prefix="user-", suffix=".git", dir=parent))
        self.head, self.refs, self.former_names = MAIN, {}, []
        self.lfs_files = {}  # The reference that brought each id.
        self.forbidden, self.forbidden_lfs_files = set(), set()  # Purged, or hidden in the origin of a fork.
        self.purged = set()  # The ids that the repository must refuse.
        self.create_empty(self.folder)

    def create_empty(self, folder):
        git(folder, "init", "--bare", "--template=", "--initial-branch=main", f"--object-format={self.object_format}")

    def visible_refs(self):
        return {ref: oid for ref, oid in self.refs.items() if not ref.startswith(HIDDEN)}

    def copy_as(self, name):
        """The copy shares the folder, which only gains objects."""
        made = copy.deepcopy(self)
        made.name, made.former_names, made.random = name, [], random.Random(self.random.random())
        return made

    def fork_as(self, name):
        fork = self.copy_as(name)
        fork.refs = {ref: oid for ref, oid in self.refs.items() if ref.startswith(("refs/heads/", "refs/tags/"))}
        fork.lfs_files = {oid: ref for oid, ref in self.lfs_files.items() if ref in fork.refs}
        fork.forbidden |= {oid for ref, oid in self.refs.items() if ref not in fork.refs}
        fork.forbidden_lfs_files |= self.lfs_files.keys() - fork.lfs_files.keys()
        return fork

    def commit(self, ref, files, lfs_content=None):
        """Replaces all files. Returns the ids of the commit and of its LFS file."""
        lfs_id = lfs_content and hashlib.sha256(lfs_content).hexdigest()
        if lfs_id:
            lfs_path(self.folder, lfs_id).parent.mkdir(parents=True, exist_ok=True)
            lfs_path(self.folder, lfs_id).write_bytes(lfs_content)
            files = files | {"cover.psd": f"version https://git-lfs.github.com/spec/v1\noid sha256:{lfs_id}\nsize {len(lfs_content)}\n".encode()}
        parent, scratch = self.refs.get(ref, self.refs.get(self.head)), "refs/scratch"
        head = f"commit {scratch}\nmark :1\ncommitter {PERSON}\n{data(self.random.randbytes(8).hex())}" + (f"from {parent}\n" if parent else "")
        body = b"".join(f"M 100644 inline {path}\ndata {len(content)}\n".encode() + content for path, content in files.items())
        stream = f"{head}deleteall\n".encode() + body + f"\nget-mark :1\nreset {scratch}\n".encode()
        return git(self.folder, "fast-import", "--quiet", given=stream).strip(), lfs_id

    def push_files(self, node, files, lfs_content=None, ref=None):
        ref = ref or self.head
        oid, lfs_id = self.commit(ref, files, lfs_content)
        if lfs_id:
            git(self.folder, "lfs", "push", "--object-id", node.url(self.name), lfs_id)
            self.lfs_files[lfs_id] = ref
        self.push_refs(node, {ref: oid})

    def push(self, node, size=200, lfs_size=0, ref=None):
        self.push_files(node, {"file": self.random.randbytes(size)}, self.random.randbytes(lfs_size), ref)

    def push_refs(self, node, refs):
        """An empty id deletes."""
        git(self.folder, "push", "--quiet", "--force", "--no-verify", node.url(self.name), *(f"{oid}:{ref}" for ref, oid in refs.items()))
        self.refs = {ref: oid for ref, oid in (self.refs | refs).items() if oid}

    def push_tag(self, node, name):
        tag = f"object {self.refs[self.head]}\ntype commit\ntag {name}\ntagger {PERSON}\n\nA release\n"
        self.push_refs(node, {f"refs/tags/{name}": git(self.folder, "mktag", given=tag.encode()).strip()})
