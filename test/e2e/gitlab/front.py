"""Stands in for Workhorse and gitlab-shell: turns the requests of stock Git into Gitaly's RPCs.

It prints its port. http://HOST/PORT/PATH leads to SmartHTTPService of the node that listens at PORT.
git://HOST/PORT/PATH leads to SSHService, because Git's daemon carries the same bytes as SSH.
Each call has a multiplexed connection of its own.
"""

import contextlib
import gzip
import hmac
import http.server
import os
import socket
import struct
import sys
import threading
import time
import urllib.parse

import h2.connection
import h2.events

DATA, WINDOW = 0, 1
SYN, ACK, FIN, RST = 1, 2, 4, 8
FIRST_WINDOW = 256 << 10
SIDECHANNEL = 7
GREETING = b"sidechannel" + struct.pack(">q", SIDECHANNEL)


class CallFailed(Exception):
    pass


class Http2(h2.connection.H2Connection):
    """The library closes at GOAWAY. gRPC's clients let running calls end, as RFC 9113 allows."""

    def _receive_goaway_frame(self, frame: object) -> tuple[list[object], list[object]]:
        return [], []


def field(number, value):
    """Encodes a field of protobuf that has a length."""
    value = value.encode() if isinstance(value, str) else value
    head, size = bytes([number << 3 | 2]), len(value)
    while size > 127:
        head, size = head + bytes([size & 127 | 128]), size >> 7
    return head + bytes([size]) + value


def first_field(message):
    """Returns field 1, in which the answers have Git's output."""
    if message[:1] != b"\x0a":
        return b""
    length = next(at for at, byte in enumerate(message[1:], 1) if byte < 128)
    size = sum((byte & 127) << 7 * at for at, byte in enumerate(message[1 : length + 1]))
    return message[length + 1 :][:size]


class Call:
    """One RPC on yamux stream 1, and its sidechannel. One thread may send while another receives."""

    def __init__(self, port, rpc):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(b"backchannel")
        self.changed = threading.Condition()
        self.windows = {1: FIRST_WINDOW}
        self.unsent = bytearray()  # Of HTTP/2.
        self.messages = b""
        self.status = {}
        self.greeting = b""
        self.side = None  # The stream's id, after its greeting.
        self.side_open = False
        self.ended = False
        self.frame(WINDOW, SYN, 1, 0)
        now = str(int(time.time()))
        signature = hmac.new(os.environ["GITALY_TOKEN"].encode(), now.encode(), "sha256")
        self.http2 = Http2()
        self.http2.initiate_connection()
        headers = {
            ":method": "POST",
            ":scheme": "http",
            ":authority": "gitaly",
            ":path": f"/gitaly.{rpc}",
            "content-type": "application/grpc",
            "te": "trailers",
            "authorization": f"Bearer v2.{signature.hexdigest()}.{now}",
            "gitaly-sidechannel-id": str(SIDECHANNEL),
        }
        self.http2.send_headers(1, list(headers.items()))
        self.flush()

    def frame(self, kind, flags, stream, length, body=b""):
        self.socket.sendall(struct.pack(">BBHII", 0, kind, flags, stream, length) + body)

    def write(self, stream, body):
        self.windows[stream] -= len(body)
        self.frame(DATA, 0, stream, len(body), body)

    def flush(self):
        self.unsent += self.http2.data_to_send()
        if body := bytes(self.unsent[: self.windows[1]]):
            del self.unsent[: len(body)]
            self.write(1, body)

    def wait_for(self, condition):
        self.changed.wait_for(lambda: self.ended or condition())
        if self.ended:
            raise BrokenPipeError

    def send(self, message):
        rest = memoryview(struct.pack(">BI", 0, len(message)) + message)
        with self.changed:
            while rest:
                self.wait_for(lambda: self.http2.local_flow_control_window(1))
                size = min(self.http2.local_flow_control_window(1), 16384)
                self.http2.send_data(1, bytes(rest[:size]))
                rest = rest[size:]
                self.flush()

    def end_requests(self):
        with self.changed:
            self.wait_for(lambda: True)
            self.http2.end_stream(1)
            self.flush()

    def send_side(self, piece):
        """An empty piece ends the input."""
        body = b"%04x" % (len(piece) + 4 if piece else 0) + piece
        with self.changed:
            self.wait_for(lambda: self.side and self.windows[self.side] >= len(body))
            self.write(self.side, body)

    def receive(self):
        """Yields the bytes of the sidechannel, or else field 1 of the messages."""
        try:
            yield from self.receive_frames()
        finally:
            with self.changed:
                self.ended = True
                self.changed.notify_all()
                self.socket.close()

    def receive_frames(self):
        with self.socket.makefile("rb") as source:
            while b"grpc-status" not in self.status or self.side_open:
                if len(head := source.read(12)) < 12:
                    raise CallFailed("the connection has ended")
                _, kind, flags, stream, length = struct.unpack(">BBHII", head)
                body = source.read(length) if kind == DATA else b""
                with self.changed:
                    if flags & SYN:
                        self.windows[stream], self.side_open = FIRST_WINDOW, True
                        self.frame(WINDOW, ACK, stream, 0)
                    if kind == WINDOW:
                        self.windows[stream] += length
                    elif body:
                        self.frame(WINDOW, 0, stream, len(body))
                    output = self.on_http2(body) if stream == 1 else self.on_side(stream, body)
                    self.side_open &= not flags & (FIN | RST)
                    self.flush()
                    self.changed.notify_all()
                if output:
                    yield output
        if self.status[b"grpc-status"] != b"0":
            raise CallFailed(self.status)

    def on_side(self, stream, body):
        if self.side or not body:
            return body
        self.greeting += body
        if not self.greeting.startswith(GREETING):
            return b""
        self.side = stream
        self.write(stream, b"ok")
        return self.greeting.removeprefix(GREETING)

    def on_message(self, message):
        return first_field(message)

    def on_http2(self, body):
        for event in self.http2.receive_data(body):
            if isinstance(event, h2.events.DataReceived):
                self.messages += event.data
                self.http2.acknowledge_received_data(event.flow_controlled_length, 1)
            elif isinstance(event, h2.events.ResponseReceived | h2.events.TrailersReceived):
                self.status.update(event.headers)
            elif isinstance(event, h2.events.StreamReset):
                self.status.setdefault(b"grpc-status", b"reset")
            if b"grpc-status" in self.status:
                self.ended = True
        output = b""
        while len(self.messages) >= (end := 5 + int.from_bytes(self.messages[1:5], "big")):
            output += self.on_message(self.messages[5:end])
            self.messages = self.messages[end:]
        return b"" if self.side else output


