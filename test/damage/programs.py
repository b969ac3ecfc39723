"""Runs programs in a known environment, and waits for conditions."""

import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from launcher import ENVIRONMENT, PATIENCE, Failure, interrupted

GRACE = 30  # Seconds for what a fault may prevent. Their end never fails a case.


class RefusedError(Exception):
    """A request has failed, or a condition does not hold. That may change."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise RefusedError(otherwise)


def promise(condition: object, otherwise: str) -> None:
    """Fails the case: the product has done what no fault excuses."""
    if not condition:
        raise Failure(otherwise)


def stretch(seconds: float) -> float:
    """Time limits grow with the load of the machine."""
    return seconds * max(1, os.getloadavg()[0] / len(os.sched_getaffinity(0)) / 6)


def run(*command: str | Path, given: bytes = b"", variables: dict[str, str] | None = None) -> bytes:
    """Returns the standard output of a program that succeeds."""
    name = f"{Path(command[0]).name} {command[1]}"
    try:
        done = subprocess.run(command, input=given, capture_output=True, env=ENVIRONMENT | (variables or {}), timeout=stretch(PATIENCE), check=False)
    except subprocess.TimeoutExpired as late:
        raise Failure(f"{name} does not end") from late
    if done.returncode != 0:
        text = " ".join((done.stdout[-400:] + done.stderr[-400:]).decode(errors="replace").split())
        promise(done.returncode > 0 or command[0] == "git", f"{name} crashes with signal {-done.returncode}: {text}")
        raise RefusedError(f"{name} fails: {text}")
    return done.stdout


def refusal_of(action: Callable[..., object], *arguments: object) -> str:
    """Empty if the action succeeds."""
    try:
        action(*arguments)
    except RefusedError as refusal:
        return str(refusal)
    return ""


def eventually[T](action: Callable[..., T], *arguments: object, seconds: float = PATIENCE) -> T:
    """Repeats the action while it is refused. The last attempt begins after `seconds`, however long the others took."""
    begun = time.monotonic()
    while True:
        waited = time.monotonic() - begun
        try:
            return action(*arguments)
        except RefusedError:
            if waited > stretch(seconds):
                raise
        if interrupted.wait(min(10, 0.1 + waited / 5)):
            raise KeyboardInterrupt
