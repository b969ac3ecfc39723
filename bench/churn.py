"""Creates and deletes repositories, one after the other, to show whether a server grows with its age alone."""

import pathlib

from measure import Bench
from servers import Quorate, Server
from usage import family_bytes

STEPS = 20


def churn_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server], cycles: int) -> None:
    """A row for each twentieth of the run. Each repository has a new name."""
    server = Quorate(binary, folder)
    servers.append(server)
    done = 0
    for end in sorted({cycles * step // STEPS for step in range(1, STEPS + 1)} - {0}):
        before = server.cpu_seconds()
        for number in range(done, end):
            server.create(f"churn/{number}")
            server.delete(f"churn/{number}")
        milliseconds = 1000 * (server.cpu_seconds() - before) / (end - done)
        done = end
        bench.row(
            f"resident memory after {done:,} creations and deletions",
            f"{server.resident_bytes() / 1e6:.0f} MB",
            "",
            f"{family_bytes(server) / 1e6:.0f} MB without mapped files; {milliseconds:.1f} ms of processor time a cycle",
        )
    servers.pop().stop()
