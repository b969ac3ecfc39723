"""A server that records requests, redirects, and may speak HTTPS. As a proxy it records, and forwards only tunnels.

usage: front.py LOG [CERTIFICATE KEY]      prints its port.
Each request is a line of LOG: the method, the target and its Authorization header, or "-".
The path /guarded wants that header, and /locked refuses any.
While the file LOG.to exists, a path that begins with /old is redirected to the URL in it, followed by the rest of the path.
"""

import http.server
import pathlib
import select
import socket
import ssl
import sys

LOG = pathlib.Path(sys.argv[1])
REDIRECT = LOG.with_name(LOG.name + ".to")


class Handler(http.server.BaseHTTPRequestHandler):
    def record(self) -> None:
        with LOG.open("a") as log:
            print(self.command, self.path, *self.headers.get_all("Authorization", ["-"]), file=log)

    def do_GET(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.record()
        if self.path.startswith("/old") and REDIRECT.exists():
            self.send_response(301)
            self.send_header("Location", REDIRECT.read_text().strip() + self.path.removeprefix("/old"))
        elif self.path == "/locked" or (self.path == "/guarded" and "Authorization" not in self.headers):
            self.send_response(401)
        else:
            self.send_response(204)
        self.end_headers()

    def do_POST(self) -> None:
        self.do_GET()

    def do_CONNECT(self) -> None:
        self.record()
        with socket.create_connection(("127.0.0.1", int(self.path.rpartition(":")[2]))) as target:
            self.send_response(200)
            self.end_headers()
            while data := (ready := select.select([self.connection, target], [], [])[0][0]).recv(65536):
                (self.connection if ready is target else target).sendall(data)


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
if len(sys.argv) > 2:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[2], sys.argv[3])
    server.socket = context.wrap_socket(server.socket, server_side=True)
LOG.touch()
print(server.server_address[1], flush=True)
server.serve_forever()
