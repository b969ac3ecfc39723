"""A Git client without a repository. Like go-git it speaks protocol v0, keeps its connection, and accepts gzip."""

import gzip
import hashlib
import http.client
import struct
import sys
import urllib.parse
import zlib

TYPES = {"commit": 1, "tree": 2, "blob": 3}


def packet(line: str) -> bytes:
    return f"{len(line) + 4:04x}{line}".encode()


class RawClient:
    def __init__(self, url: str, object_format: str = "sha1") -> None:
        parts = urllib.parse.urlsplit(url)
        self.connection, self.path, self.format = http.client.HTTPConnection(parts.netloc, timeout=600), parts.path, object_format
        self.zero = "0" * 2 * hashlib.new(object_format).digest_size
        self.entries: dict[str, bytes] = {}  # The objects of the next push.

    def ask(self, path: str, body: bytes | None = None) -> bytes:
        headers = {"Accept-Encoding": "gzip", "Content-Type": f"application/x-{path}-request"}
        self.connection.request("GET" if body is None else "POST", f"{self.path}/{path}", body, headers)
        response = self.connection.getresponse()
        answer = response.read()
        if response.status != 200:
            sys.exit(f"{self.path}/{path}: {response.status} {answer[:200]!r}")
        return gzip.decompress(answer) if response.getheader("Content-Encoding") == "gzip" else answer

    def add(self, kind: str, content: bytes) -> str:
        """Returns the id of a new object."""
        head, size = [TYPES[kind] << 4 | len(content) & 15], len(content) >> 4
        while size:
            head[-1] |= 0x80
            head.append(size & 0x7F)
            size >>= 7
        name = hashlib.new(self.format, f"{kind} {len(content)}\0".encode() + content).hexdigest()
        self.entries[name] = bytes(head) + zlib.compress(content)
        return name

    def commit(self, files: dict[str, str], parent: str | None, date: int) -> str:
        """`files` has the id of each file by its name."""
        tree = self.add("tree", b"".join(f"100644 {name}\0".encode() + bytes.fromhex(files[name]) for name in sorted(files)))
        return self.commit_tree(tree, parent, date)

    def commit_tree(self, tree: str, parent: str | None, date: int) -> str:
        who = f"W <w@example.org> {date} +0000"
        parents = f"parent {parent}\n" if parent else ""
        return self.add("commit", f"tree {tree}\n{parents}author {who}\ncommitter {who}\n\nwork\n".encode())

    def push_body(self, moves: list[tuple[str | None, str, str]]) -> bytes:
        """Each move is the old id, the new id and the name of a reference."""
        lines = [f"{old or self.zero} {new} {name}" for old, new, name in moves]
        lines[0] += f"\0report-status object-format={self.format}"
        pack = b"PACK" + struct.pack(">II", 2, len(self.entries)) + b"".join(self.entries.values())
        self.entries = {}
        return b"".join(map(packet, lines)) + b"0000" + pack + hashlib.new(self.format, pack).digest()

    def push(self, moves: list[tuple[str | None, str, str]]) -> None:
        self.ask("info/refs?service=git-receive-pack")
        report = self.ask("git-receive-pack", self.push_body(moves))
        if report.count(b"ok refs/") != len(moves):
            sys.exit(f"a push was refused: {report[:300]!r}")

    def create_refs(self, refs: dict[str, str]) -> None:
        moves: list[tuple[str | None, str, str]] = [(None, commit, name) for name, commit in refs.items()]
        for first in range(0, len(moves), 20_000):
            self.push(moves[first : first + 20_000])

    def fetch(self, want: str, have: str | None = None, depth: int = 0) -> int:
        """Returns the size of the answer."""
        self.ask("info/refs?service=git-upload-pack")
        request = packet(f"want {want} side-band-64k ofs-delta shallow no-progress object-format={self.format}\n")
        request += (packet(f"deepen {depth}\n") if depth else b"") + b"0000" + (packet(f"have {have}\n") if have else b"") + packet("done\n")
        answer = self.ask("git-upload-pack", request)
        if b"\1P" not in answer[:1000] or not answer.endswith(b"0000"):
            sys.exit(f"a fetch failed: {answer[:300]!r}")
        return len(answer)
