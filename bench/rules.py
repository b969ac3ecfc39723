"""What the rules of prefixes add to a small push."""

import json
import pathlib
import statistics
import urllib.parse
import urllib.request

from measure import Bench
from servers import Quorate, Server

RULES = 1000
TARGET = 1.05


def protect(server: Server, prefix: str, branch: str) -> None:
    body = {"config": [{"name": f"protect.refs/heads/{branch}.push", "values": ["writers"]}]}
    url = f"{server.url}/api/v1/rules?scope={urllib.parse.quote(prefix)}"
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"}, method="PATCH")
    urllib.request.urlopen(request).close()


def rule_rows(bench: Bench, binary: pathlib.Path, folder: pathlib.Path, servers: list[Server]) -> None:
    """In both cases, one of the rules protects the branch of the push."""
    folder.mkdir()
    for name in ("none", "spread", "together"):
        servers.append(Quorate(binary, folder / name))
        servers[-1].create("team/tool0")
    _, spread, together = compared = servers[-3:]
    for number in range(1, RULES):
        protect(spread, f"team{number}/", "main")
        protect(together, "team/", f"release-{number}/*")
    for server in (spread, together):
        protect(server, "team/", "*")
    without, *others = bench.alternate(compared, "push", prefix="team/tool", connections=1, prebuilt=int(4000 * bench.seconds))
    for where, results in zip(("as many prefixes", "its own prefix"), others, strict=True):
        pairs = list(zip(results, without, strict=True))
        cpu = statistics.median(a["cpu_seconds"] / a["operations"] / (b["cpu_seconds"] / b["operations"]) for a, b in pairs)
        time = statistics.median(a["p50_us"] / b["p50_us"] for a, b in pairs)
        work = f"CPU of a small push with {RULES} rules of {where}, against none"
        bench.row(work, f"{cpu:.2f}x", f"<= {TARGET}x", f"median latency {time:.2f}x", cpu <= TARGET)
    for _ in compared:
        servers.pop().stop()
