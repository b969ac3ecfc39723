"""Turns scrapes into a test for `promtool test rules`, and prints it. Used by alerts.sh.

A snapshot is a folder with one scrape of each node. An empty file is a scrape that failed. Prometheus gets a sample each minute:
the first snapshot for 20 minutes, in which no alert may fire, each further one for a minute, and the last one until the check.
A single snapshot lasts from the beginning.

promtool's clock begins at 0, so the values that are times move by as much. No other value changes.
"""

import argparse
import json
import re
from pathlib import Path

HEALTHY_MINUTES = 20
TIMES = ("process_start_time_seconds", "quorate_certificate_expiry_timestamp_seconds", "quorate_certificate_renewal_timestamp_seconds")


def read_snapshot(folder, job, origin):
    """The value of each series, with the labels and the series `up` that Prometheus adds."""
    values = {}
    for scrape in folder.iterdir():
        target = f'job="{job}",instance="{scrape.name}"'
        samples = re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", scrape.read_text(), re.MULTILINE)
        values[f"up{{{target}}}"] = int(bool(samples))
        for name, labels, value in samples:
            values[f"{name}{{{target},{labels}}}"] = float(value) - (origin if name in TIMES else 0)
    return values


def input_series(snapshots, minutes, rules):
    """Only of the metrics that the rules name. The others would cost time."""
    words = set(re.findall(r"\w+", rules))
    for series in sorted({series for snapshot in snapshots for series in snapshot if series.partition("{")[0] in words}):
        values = []
        for snapshot, length in zip(snapshots, minutes, strict=True):
            values += [f"{snapshot[series]:f}" if series in snapshot else "stale"] * length
        yield {"series": series, "values": " ".join(values)}


def expect(minute, pattern, names):
    """Of the alerts that match the pattern, exactly these fire."""
    return {
        "expr": f'group by (alertname) (ALERTS{{alertstate="firing", alertname=~"{pattern}"}})',
        "eval_time": f"{minute}m",
        "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names],
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rules", type=Path)
    parser.add_argument("snapshots", type=Path, nargs="+")
    parser.add_argument("--after", type=int, required=True, help="minutes from the last snapshot to the check")
    parser.add_argument("--fire", nargs="+", default=[], help="alerts that must fire")
    parser.add_argument("--silent", nargs="+", default=[], help="patterns of alerts that must not")
    parser.add_argument("--job", default="quorate")
    arguments = parser.parse_args()

    origin = max(scrape.stat().st_mtime for scrape in arguments.snapshots[0].iterdir())
    snapshots = [read_snapshot(folder, arguments.job, origin) for folder in arguments.snapshots]
    minutes = [HEALTHY_MINUTES] + [1] * len(snapshots)
    minutes[len(snapshots) - 1 :] = [arguments.after + 1]
    checks = [expect(sum(minutes) - 1, "|".join(arguments.fire + arguments.silent), arguments.fire)]
    if len(snapshots) > 1:
        checks.append(expect(HEALTHY_MINUTES - 1, ".+", []))
    test = {"interval": "1m", "input_series": list(input_series(snapshots, minutes, arguments.rules.read_text())), "promql_expr_test": checks}
    # JSON is YAML, too.
    print(json.dumps({"rule_files": [str(arguments.rules)], "evaluation_interval": "1m" if arguments.after < 120 else "5m", "tests": [test]}))


if __name__ == "__main__":
    main()
