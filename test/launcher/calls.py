"""Sends one HTTP request to a node."""

import contextlib
import dataclasses
import math
import socket
import time
from collections.abc import Mapping
from http.client import HTTPConnection, HTTPException, HTTPMessage, HTTPResponse, IncompleteRead
from pathlib import Path

from launcher.waiting import PATIENCE, interrupted


@dataclasses.dataclass
class Response:
    """If no complete response has arrived, the status is 0 and the body names the error."""

    status: int
    body: bytes
    headers: HTTPMessage = dataclasses.field(default_factory=HTTPMessage)


def read_body(response: HTTPResponse, seconds: float) -> bytes:
    """A job that waits sends progress for ever, so the timeout of the socket would not end it."""
    end, body = time.monotonic() + seconds, b""
    while piece := response.read1():
        body += piece
        if interrupted.is_set():
            raise KeyboardInterrupt
        if time.monotonic() > end:
            raise TimeoutError(body[-200:])
    if response.length:  # read1() does not report that the body is shorter than its Content-Length.
        raise IncompleteRead(body, response.length)
    return body


def request(
    address: str,
    method: str,
    target: str,
    body: bytes | None = None,
    headers: Mapping[str, str] | None = None,
    *,
    seconds: float = PATIENCE,
    body_seconds: float = math.inf,
    unix_socket: Path | None = None,
) -> Response:
    """Uses a new connection, and follows no redirect. `seconds` limits each silence of the server, and `body_seconds` the whole body."""
    with contextlib.closing(HTTPConnection(address, timeout=seconds)) as connection:
        try:
            if unix_socket:
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.settimeout(seconds)
                connection.sock.connect(str(unix_socket))
            connection.request(method, target, body, dict(headers or {}))
            response = connection.getresponse()
            return Response(response.status, read_body(response, body_seconds), response.headers)
        except (OSError, HTTPException) as error:
            return Response(0, repr(error).encode())
