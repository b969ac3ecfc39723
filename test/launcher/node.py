"""Controls the process of one node."""

import signal
import subprocess
from collections.abc import Mapping
from pathlib import Path

from launcher.calls import request
from launcher.machine import Port, spawn
from launcher.waiting import PATIENCE, Failure, need, wait_for


class Node:
    """Runs `quorate serve`. The node keeps its addresses, data and log when it is launched again.

    Each launch uses the present values of `config`, `options` and `environment`. The owner must stop or kill the node."""

    process: subprocess.Popen[bytes]  # The first launch sets this attribute.
    patience: float = PATIENCE  # The node must become ready, or stop, within so many seconds.

    def __init__(self, binary: Path, name: str, data: Path, log: Path) -> None:
        self.binary, self.name, self.data, self.log = binary, name, data, log
        self.http_port, self.peer_port = Port(), Port()
        self.http, self.peer = self.http_port.address, self.peer_port.address
        self.socket = data / "admin.sock"
        self.config: str | None = None  # This text becomes the configuration file, beside the log.
        self.options: list[str | Path] = []
        self.environment: Mapping[str, str] | None = None  # By default, the node inherits the variables of the test.
        self._log_bytes_read = 0

    def serve_command(self) -> list[str | Path]:
        """Writes the configuration file, and returns the command that uses it."""
        command: list[str | Path] = [self.binary, "serve", "--data", self.data, "--http", self.http, "--peer", self.peer, *self.options]
        if self.config is None:
            return command
        file = self.log.with_suffix(".toml")
        file.write_text(self.config)
        return [*command, "--config", file]

    def launch(self) -> None:
        """Starts the process, and does not wait for it."""
        self.log.parent.mkdir(parents=True, exist_ok=True)
        self.process = spawn(self.log, *self.serve_command(), env=self.environment)

    def runs(self) -> bool:
        return hasattr(self, "process") and self.process.poll() is None

    def check_running(self) -> None:
        if not self.runs():
            raise Failure(f"{self.name} has ended with status {self.process.returncode}: {self.last_words()}")

    def is_ready(self) -> bool:
        self.check_running()
        return request(self.http, "GET", "/readyz").status == 200

    def await_ready(self) -> None:
        wait_for(f"{self.name} to be ready", self.is_ready, self.patience)

    def stop(self) -> None:
        """Sends SIGTERM, and fails unless the node exits with status 0."""
        self.process.terminate()
        wait_for(f"{self.name} to stop", lambda: not self.runs(), self.patience)
        need(self.process.returncode == 0, f"{self.name} has stopped with status {self.process.returncode}: {self.last_words()}")

    def kill(self) -> None:
        """Sends SIGKILL and waits for the end, if the node runs."""
        if self.runs():
            self.process.kill()
            self.process.wait()

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def read_log(self) -> str:
        return self.log.read_text(errors="replace")

    def new_log(self) -> str:
        """Returns the complete lines that the node has logged since the previous call."""
        with self.log.open("rb") as file:
            file.seek(self._log_bytes_read)
            lines, end, _ = file.read().rpartition(b"\n")
        self._log_bytes_read += len(lines + end)
        return (lines + end).decode(errors="replace")

    def last_words(self) -> str:
        return self.read_log().strip().rpartition("\n")[2]
