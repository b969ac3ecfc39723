"""The metrics: the calls below src/ have the names, types and help texts.

The page keeps its order, prose and notes, and the labels that a call passes in a variable. A new metric is appended to the last table.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from .source import STRINGS, SourceError, product_files, read, text_of, with_constants

METRICS_PAGE = "docs/reference/metrics.md"

METRIC_NAME = r"(?:quorate|process)_\w+"
METRIC_CALL = re.compile(rf'(\w+)\(\s*"({METRIC_NAME})",\s*({STRINGS})(?:,\s*(\{{\}}|\{{\{{.*?\}}\}}))?', re.DOTALL)
METRIC_ROW = re.compile(rf"^\| `({METRIC_NAME})(\{{.*?\}})?` \|[^|]*\|[^|]*\|(.*)\n", re.MULTILINE)


@dataclass
class Metric:
    kind: str
    help: str
    labels: str | None  # None if the call does not show them.


def metric_of(function: str, name: str, strings: str, labels: str) -> Metric:
    # Behind a wrapper, the naming rule of env/metrics.h tells a counter from a gauge.
    named = re.search("counter|gauge|histogram", function.lower())
    kind = named[0] if named else "counter" if name.endswith("_total") else "gauge"
    text = text_of(strings).replace("|", "&#124;")
    names = ",".join(re.findall(r'\{"(\w+)",', labels))
    return Metric(kind, text.rstrip(".") + ".", f"{{{names}}}" if names else "" if labels else None)


def metrics_of_code() -> dict[str, Metric]:
    metrics: dict[str, Metric] = {}
    mentioned: dict[str, Path] = {}
    for path in product_files():
        source = read(path)
        names = re.findall(f'"({METRIC_NAME})"', source)
        mentioned |= dict.fromkeys(names, path)
        for call in METRIC_CALL.findall(with_constants(source)) if names else []:
            metric = metric_of(*call)
            if metrics.setdefault(call[1], metric) != metric:
                raise SourceError(f"{path}: {call[1]} has two different definitions")
    for name, path in mentioned.items():
        if name not in metrics:
            raise SourceError(f"{path}: no call passes {name} and then its help text")
    return metrics


def metrics_page() -> str:
    metrics = metrics_of_code()

    def row(name: str, labels: str | None = None, notes: str = " |") -> str:
        metric = metrics.pop(name, None)
        if metric is None:
            raise SourceError(f"{METRICS_PAGE}: {name} is not a metric of the server, or appears twice; rename or remove its row")
        shown = labels if metric.labels is None else metric.labels
        return f"| `{name}{shown or ''}` | {metric.kind} | {metric.help} |{notes}\n"

    page = METRIC_ROW.sub(lambda found: row(found[1], found[2], found[3]), read(METRICS_PAGE))
    return page + "".join(row(name) for name in sorted(metrics))
