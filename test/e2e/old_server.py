"""The server that a company leaves: `git http-backend`, and downloads of Git LFS from each repository's lfs/objects.

usage: old_server.py ROOT      prints its URL. Paths below /private/ need the password "s3cret/!".
While the file ROOT/down exists, the LFS API fails with the status in it, or 500. The file ROOT/links names another host for its links.
The file ROOT/OID has a status for the link of that LFS file, or "cut" for an answer that ends early.
It has no API for locks. While the file "locks-down" is in a repository, their list fails with 500.
While the file "stall" is in a repository, a large answer of Git lacks its last bytes until the client leaves.
Like GitLab, it redirects a repository's name without .git. Paths below /moved/ are redirected to the rest, after the origin in the
file ROOT/moved if that exists. Pushes below /replica/ are redirected likewise. Requests below /hangs/ make the file ROOT/hanging, and get no answer.
While the file "hold" is in a repository, a push or fetch makes the file "held" there, and waits. A listing does not.
While the file "page" is in a repository, all its requests get that file as a web page, or with "page-later" all but the next listing.
"""

import base64
import http.server
import json
import os
import pathlib
import subprocess
import sys
import time
import urllib.parse

ROOT = pathlib.Path(sys.argv[1])


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status: int, body: bytes, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in ({"Content-Length": str(len(body))} | headers).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def serve_git(self, body: bytes) -> None:
        path, _, query = self.path.partition("?")
        hold = ROOT / (path.lstrip("/").partition(".git/")[0] + ".git") / "hold"
        if hold.with_name("page").exists():
            self.answer(200, hold.with_name("page").read_bytes(), {"Content-Type": "text/html"})
            return
        if hold.with_name("page-later").exists() and b"command=ls-refs" in body:
            hold.with_name("page-later").rename(hold.with_name("page"))
        if hold.exists() and (query == "service=git-receive-pack" or b"command=fetch" in body):
            hold.with_name("held").touch()
            while hold.exists():
                time.sleep(0.05)
        variables = {
            "GIT_PROJECT_ROOT": str(ROOT),
            "GIT_HTTP_EXPORT_ALL": "1",
            "PATH_INFO": urllib.parse.unquote(path),
            "QUERY_STRING": query,
            "REQUEST_METHOD": self.command,
        }
        variables |= {"CONTENT_TYPE": self.headers.get("Content-Type", ""), "HTTP_GIT_PROTOCOL": self.headers.get("Git-Protocol", "")}
        variables["HTTP_CONTENT_ENCODING"] = self.headers.get("Content-Encoding", "")
        output = subprocess.run(["git", "http-backend"], input=body, env=dict(os.environ) | variables, stdout=subprocess.PIPE, check=False).stdout
        head, _, content = output.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
        if hold.with_name("stall").exists() and len(content) > 1_000_000:
            self.answer(200, content[:-1000], headers | {"Content-Length": str(len(content))})
            self.rfile.read()
            return
        self.answer(int(headers.pop("Status", "200").split()[0]), content, headers)

    def serve_lfs(self, repository: str, request: str, body: bytes) -> None:
        def file(oid: str) -> pathlib.Path:
            return ROOT / repository.lstrip("/") / "lfs/objects" / oid[:2] / oid[2:4] / oid

        if (ROOT / "down").exists():
            return self.answer(int((ROOT / "down").read_text() or 500), b"<html>", {})
        if (ROOT / request).exists():
            fault = (ROOT / request).read_text().strip()
            return self.answer(200, b"", {"Content-Length": "9"}) if fault == "cut" else self.answer(int(fault), b"", {})
        if request != "batch":
            return self.answer(200, file(request).read_bytes(), {})
        objects = json.loads(body)["objects"]
        host = (ROOT / "links").read_text().strip() if (ROOT / "links").exists() else self.headers["Host"]
        for one in objects:
            link = {"href": f"http://{host}{repository}/info/lfs/objects/{one['oid']}"}
            one.update({"actions": {"download": link}} if file(one["oid"]).exists() else {"error": {"code": 404, "message": "no such file"}})
        return self.answer(200, json.dumps({"objects": objects}).encode(), {"Content-Type": "application/vnd.git-lfs+json"})

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        repository, is_lfs, request = self.path.partition("/info/lfs/objects/")
        if self.path.startswith("/private/") and self.headers.get("Authorization") != "Basic " + base64.b64encode(b"ann:s3cret/!").decode():
            self.answer(401, b"", {"WWW-Authenticate": 'Basic realm="old"'})
        elif self.path.startswith("/moved/") or (self.path.startswith("/replica/") and self.path.endswith("receive-pack")):
            origin = (ROOT / "moved").read_text().strip() if (ROOT / "moved").exists() else ""
            self.answer(302, b"", {"Location": origin + self.path[self.path.index("/", 1) :]})
        elif "/info/refs" in self.path and ".git/" not in self.path:
            self.answer(301, b"", {"Location": self.path.replace("/info/refs", ".git/info/refs")})
        elif self.path.startswith("/hangs/"):
            (ROOT / "hanging").touch()
            self.rfile.read()
        elif (ROOT / self.path.lstrip("/").partition("/info/lfs/locks")[0] / "locks-down").exists():
            self.answer(500, b"", {})
        elif is_lfs:
            self.serve_lfs(repository, request, body)
        else:
            self.serve_git(body)

    def do_POST(self) -> None:
        self.do_GET()


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
print(f"http://127.0.0.1:{server.server_address[1]}", flush=True)
server.serve_forever()
