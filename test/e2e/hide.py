"""Passes GET and POST requests on to a server, but answers one path with 503.

usage: hide.py URL PATH      prints its own URL.
"""

import http.client
import http.server
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, answer = 503, b""
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path != sys.argv[2]:
            server = http.client.HTTPConnection(sys.argv[1].removeprefix("http://"))
            try:
                server.request(self.command, self.path, body, {"Content-Type": "application/json"})
                response = server.getresponse()
                status, answer = response.status, response.read()
            except OSError:
                pass  # The server restarts.
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def do_POST(self):
        self.do_GET()


with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as front:
    print(f"http://127.0.0.1:{front.server_port}", flush=True)
    front.serve_forever()
