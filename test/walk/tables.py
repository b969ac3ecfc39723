"""Compares the samples with the tables in the source."""

import re

import routes
import rpcs
from clients import ROOT
from conditions import CONDITIONS
from description import check_description
from known_limits import LIMITS
from samples import Write, second_steps

SAMPLES = routes.SAMPLES + rpcs.SAMPLES
SAMPLES += list(second_steps(SAMPLES))


def find_rows():
    """Yields each row, and whether its table says that it writes."""
    for method, path in re.findall(r'\{\s*"([A-Z]+)",\s*"([^"]+)"', (ROOT / "src/http/routes.cc").read_text()):
        yield f"{method} {path}", method in ("PUT", "PATCH", "DELETE")
    for file in (ROOT / "src/gitlab").rglob("*.cc"):
        for table in re.findall(r"^std::vector<Rpc> \w+\(\) \{.*?^\}", file.read_text(), re.MULTILINE | re.DOTALL):
            for name, rest in re.findall(r'"(\w+/\w+)"([^}]*)', table):
                yield name, "kWrites" in rest


def check_tables():
    yield from check_description()
    rows, sampled = dict(find_rows()), {sample.row for sample in SAMPLES}
    writing = {sample.row for sample in SAMPLES if isinstance(sample, Write)}
    for row, writes in rows.items():
        if (row in sampled) == (row in routes.REASONS):
            yield f"{row} needs either a sample or a reason: see test/walk/README.md"
        elif writes and row in sampled - writing:
            yield f"{row} writes, but its sample is a read"
    for row in sorted((sampled | routes.REASONS.keys()) - rows.keys()):
        yield f"{row} is in no table"
    for limit in LIMITS:
        for name in sorted({*limit.samples, *limit.conditions} - {sample.name for sample in SAMPLES} - CONDITIONS.keys()):
            yield f"a known limit names {name}, which does not exist"
