"""Makes a large repository, and pushes small changes onto any repository."""

import pathlib
import random
import subprocess
import sys

from raw_client import RawClient
from servers import git

FOLDER_FILES = 20


def make_monorepo(folder: pathlib.Path, files: int, commits: int) -> None:
    """Always the same one. After the first commit, each changes three files of one folder, and low folders change most often."""
    chance = random.Random(0)
    statements = [f"long v{chance.getrandbits(40):x} = compute(input, {chance.randrange(10_000)});\n" for _ in range(50_000)]
    folders = max(files // FOLDER_FILES, 1)

    def version(place: int, file: int, commit: int) -> str:
        digits = f"{place:04}"
        text = f"// version {commit}\n" + "".join(random.Random(place * FOLDER_FILES + file).choices(statements, k=20))
        return f"M 100644 inline {'/'.join([digits[:-3], *digits[-3:]])}/unit{place}_{file}.c\ndata {len(text)}\n{text}\n"

    git("init", "--quiet", "--bare", "--initial-branch=main", str(folder))
    with subprocess.Popen(["git", "fast-import", "--quiet"], cwd=folder, stdin=subprocess.PIPE, text=True) as importer:
        assert importer.stdin
        for commit in range(commits):
            importer.stdin.write(f"commit refs/heads/main\ncommitter C <c@example.org> {1_600_000_000 + 600 * commit} +0000\ndata 5\nwork\n")
            for place in [int(folders * chance.random() ** 3)] if commit else range(folders):
                importer.stdin.writelines(version(place, file, commit) for file in chance.sample(range(FOLDER_FILES), 3 if commit else FOLDER_FILES))
    if importer.returncode:
        sys.exit("git fast-import failed")


class Developer(RawClient):
    """Makes commits on top of a SHA-1 repository, without writing to it."""

    def __init__(self, url: str, source: pathlib.Path) -> None:
        super().__init__(url)
        self.reader = subprocess.Popen(["git", "cat-file", "--batch"], cwd=source, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.made: dict[str, bytes] = {}
        self.chance = random.Random(0)

    def close(self) -> None:
        self.reader.communicate()

    def add(self, kind: str, content: bytes) -> str:
        name = super().add(kind, content)
        self.made[name] = content
        return name

    def read(self, name: str) -> bytes:
        if name in self.made:
            return self.made[name]
        assert self.reader.stdin and self.reader.stdout
        self.reader.stdin.write(f"{name}\n".encode())
        self.reader.stdin.flush()
        return self.reader.stdout.read(int(self.reader.stdout.readline().split()[2]) + 1)[:-1]

    def edit(self, tree: str) -> str:
        """Appends a line to a random file below the tree. Returns the new tree."""
        content, entries, begin = self.read(tree), [], 0
        while begin < len(content):
            at = content.index(0, begin) + 1
            if content.startswith((b"40000", b"100"), begin):
                entries.append((content.startswith(b"40000", begin), at))
            begin = at + 20
        if not entries:
            return tree
        is_folder, at = self.chance.choice(entries)
        old = content[at : at + 20].hex()
        new = self.edit(old) if is_folder else self.add("blob", self.read(old) + f"# {len(self.made)}\n".encode())
        return self.add("tree", content[:at] + bytes.fromhex(new) + content[at + 20 :])

    def commit_on(self, parent: str, date: int) -> str:
        return self.commit_tree(self.edit(self.read(parent).split()[1].decode()), parent, date)
