"""The nodes of a soak test, and the programs that talk to them."""

import os
import pathlib
import signal
import socket
import subprocess
import time
from collections.abc import Callable

PATIENCE = 180  # Seconds. Every command ends before, or says what it waits for.
ENVIRONMENT = {
    "PATH": os.environ["PATH"],
    "HOME": "/nonexistent",
    "LC_ALL": "C",
    "GIT_CONFIG_NOSYSTEM": "1",
    "GIT_TERMINAL_PROMPT": "0",
    **{f"GIT_{who}_NAME": "Soak" for who in ("AUTHOR", "COMMITTER")},
    **{f"GIT_{who}_EMAIL": "soak@example.org" for who in ("AUTHOR", "COMMITTER")},
}
Done = subprocess.CompletedProcess[str]


class BrokenPromiseError(Exception):
    pass


def expect(condition: object, otherwise: str) -> None:
    if not condition:
        raise BrokenPromiseError(otherwise)


def run(*command: str | pathlib.Path, text: str = "") -> Done:
    try:
        return subprocess.run(command, input=text, capture_output=True, text=True, env=ENVIRONMENT, timeout=PATIENCE, check=False)
    except subprocess.TimeoutExpired as late:
        raise BrokenPromiseError(f"{command} does not end") from late


def output_of(done: Done) -> str:
    expect(done.returncode == 0, f"{done.args} failed: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def token_in(done: Done) -> str:
    return output_of(done).partition("token: ")[2].split()[0]


def eventually(find_trouble: Callable[[], str]) -> None:
    end = time.monotonic() + PATIENCE
    while trouble := find_trouble():
        expect(time.monotonic() < end, trouble)
        time.sleep(0.5)


def free_address() -> str:
    """Below the ports that the kernel gives to clients, so that it is still free when a killed node starts again."""
    while True:
        port = 10_000 + int.from_bytes(os.urandom(2)) % 20_000
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            return f"127.0.0.1:{port}"


class Node:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, *options: str | pathlib.Path) -> None:
        self.binary, self.name, self.data, self.log = binary, folder.name, folder / "data", folder / "log"
        self.http, self.peer = free_address(), free_address()
        self.options = options
        folder.mkdir(exist_ok=True)
        self.start()

    def start(self) -> None:
        with self.log.open("a") as log:
            command: list[str | pathlib.Path] = [self.binary, "serve", "--data", self.data, "--http", self.http, "--peer", self.peer]
            self.process = subprocess.Popen([*command, "--create-on-push", "false", *self.options], stdout=log, stderr=log)

    def await_ready(self) -> None:
        def find_trouble() -> str:
            self.expect_running()
            done = self.command("repo", "list")
            return f"{self.name} does not answer: {done.stderr}" if done.returncode else ""

        eventually(find_trouble)

    def expect_running(self) -> None:
        expect(self.process.poll() is None, f"{self.name} has ended with status {self.process.returncode}")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        self.process.terminate()
        eventually(lambda: f"{self.name} does not stop" if self.process.poll() is None else "")
        expect(self.process.returncode == 0, f"{self.name} has stopped with status {self.process.returncode}")

    def pause(self, seconds: float) -> None:
        self.process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self.process.send_signal(signal.SIGCONT)

    def command(self, *words: str) -> Done:
        """As an administrator."""
        return run(self.binary, *words, "--server", f"unix:{self.data}/admin.sock")

    def url(self, repository: str, token: str) -> str:
        return f"http://soak:{token}@{self.http}/{repository}.git"

    def read(self, repository: str, token: str) -> dict[str, str] | None:
        """The branches, or None after a refusal."""
        done = run("git", "ls-remote", "--heads", self.url(repository, token))
        return None if done.returncode else {line.rpartition("/")[2]: line.split()[0] for line in done.stdout.splitlines()}