def run(rpc, target, protocol, pieces):
    """Calls `rpc` for /PORT/PATH with Git's input in `pieces`, and yields Git's output."""
    _, port, path = target.split("/", 2)
    first = field(1, field(2, "default") + field(3, path) + field(6, "project-1"))
    if rpc.endswith(("PostReceivePack", "SSHReceivePack")):
        first += field(3, "user-1") + field(4, "project-1") + field(6, protocol)
    elif not rpc.endswith("Archive"):
        first += field(2, "uploadpack.allowFilter=true") + field(3, protocol)
    call = Call(int(port), rpc)

    def send():
        with contextlib.suppress(OSError):
            call.send(first)
            if rpc.endswith("Sidechannel"):
                call.end_requests()
                for piece in pieces:
                    call.send_side(piece)
                call.send_side(b"")
            else:
                for piece in pieces:
                    call.send(field(2, piece))
                call.end_requests()

    threading.Thread(target=send, daemon=True).start()
    return call.receive()


def standard_output(pieces):
    rest = b""
    for piece in pieces:
        rest += piece
        while len(rest) >= 4 and len(rest) >= (end := int(rest[:4], 16)):
            if rest[4] == 1:
                yield rest[5:end]
            rest = rest[end:]


class Front(http.server.BaseHTTPRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        try:
            if self.rfile.peek(1)[:1] == b"0":
                self.serve_daemon()
            else:
                super().handle()
        except (CallFailed, OSError) as error:
            print(error, file=sys.stderr)

    def serve_daemon(self):
        line = self.rfile.read(int(self.rfile.read(4), 16) - 4).decode().split("\0")
        service, target = line[0].split(" ")
        rpc = {
            "git-upload-pack": "SSHUploadPackWithSidechannel",
            "git-receive-pack": "SSHReceivePack",
            "git-upload-archive": "SSHUploadArchive",
        }[service]
        protocol = next((word for word in line if word.startswith("version=")), "")
        pieces = iter(lambda: self.rfile.read1(32768), b"")
        output = run(f"SSHService/{rpc}", target, protocol, pieces)
        try:
            for piece in standard_output(output) if service == "git-upload-pack" else output:
                self.wfile.write(piece)
        finally:
            self.connection.shutdown(socket.SHUT_RDWR)

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        service = url.query.removeprefix("service=")
        rpc = "InfoRefsUploadPack" if service == "git-upload-pack" else "InfoRefsReceivePack"
        self.relay(rpc, url.path.removesuffix("/info/refs"), f"{service}-advertisement", b"")

    def do_POST(self):
        target, service = self.path.rsplit("/", 1)
        rpc = "PostUploadPackWithSidechannel" if service == "git-upload-pack" else "PostReceivePack"
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("Transfer-Encoding") == "chunked":
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size + 2)[:size]
            self.rfile.readline()
        if self.headers.get("Content-Encoding") == "gzip":
            body = gzip.decompress(body)
        self.relay(rpc, target, f"{service}-result", body)

    def relay(self, rpc, target, kind, body):
        pieces = (body[at : at + 32768] for at in range(0, len(body), 32768))
        protocol = self.headers.get("Git-Protocol", "")
        answer = b"".join(run(f"SmartHTTPService/{rpc}", target, protocol, pieces))
        self.send_response_only(200)
        self.send_header("Content-Type", f"application/x-{kind}")
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


if __name__ == "__main__":
    http.server.ThreadingHTTPServer.request_queue_size = 64
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Front)
    print(server.server_port, flush=True)
    server.serve_forever()
