"""Takes the webhooks of a soak test, and now and then fails."""

import http.server
import json
import threading

FAILS_ONE_IN = 50


class Receiver(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/"
        self.arrived: set[str] = set()  # Commits.
        self.refused: set[str] = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take(self, commit: str) -> bool:
        """Refuses no commit twice, because the pauses grow."""
        refuses = int(commit, 16) % FAILS_ONE_IN == 0 and commit not in self.refused
        (self.refused if refuses else self.arrived).add(commit)
        return not refuses

    def handle_error(self, *_: object) -> None:
        """Nodes are killed within requests."""


class Handler(http.server.BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204 if self.server.take(event["after"]) else 503)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass
