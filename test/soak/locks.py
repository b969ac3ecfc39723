"""The LFS lock of one path in each repository, for which the writers compete."""

import http.client
import json
import threading
from typing import Any

from launcher import need, request
from processes import PATIENCE, Node, eventually


def ask(node: Node, name: str, token: str, resource: str, body: dict[str, str]) -> tuple[int, dict[str, Any]]:
    """The status is 0 if there is no answer."""
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/vnd.git-lfs+json"}
    answer = request(node.http, "POST", f"/{name}.git/info/lfs/{resource}", json.dumps(body).encode(), headers, seconds=PATIENCE)
    try:
        return answer.status, json.loads(answer.body)
    except ValueError:
        return 0, {}


class PathLock:
    def __init__(self) -> None:
        self.held: dict[str, Any] | None = None  # It was acknowledged, and its owner has sent no unlock.
        self.mutex = threading.Lock()

    def toggle(self, node: Node, name: str, user: str, token: str) -> bool:
        """Takes the lock, or removes it if the user has it. Returns whether it was taken."""
        status, answer = ask(node, name, token, "locks", {"path": "large"})
        if status == http.HTTPStatus.CREATED:
            with self.mutex:
                need(self.held is None, f"a path of {name} has two owners: {self.held} and {answer}")
                self.held = answer["lock"]
        elif status == http.HTTPStatus.CONFLICT and answer.get("lock", {}).get("owner") == {"name": user}:
            with self.mutex:
                if self.held == answer["lock"]:
                    self.held = None
            ask(node, name, token, f"locks/{answer['lock']['id']}/unlock", {})
        return status == http.HTTPStatus.CREATED

    def check(self, node: Node, name: str, token: str) -> None:
        def find_trouble() -> str:
            status, answer = ask(node, name, token, "locks/verify", {})
            if status != http.HTTPStatus.OK:
                return f"{node.name} does not list the locks of {name}: {status} {answer}"
            need(self.held is None or [self.held] == answer["ours"] + answer["theirs"], f"{name} has lost {self.held}")
            return ""

        eventually(find_trouble)
