"""Makes a random history, and compares the operations of the JSON API on it with stock Git.

usage: json_operations.py URL NAME FORMAT SEED      The repository NAME exists, and is empty.

Both sides get the same people and dates, so equal ids mean equal trees, parents and messages.
"""

import base64
import collections
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request

URL, NAME, FORMAT, SEED = sys.argv[1:]
WORK = pathlib.Path(f"work-{SEED}").resolve()
PATHS = ["a", "b.txt", "d/a", "d/b", "d/e/f", "g", "g/h", "with space", "caf\u00e9"]
WORDS = ["one", "two", "Two", "three 3", "four\r", "", "  five", "x1 = y22;", "\u00e4h"]
AUTHORS = ["Ann <ann@example.org>", "Bob B. <bob@example.com>", "Old <old@example.org>"]
NOW = 1_800_000_000
PERSON = {"name": "Pat", "email": "pat@example.org", "time_unix": NOW}
ROUNDS = 12
chance = random.Random(int(SEED))
seen: collections.Counter[str] = collections.Counter()


def run(*words: str, given: bytes = b"", time: int = NOW) -> subprocess.CompletedProcess[bytes]:
    values = {"NAME": PERSON["name"], "EMAIL": PERSON["email"], "DATE": f"{time} +0000"}
    people = {f"GIT_{role}_{key}": str(value) for role in ("AUTHOR", "COMMITTER") for key, value in values.items()}
    environment = os.environ | people | {"GIT_EDITOR": "true", "LC_ALL": "C.UTF-8"}
    return subprocess.run(["git", "-c", "maintenance.auto=false", *words], cwd=WORK, input=given, env=environment, capture_output=True, check=False)


def output(*words: str, given: bytes = b"", time: int = NOW) -> bytes:
    done = run(*words, given=given, time=time)
    assert done.returncode == 0, (words, done.stderr)
    return done.stdout


def git(*words: str) -> str:
    return output(*words).decode().removesuffix("\n")


def records(*words: str) -> list[str]:
    return output(*words).decode().split("\0")[:-1]


def call(route: str, body: object = None) -> tuple[int, dict]:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"{URL}/api/v1/repositories/{NAME}.git/{route}", data, {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as refusal:
        return refusal.code, json.load(refusal)


def get_all(route: str, member: str, **parameters: object) -> tuple[dict, list]:
    """Returns the first page, and the items of all pages."""
    pages = []
    while not pages or pages[-1]["next"]:
        cursor = {"cursor": pages[-1]["next"]} if pages else {}
        status, page = call(f"{route}?{urllib.parse.urlencode(parameters | cursor)}")
        assert status == 200, (route, parameters, page)
        pages.append(page)
    return pages[0], [item for page in pages for item in page[member]]


def same(found: object, expected: object, *context: object) -> None:
    assert found == expected, f"seed {SEED}: {context}\n  found    {found!r}\n  expected {expected!r}"


def edited(lines: list[str]) -> list[str]:
    at = chance.randint(0, len(lines))
    return lines[:at] + chance.choices(WORDS, k=chance.randint(0, 2)) + lines[at + chance.randint(0, 1) :]


def import_commit(number: int, parents: list[int], files: dict[str, tuple[str, list[str]]]) -> bytes:
    time = 1_700_000_000 + 100 * number
    message = f'Change "{number}"\n' + chance.choice(
        ["", "\nWith a body.\n", "\n\n# Spaced  \n\n\n\tout\n\n", "\nFrom: Eve <eve@example.org>\n\nText\n"]
    )
    text = (
        f"commit refs/heads/c{number}\nmark :{number}\nauthor {chance.choice(AUTHORS)} {time - 7} +0130\ncommitter C <c@example.org> {time} +0000\n"
    )
    text += f"data {len(message)}\n{message}" + "".join(f"{word} :{parent}\n" for word, parent in zip(("from", "merge"), parents, strict=False))
    stream = f"{text}deleteall\n".encode()
    for path, (mode, lines) in files.items():
        content = ("target" if mode == "120000" else "\n".join(lines)).encode()
        stream += f"M {mode} inline {path}\ndata {len(content)}\n".encode() + content + b"\n"
    return stream


def change(files: dict[str, tuple[str, list[str]]]) -> None:
    path, kind = chance.choice(PATHS), chance.random()
    if path not in files:
        moved = chance.choice(sorted(set(files) & set(PATHS)) or [""]) if kind < 0.4 else ""
        files[path] = files.pop(moved) if moved else ("100644", [*chance.choices(WORDS, k=12), ""])
        files.pop({"g": "g/h", "g/h": "g"}.get(path, ""), None)
    elif kind < 0.1:
        del files[path]
    elif kind < 0.2:
        files[path] = (chance.choice(["100644", "100755", "120000"]), files[path][1])
    else:
        files[path] = (files[path][0], edited(files[path][1]))


def make_history() -> list[str]:
    WORK.mkdir()
    git("init", "--quiet", f"--object-format={FORMAT}")
    trees = {1: {path: ("100644", [*chance.choices(WORDS, k=12), ""]) for path in PATHS[:6]}}
    trees[1][".mailmap"] = ("100644", ["Ann <ann@example.org> <old@example.org>", ""])
    stream = import_commit(1, [], trees[1])
    for number in range(2, 26):
        parents = chance.sample(range(max(number - 5, 1), number), 2 if number > 2 and chance.random() < 0.2 else 1)
        trees[number] = dict(trees[parents[0]])
        for _ in range(chance.randint(1, 3)):
            change(trees[number])
        stream += import_commit(number, parents, trees[number])
    output("fast-import", "--quiet", given=stream + b"reset refs/heads/main\nfrom :25\n")
    git("push", "--quiet", f"{URL}/{NAME}.git", "main", "refs/heads/c*:refs/heads/c*")
    return git("rev-parse", *(f"c{number}" for number in trees)).split()


def begin_at(commit: str) -> dict[str, object]:
    """Checks the commit out, and returns the members of a write to a new branch at it."""
    seen["branch"] += 1
    branch = f"w{seen['branch']}"
    same(call("refs", {"refs": [{"ref": f"refs/heads/{branch}", "old": None, "new": commit}]})[0], 200)
    shutil.rmtree(WORK / ".git/rebase-apply", ignore_errors=True)
    git("checkout", "--quiet", "--force", "--detach", commit)
    git("clean", "--quiet", "--force", "-d")
    return {"branch": branch, "old": commit, "committer": PERSON}


def stages() -> dict[str, dict[str, dict[str, str]]]:
    """The conflicts in the index, by path and side."""
    conflicts: dict[str, dict[str, dict[str, str]]] = {}
    for record in records("ls-files", "--unmerged", "-z"):
        fields, path = record.split("\t")
        mode, blob, stage = fields.split()
        conflicts.setdefault(path, {})[["ancestor", "ours", "theirs"][int(stage) - 1]] = {"mode": mode, "id": blob}
    return conflicts


def resolve(conflicts: dict[str, dict[str, dict[str, str]]]) -> list[dict[str, str]]:
    """Resolves each conflict in the index, and returns the same resolutions for the API."""
    resolutions = []
    for path, sides in conflicts.items():
        is_plain = all(side["mode"] == "100644" for side in sides.values())
        action = chance.choice(["ours", "theirs", "delete", *(["write"] * 2 if is_plain else [])])
        if action in sides and b"<<<<<<<" in output("cat-file", "blob", sides[action]["id"]):
            action = "delete"  # The API refuses a side with markers.
        if any(other.startswith(f"{path}/") or path.startswith(f"{other}/") for other in records("ls-files", "-z")):
            action = "delete"  # A file and a folder would have the same path.
        resolutions.append({"path": path, "action": action} | ({"content": "resolved\n"} if action == "write" else {}))
        side = sides.get(action)
        if action == "write":
            side = {"mode": "100644", "id": output("hash-object", "-w", "--stdin", given=b"resolved\n").decode().strip()}
        git("update-index", *(["--add", "--cacheinfo", side["mode"], side["id"], path] if side else ["--force-remove", path]))
    return resolutions


def compare_write(kind: str, route: str, body: dict[str, object], words: list[str]) -> None:
    """`words` is a Git command that stops before its commit."""
    done = run(*words)
    conflicts = stages()
    status, answer = call(route, body)
    if conflicts or done.returncode:
        seen[f"{kind} with conflicts"] += 1
        same(status, 409, body, answer, done)
        # Git names a file that gives way to a folder after its side, and the two sides have other names here.
        paths = [conflict["path"] for conflict in answer["error"]["conflicts"]]
        same([path.split("~")[0] for path in paths], [path.split("~")[0] for path in conflicts], body)
        if not conflicts or any("~" in path for path in paths):
            return
        resolutions = resolve(conflicts)
        if resolutions[1:]:
            same(call(route, body | {"resolutions": resolutions[1:]})[1]["error"]["conflicts"][0]["path"], paths[0], body)
        body = body | {"resolutions": resolutions}
        status, answer = call(route, body)
    else:
        seen[f"clean {kind}"] += 1
    if kind == "cherry-pick":  # One that commits at once keeps the message as it is.
        run("commit", "--quiet", "--cleanup=verbatim", "--reset-author", "--reuse-message", words[-1])
    else:
        run("commit", "--quiet", "--cleanup=strip", *(["--message", str(body["message"])] if "message" in body else ["--no-edit"]))
    same(status, 200, body, answer)
    # Where renames collide, Git can leave markers in a file that it does not list. They name the sides in other words here.
    if not conflicts or run("grep", "--quiet", "^<<<<<<<<", "HEAD").returncode:
        same(answer["commit"], git("rev-parse", "HEAD"), body, answer)


def compare_preview(ours: str, theirs: str) -> None:
    done = run("merge-tree", "-z", "--no-messages", ours, theirs)
    tree, *expected = done.stdout.decode().split("\0")[:-1]
    page, conflicts = get_all("merge-preview", "conflicts", base=ours, rev=theirs, limit=2)
    bases = git("merge-base", "--all", ours, theirs).split()
    result = "up_to_date" if bases == [theirs] else "fast_forward" if bases == [ours] else "conflicts" if done.returncode else "clean"
    same((page["result"], page["tree"], page["conflict_count"]), (result, None if done.returncode else tree, len(conflicts)), ours, theirs)
    assert page["merge_base"] in bases
    sides = [(one[side], stage, one["path"]) for one in conflicts for stage, side in enumerate(("ancestor", "ours", "theirs"), 1) if one[side]]
    same([f"{side['mode']} {side['id']} {stage}\t{path}" for side, stage, path in sides], expected, ours, theirs)
    for conflict in conflicts:
        blob = run("cat-file", "blob", f"{tree}:{conflict['path']}")
        same(conflict["text"], None if blob.returncode else blob.stdout.decode(), ours, theirs)


def compare_merge(ours: str, theirs: str) -> None:
    squash = chance.random() < 0.5
    body = begin_at(ours) | {"source": theirs, "author": PERSON, "message": "Join", "squash": squash}
    compare_write("squash" if squash else "merge", "merges", body, ["merge", "--no-commit", "--squash" if squash else "--no-ff", theirs])


def compare_replay(onto: str, commit: str, command: str) -> None:
    parents = git("rev-parse", f"{commit}^@").split()
    mainline = chance.randint(1, len(parents)) if parents else 1
    words = [*(["--mainline", str(mainline)] if parents else []), commit]
    change = {"commit": commit, "mainline": mainline}
    compare_write(command, f"{command}s", begin_at(onto) | change | {"author": PERSON}, [command, "--no-commit", *words])
    # Git keeps the author only if it commits at once.
    if command == "cherry-pick" and "commit" in (answer := call("cherry-picks", begin_at(onto) | change)[1]):
        run(command, *words)
        same(answer["commit"], git("rev-parse", "HEAD"), onto, change)


def compare_diff(onto: str, before: str, after: str) -> None:
    options = chance.choice([[], ["--no-renames"], ["--no-renames", "-U1"], ["-U0"], ["--binary"]])
    diff = output("diff", *options, before, after, "--", *chance.choice([[], chance.sample(PATHS, 3)]))
    if not diff:
        return
    body = begin_at(onto) | {"patch_base64": base64.b64encode(diff).decode(), "message": "Apply", "author": PERSON}
    status, answer = call("patches", body)
    if run("apply", "--cached", given=diff).returncode:
        seen["diff with conflicts"] += 1
        same(status, 409, onto, diff, answer)
    else:
        seen["clean diff"] += 1
        same((status, answer.get("commit")), (200, git("commit-tree", "-p", onto, "-m", "Apply", git("write-tree"))), onto, diff, answer)


def compare_mailbox(onto: str, last: str, count: int) -> None:
    mails = output("format-patch", "--stdout", f"-{count}", last)
    if not mails:
        return
    status, answer = call("patches", begin_at(onto) | {"patch": mails.decode()})
    if run("am", "--keep-cr", given=mails).returncode:
        same(status, 409, onto, last, answer)
    else:
        seen["clean mailbox"] += 1
        same((status, answer.get("commit")), (200, git("rev-parse", "HEAD")), onto, last, answer)


def compare_tag(name: str, commit: str) -> None:
    git("tag", "--annotate", "--message", "Release\n\nNotes", name, commit)
    status, answer = call("tags", {"tag": name, "target": commit, "message": "Release\n\nNotes", "tagger": PERSON})
    same((status, answer.get("id")), (200, git("rev-parse", name)), answer)


def compare_link(commit: str) -> None:
    path, is_link = chance.choice(["a", "b.txt", "new/link"]), chance.random() < 0.7
    body = begin_at(commit) | {"message": "Link", "author": PERSON, "files": [{"path": path, "content": "../d", "link": is_link}]}
    file = WORK / path
    file.parent.mkdir(exist_ok=True)
    if is_link or file.is_symlink():
        file.unlink(missing_ok=True)
    _ = file.symlink_to("../d") if is_link else file.write_text("../d")
    git("add", path)
    same(call("commits", body)[1].get("commit"), git("commit-tree", "-p", commit, "-m", "Link", git("write-tree")), body)


def compare_tree(commit: str) -> None:
    entries = get_all("tree", "entries", rev=commit, recursive="true", limit=chance.randint(1, 12))[1]
    detailed = get_all("tree", "entries", rev=commit, recursive="true", details="true")[1]
    same(entries, [{key: one[key] for key in ("name", "path", "path_escaped", "type", "mode", "id", "size")} for one in detailed], commit)
    expected = records("ls-tree", "-r", "-t", "-z", commit)
    same([f"{one['mode']} {one['id']}\t{one['path']}" for one in entries], [f"{line[:6]} {line[12:]}" for line in expected], commit)


def compare_search(commit: str) -> None:
    pattern = chance.choice(["^t(wo|hree)", "^$", "[0-9]+;$", "o.*e", r"^\s+f", "x*", "^.h$", "e[^a]t", "r.$"])
    match_case = chance.random() < 0.5
    files = get_all("search", "files", rev=commit, q=pattern, regex="true", match_case=str(match_case).lower(), lines=1000, limit=3)[1]
    found = [(one["path"], line["number"]) for one in files if one["type"] == "file" for line in one["lines"]]
    lines = run("grep", "-nzE", *([] if match_case else ["-i"]), "-e", pattern, commit).stdout.decode().split("\n")[:-1]
    expected = [(line.split("\0")[0].partition(":")[2], int(line.split("\0")[1])) for line in lines]
    # Git also finds an empty line after the end of a file.
    sizes = {path: output("cat-file", "blob", f"{commit}:{path}").count(b"\n") for path in {path for path, _ in expected if pattern == "^$"}}
    same(found, [(path, number) for path, number in expected if number <= sizes.get(path, number)], commit, pattern, match_case)


def compare_log(commit: str) -> None:
    since = 1_700_000_000 + 100 * chance.randint(0, 15)
    choices = [
        ("author", chance.choice(["ann", "B. <BOB", ".org>", "old"]), "--author="),
        ("since_unix", since, "--max-age="),
        ("until_unix", since + 100 * chance.randint(0, 15), "--min-age="),
        ("path", "d", ""),
    ]
    chosen = [one for one in choices if chance.random() < 0.6]
    commits = get_all("commits", "commits", rev=commit, limit=chance.randint(1, 5), **{key: value for key, value, _ in chosen})[1]
    options = [f"{option}{value}" for _, value, option in chosen if option]
    paths = [str(value) for _, value, option in chosen if not option]
    same([one["id"] for one in commits], git("log", "--format=%H", "--mailmap", "-i", "-F", *options, commit, "--", *paths).split(), commit, chosen)


def main() -> None:
    commits = make_history()
    for number in range(ROUNDS):
        one, other = chance.sample(commits[1:], 2)
        parent = git("rev-parse", f"{other}^")
        compare_preview(one, other)
        compare_merge(one, other)
        compare_replay(one, other, "cherry-pick")
        compare_replay(chance.choice([one, other]), other, "revert")
        compare_diff(chance.choice([one, parent]), parent, other)
        compare_diff(one, one, other)
        compare_mailbox(parent, other, 1)
        if number % 3 == 0:
            compare_mailbox(chance.choice([one, run("rev-parse", "--verify", f"{other}~2").stdout.decode().strip() or one]), other, 2)
            compare_tag(f"v{number}", one)
            compare_link(one)
        compare_tree(one)
        compare_search(one)
        compare_log(one)
    git("fetch", "--quiet", f"{URL}/{NAME}.git", "refs/*:refs/server/*")
    git("fsck", "--no-dangling")
    print(dict(seen))


main()
