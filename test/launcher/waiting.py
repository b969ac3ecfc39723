"""Fails a test, and waits for conditions."""

import threading
import time
from collections.abc import Callable

PATIENCE = 120  # Seconds. Only a failing test waits so long.

# A signal reaches only the main thread. Its handler may set this event to end the waits of the other threads.
interrupted = threading.Event()


class Failure(Exception):
    """A check has failed, or the test could not prepare or observe what it checks."""


def need(condition: object, otherwise: str) -> None:
    if not condition:
        raise Failure(otherwise)


def wait_for[T](what: str, condition: Callable[[], T], seconds: float = PATIENCE, interval: float | None = None) -> T:
    """Returns the first true result of the condition. Without an `interval`, the pauses grow from 2 to 200 ms."""
    end, pause = time.monotonic() + seconds, 0.002
    while not (found := condition()):
        need(time.monotonic() < end, f"waited {seconds:.0f} s in vain for {what}")
        if interrupted.wait(pause if interval is None else interval):
            raise KeyboardInterrupt
        pause = min(1.3 * pause, 0.2)
    return found
