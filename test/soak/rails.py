"""GitLab's internal API for a soak test. It allows every write, and now and then cannot take a /post_receive."""

import http.server
import json
import random
import threading

FAILS_ONE_IN = 20


class Rails(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.told: set[str] = set()  # The new values of references.
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_: object) -> None:
        """Nodes are killed within requests."""


class Handler(http.server.BaseHTTPRequestHandler):
    server: Rails

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        tells = self.path.endswith("/post_receive")
        fails = tells and random.randrange(FAILS_ONE_IN) == 0
        if tells and not fails:
            self.server.told.update(line.split()[1] for line in request["changes"].splitlines())
        body = json.dumps({"status": True, "reference_counter_increased": True, "reference_counter_decreased": True}).encode()
        self.send_response(503 if fails else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
