"""Writers that commit and merge to one branch through several nodes, and a check of the history that they leave.

shared_branch.py write FOLDER REPOSITORY URL...   writes until FOLDER/stop exists; FOLDER/answers gets a line for each answer
shared_branch.py check FOLDER CLONE               compares the answers with a clone
"""

import collections
import concurrent.futures
import hashlib
import http.client
import itertools
import json
import os
import pathlib
import subprocess
import sys
import time
import typing
import urllib.parse

Json = dict[str, typing.Any]


class Writer:
    def __init__(self, folder: pathlib.Path, repository: str, urls: list[str], number: int) -> None:
        self.folder, self.repository, self.urls, self.number = folder, repository, urls, number
        self.node = number

    def send(self, route: str, body: Json, transaction: str) -> tuple[int, Json]:
        connection = http.client.HTTPConnection(urllib.parse.urlsplit(self.urls[self.node % len(self.urls)]).netloc, timeout=300)
        try:
            headers = {"Content-Type": "application/json", "Quorate-Transaction": transaction}
            connection.request("POST", f"/api/v1/repositories/{self.repository}.git/{route}", json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.load(response)
        except OSError, http.client.HTTPException:
            return 0, {}
        finally:
            connection.close()

    def post(self, route: str, body: Json, transaction: str = "") -> tuple[int, Json]:
        """Repeats it at the next node while FOLDER/faults exists and the answer allows it."""
        transaction = transaction or os.urandom(16).hex()
        while True:
            status, answer = self.send(route, body, transaction)
            if status not in (0, 500, 503) or not (self.folder / "faults").exists():
                return status, answer
            self.node += 1
            time.sleep(0.05)

    def land(self, route: str, body: Json, transaction: str = "") -> Json:
        status, answer = self.post(route, body, transaction)
        assert status == 200, (status, answer, body)
        return answer

    def note(self, message: str, answer: Json) -> None:
        with (self.folder / "answers").open("a") as answers:
            answers.write(f"{answer['commit']} {answer['old']} {message}\n")

    def commit(self, message: str) -> None:
        self.note(message, self.land("commits", {"branch": "main", "message": message, "files": [{"path": f"w/{self.number}", "content": message}]}))

    def merge(self, message: str) -> None:
        branch = message.replace(" ", "-")
        self.land("commits", {"branch": branch, "start": "main", "message": "side", "files": [{"path": f"m/{self.number}", "content": message}]})
        self.note(message, self.land("merges", {"branch": "main", "source": branch, "message": message}))

    def commit_twice_at_once(self, message: str) -> None:
        body, transaction = {"branch": "main", "message": message, "files": [{"path": f"w/{self.number}", "content": message}]}, os.urandom(16).hex()
        twins = [Writer(self.folder, self.repository, self.urls, self.number + i) for i in range(2)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first, second = pool.map(lambda twin: twin.land("commits", body, transaction), twins)
        assert first == second, (first, second)
        self.note(message, first)

    def break_a_rule(self, message: str) -> None:
        status, answer = self.post("commits", {"branch": "main", "message": message, "files": [{"path": "key.pem", "content": message}]})
        assert status == 403, (status, answer)

    def replace_shared_file(self, message: str) -> None:
        """Its message names the blob that it has replaced."""
        blob = None
        while not (self.folder / "stop").exists():
            files = [{"path": "shared", "content": message, "old_blob": blob}]
            status, answer = self.post("commits", {"branch": "main", "message": f"{message} after {blob}", "files": files})
            if status == 200:
                self.note(f"{message} after {blob}", answer)
                return
            assert status == 409 and answer["error"]["path"] == "shared", (status, answer)
            blob = answer["error"]["found"]

    def run(self) -> None:
        special = [self.merge, self.commit_twice_at_once, self.break_a_rule, self.replace_shared_file, self.replace_shared_file]
        step = special[self.number] if self.number < len(special) else self.commit
        for count in itertools.count():
            if (self.folder / "stop").exists():
                return
            step(f"{self.folder.name} {self.number} {count}")


def write(folder: pathlib.Path, repository: str, urls: list[str]) -> None:
    writers = [Writer(folder, repository, urls, number) for number in range(16)]
    with concurrent.futures.ThreadPoolExecutor(len(writers)) as pool:
        for done in concurrent.futures.as_completed([pool.submit(writer.run) for writer in writers]):
            (folder / "stop").touch()
            done.result()


def check(folder: pathlib.Path, clone: str) -> None:
    def git(*arguments: str) -> list[str]:
        return subprocess.run(["git", "-C", clone, *arguments], capture_output=True, text=True, check=True).stdout.splitlines()

    log = [line.split("|") for line in git("log", "--first-parent", "--reverse", "--format=%H|%P|%s", f"--grep=^{folder.name} ", "main")]
    landed = collections.Counter(f"{commit} {parents.split()[0]} {message}" for commit, parents, message in log)
    answered = collections.Counter((folder / "answers").read_text().splitlines())
    assert landed == answered, f"lost: {list(answered - landed)}; without an answer: {list(landed - answered)}"
    # No commit has undone another one.
    newest = {message.split()[1]: message for _, _, message in log if " after " not in message}
    for number, message in newest.items():
        assert git("show", f"main:{'m' if number == '0' else 'w'}/{number}") == [message], message
    replacements = [message.split(" after ") for _, _, message in log if " after " in message]
    for (content, _), (_, replaced) in itertools.pairwise(replacements):
        assert replaced == hashlib.sha1(f"blob {len(content)}\0{content}".encode()).hexdigest(), content
    print(f"{len(log)} commits, {len(replacements)} of them for the shared file")


if __name__ == "__main__":
    if sys.argv[1] == "write":
        write(pathlib.Path(sys.argv[2]), sys.argv[3], sys.argv[4:])
    else:
        check(pathlib.Path(sys.argv[2]), sys.argv[3])
