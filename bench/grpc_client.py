"""A client of Gitaly's protocol that makes one call at a time. It reads no headers, so ask the server's metrics whether calls have failed."""

import hmac
import socket
import struct
import sys
import time
from collections.abc import Iterable

DATA, HEADERS, RESET, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
INITIAL_WINDOW_SIZE = 4
FIRST_WINDOW, WINDOW_MAX, FRAME_BYTES_MAX = 65_535, 2**31 - 1, 16_384


def varint(number: int) -> bytes:
    number %= 2**64
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def message(fields: dict[int, int | str | bytes]) -> bytes:
    """Encodes the fields of a protobuf message, by their numbers."""
    encoded = b""
    for number, value in fields.items():
        if isinstance(value, int):
            encoded += varint(number * 8) + varint(value)
        else:
            raw = value.encode() if isinstance(value, str) else value
            encoded += varint(number * 8 + 2) + varint(len(raw)) + raw
    return encoded


class GrpcClient:
    def __init__(self, port: int, token: str) -> None:
        self.token = token
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.output = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
        self.stream, self.is_open, self.received, self.unreturned = -1, False, 0, 0
        self.stream_window = FIRST_WINDOW
        self.may_send = {0: FIRST_WINDOW}  # By stream; 0 is the connection.
        self.queue(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, WINDOW_MAX))
        self.queue(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW_MAX - FIRST_WINDOW))
        self.read_frame()  # The server's settings.

    def queue(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self.output += len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload

    def read_frame(self) -> None:
        if self.output:
            self.socket.sendall(self.output)
            self.output = b""
        head = self.input.read(9)
        if len(head) < 9 or head[3] == GOAWAY:
            sys.exit("the server has ended the gRPC connection")
        kind, flags, stream = struct.unpack(">BBI", head[3:])
        payload = self.input.read(int.from_bytes(head[:3], "big"))
        if kind == DATA:
            self.received += len(payload)
            self.unreturned += len(payload)
            if self.unreturned > WINDOW_MAX // 2:
                self.queue(WINDOW_UPDATE, 0, 0, struct.pack(">I", self.unreturned))
                self.unreturned = 0
        elif kind == SETTINGS and not flags & ACK:
            settings = {pair[0]: pair[1] for pair in struct.iter_unpack(">HI", payload)}
            self.stream_window = settings.get(INITIAL_WINDOW_SIZE, self.stream_window)
            self.queue(SETTINGS, ACK, 0, b"")
        elif kind == WINDOW_UPDATE and stream in self.may_send:
            self.may_send[stream] += int.from_bytes(payload, "big")
        if stream == self.stream and (kind == RESET or (kind == HEADERS and flags & END_STREAM)):
            self.is_open = False

    def call(self, method: str, requests: Iterable[bytes]) -> int:
        """Returns the size of the answer, which must be below 2 GiB."""
        self.stream, self.is_open, self.received = self.stream + 2, True, 0
        self.may_send = {0: self.may_send[0], self.stream: self.stream_window}
        now = str(int(time.time()))
        signature = hmac.digest(self.token.encode(), now.encode(), "sha256").hex()
        headers = {":method": "POST", ":scheme": "http", ":path": f"/gitaly.{method}", ":authority": "bench"}
        headers |= {"content-type": "application/grpc", "te": "trailers", "authorization": f"Bearer v2.{signature}.{now}"}
        block = "".join(f"\0{len(name):c}{name}{len(value):c}{value}" for name, value in headers.items())
        self.queue(HEADERS, END_HEADERS, self.stream, block.encode())
        for request in requests:
            self.send(struct.pack(">BI", 0, len(request)) + request)
        self.queue(DATA, END_STREAM, self.stream, b"")
        while self.is_open:
            self.read_frame()
        return self.received

    def send(self, rest: bytes) -> None:
        while rest and self.is_open:
            count = min(len(rest), FRAME_BYTES_MAX, *self.may_send.values())
            if count == 0:
                self.read_frame()
                continue
            self.queue(DATA, 0, self.stream, rest[:count])
            self.may_send = {stream: window - count for stream, window in self.may_send.items()}
            rest = rest[count:]
