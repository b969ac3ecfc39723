"""Provides the ports, folders and processes of a test."""

import os
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path

# A program that runs with these variables reads no settings of the user or the machine.
ENVIRONMENT = {"PATH": os.environ["PATH"], "HOME": "/nonexistent", "LC_ALL": "C", "GIT_CONFIG_NOSYSTEM": "1", "GIT_TERMINAL_PROMPT": "0"}


class Port:
    """Reserves a port of loopback for as long as this object lives.

    A server that sets SO_REUSEADDR can listen on the port, but the kernel assigns it to no other socket. So a killed node finds its
    address free when it starts again, and the node of another test never answers in its place."""

    def __init__(self) -> None:
        self._socket = socket.socket()
        self._socket.bind(("127.0.0.1", 0))
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.number: int = self._socket.getsockname()[1]
        self.address = f"127.0.0.1:{self.number}"


def make_folder(test: str, needed_bytes: int = 4 << 30) -> Path:
    """Makes a temporary folder, in memory if it fits and TMPDIR is not set, because nodes move their leaderships away from a busy disk."""
    memory = "/dev/shm"
    fits = "TMPDIR" not in os.environ and os.access(memory, os.W_OK) and shutil.disk_usage(memory).free > needed_bytes
    return Path(tempfile.mkdtemp(prefix=f"quorate-{test}.", dir=memory if fits else None))


def spawn(log: Path, *command: str | Path, env: Mapping[str, str] | None = None, own_session: bool = False) -> subprocess.Popen[bytes]:
    """Starts a program in the background, and appends its output and its errors to the log."""
    with log.open("ab") as output:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=env, start_new_session=own_session)
