"""One call of Gitaly's protocol, on a connection of its own."""

import dataclasses
import hmac
import socket
import struct
import time

import h2.config
import h2.connection
import h2.events
import h2.exceptions
from launcher import Failure
from processes import PATIENCE

TOKEN = "the-token-of-the-soak-test"
OK, UNAVAILABLE = "0", "14"
FRAME_BYTES_MAX = 16_384


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number // 128)


def message(fields: dict[int, int | str | bytes]) -> bytes:
    """Encodes the fields of a protobuf message, by their numbers."""
    encoded = b""
    for number, value in fields.items():
        raw = value.encode() if isinstance(value, str) else value
        encoded += varint(number * 8) + varint(raw) if isinstance(raw, int) else varint(number * 8 + 2) + varint(len(raw)) + raw
    return encoded


@dataclasses.dataclass
class Answer:
    status: str | None = None  # None: the connection has ended first.
    text: str = ""
    data: bytes = b""


class Call:
    def __init__(self, connection: socket.socket, method: str) -> None:
        self.socket, self.answer, self.is_open = connection, Answer(), True
        self.http2 = h2.connection.H2Connection(h2.config.H2Configuration(header_encoding="utf-8"))
        self.http2.initiate_connection()
        now = str(int(time.time()))
        signature = hmac.digest(TOKEN.encode(), now.encode(), "sha256").hex()
        headers = {":method": "POST", ":scheme": "http", ":path": f"/gitaly.{method}", ":authority": "soak"}
        headers |= {"content-type": "application/grpc", "te": "trailers", "authorization": f"Bearer v2.{signature}.{now}"}
        self.http2.send_headers(1, list(headers.items()))

    def exchange(self) -> None:
        self.socket.sendall(self.http2.data_to_send())
        received = self.socket.recv(1 << 16)
        self.is_open = bool(received)
        for event in self.http2.receive_data(received):
            if isinstance(event, h2.events.DataReceived):
                self.answer.data += event.data
                self.http2.acknowledge_received_data(event.flow_controlled_length, 1)
            elif isinstance(event, h2.events.ResponseReceived | h2.events.TrailersReceived):
                headers = dict(event.headers)
                self.answer.status, self.answer.text = headers.get("grpc-status"), headers.get("grpc-message", "")
            elif isinstance(event, h2.events.StreamEnded | h2.events.StreamReset):
                self.is_open = False

    def send(self, request: bytes) -> None:
        rest = struct.pack(">BI", 0, len(request)) + request
        while rest and self.is_open:
            if count := min(FRAME_BYTES_MAX, self.http2.local_flow_control_window(1)):
                self.http2.send_data(1, rest[:count])
                rest = rest[count:]
            else:
                self.exchange()

    def run(self, requests: list[bytes], confirmation: bytes | None) -> None:
        for request in requests:
            self.send(request)
        if confirmation is not None:
            while self.is_open and not self.answer.data:
                self.exchange()
            self.send(confirmation)
        if self.is_open:
            self.http2.end_stream(1)
        while self.is_open:
            self.exchange()


def call(address: str, method: str, requests: list[bytes], confirmation: bytes | None = None) -> Answer:
    """Sends `confirmation` after the first answer."""
    host, port = address.split(":")
    try:
        connection = socket.create_connection((host, int(port)), timeout=PATIENCE)
    except OSError:
        return Answer(UNAVAILABLE)
    with connection:
        one = Call(connection, method)
        try:
            one.run(requests, confirmation)
        except TimeoutError as late:
            raise Failure(f"{method} at {address} does not end") from late
        except OSError, h2.exceptions.ProtocolError:  # This library takes nothing after the GOAWAY of a planned stop.
            pass
        return one.answer
