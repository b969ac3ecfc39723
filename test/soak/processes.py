"""The nodes of a soak test, and the programs that talk to them."""

import pathlib
import subprocess
import time
from collections.abc import Callable

import launcher
from launcher import Failure, need

PATIENCE = 180  # Seconds. Every command ends before, or says what it waits for.
ENVIRONMENT = {
    **launcher.ENVIRONMENT,
    **{f"GIT_{who}_NAME": "Soak" for who in ("AUTHOR", "COMMITTER")},
    **{f"GIT_{who}_EMAIL": "soak@example.org" for who in ("AUTHOR", "COMMITTER")},
}
Done = subprocess.CompletedProcess[str]


def run(*command: str | pathlib.Path, text: str = "") -> Done:
    try:
        return subprocess.run(command, input=text, capture_output=True, text=True, env=ENVIRONMENT, timeout=PATIENCE, check=False)
    except subprocess.TimeoutExpired as late:
        raise Failure(f"{command} does not end") from late


def output_of(done: Done) -> str:
    need(done.returncode == 0, f"{done.args} failed: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def token_in(done: Done) -> str:
    return output_of(done).partition("token: ")[2].split()[0]


def eventually(find_trouble: Callable[[], str]) -> None:
    end = time.monotonic() + PATIENCE
    while trouble := find_trouble():
        need(time.monotonic() < end, trouble)
        time.sleep(0.5)


class Node(launcher.Node):
    patience = PATIENCE

    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, *options: str, config: str | None = None) -> None:
        super().__init__(binary, folder.name, folder / "data", folder / "node.log")
        self.options, self.config = ["--create-on-push", "false", *options], config
        self.launch()

    def await_ready(self) -> None:
        def find_trouble() -> str:
            self.check_running()
            done = self.command("repo", "list")
            return f"{self.name} does not answer: {done.stderr}" if done.returncode else ""

        eventually(find_trouble)

    def command(self, *words: str) -> Done:
        """As an administrator."""
        return run(self.binary, *words, "--server", f"unix:{self.socket}")

    def url(self, repository: str, token: str) -> str:
        return f"http://soak:{token}@{self.http}/{repository}.git"

    def read(self, repository: str, token: str) -> dict[str, str] | None:
        """The branches, or None after a refusal."""
        done = run("git", "ls-remote", "--heads", self.url(repository, token))
        return None if done.returncode else {line.rpartition("/")[2]: line.split()[0] for line in done.stdout.splitlines()}
