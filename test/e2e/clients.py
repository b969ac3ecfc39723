#!/usr/bin/env python3
"""What programs do that use a Git library instead of `git`: clone, push, delete a branch, create a repository, and fetch.

usage: clients.py dulwich|pygit2 URL TOKEN FOLDER
"""
import pathlib
import sys

MESSAGE = "pushed by a library"


def with_dulwich(url, token, folder):
    from dulwich import porcelain

    access = {"username": "any", "password": token}
    repo = porcelain.clone(url, str(folder), errstream=porcelain.NoneStream(), **access)
    (folder / "dulwich").write_text("from dulwich\n")
    porcelain.add(repo, [str(folder / "dulwich")])
    porcelain.commit(repo, message=MESSAGE.encode(), author=b"A <a@example.org>", committer=b"A <a@example.org>")
    quiet = {"outstream": porcelain.NoneStream(), "errstream": porcelain.NoneStream()}
    porcelain.push(repo, url, "refs/heads/main", **quiet, **access)
    porcelain.push(repo, url, "refs/heads/main:refs/heads/gone", **quiet, **access)
    porcelain.push(repo, url, ":refs/heads/gone", **quiet, **access)
    porcelain.push(repo, url.replace(".git", "-dulwich.git"), "refs/heads/main", **quiet, **access)
    porcelain.fetch(repo, url, **quiet, **access)
    refs = porcelain.ls_remote(url, **access).refs
    return {name.decode(): value.decode() for name, value in refs.items()}


def with_pygit2(url, token, folder):
    import pygit2

    access = pygit2.RemoteCallbacks(credentials=pygit2.UserPass("any", token))
    repo = pygit2.clone_repository(url, str(folder), callbacks=access)
    (folder / "libgit2").write_text("from libgit2\n")
    repo.index.add("libgit2")
    author = pygit2.Signature("A", "a@example.org")
    repo.create_commit("HEAD", author, author, MESSAGE, repo.index.write_tree(), [repo.head.target])
    origin = repo.remotes["origin"]
    origin.push(["refs/heads/main"], callbacks=access)
    origin.push(["refs/heads/main:refs/heads/gone"], callbacks=access)
    origin.push([":refs/heads/gone"], callbacks=access)
    repo.remotes.create("new", url.replace(".git", "-pygit2.git")).push(["refs/heads/main"], callbacks=access)
    origin.fetch(callbacks=access)
    return {ref.name: str(ref.oid) for ref in origin.list_heads(callbacks=access)}


def main():
    library, url, token, folder = sys.argv[1:]
    refs = {"dulwich": with_dulwich, "pygit2": with_pygit2}[library](url, token, pathlib.Path(folder))
    for name, value in sorted(refs.items()):
        print(value, name)


if __name__ == "__main__":
    main()
