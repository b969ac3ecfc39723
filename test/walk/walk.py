#!build/python/bin/python3
"""Sends a sample of every route and RPC to a cluster under one condition, and checks what each answer promises."""

import argparse
import re
import shutil
import signal
import sys
import time
from multiprocessing.pool import ThreadPool
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))

from case import Case
from checks import REFUSALS, check_read, check_write
from conditions import CONDITIONS
from known_limits import LIMITS
from launcher import Failure, make_folder
from neighbours import Neighbours
from nodes import LEADER, META, Cluster
from samples import At, Read
from tables import SAMPLES, check_tables


class Walk:
    def __init__(self, cluster, options, share):
        self.cluster, self.options, self.condition = cluster, options, CONDITIONS[options.condition](cluster)
        self.findings, self.excused, self.refused = set(), set(), []
        groups = {}
        for sample in SAMPLES:
            if re.search(options.only, sample.name):
                shares = isinstance(sample, Read) and not sample.is_job
                groups.setdefault((sample.is_rpc, sample.at) if shares else sample.name, []).append(sample)
        cases = [Case(cluster, number, samples) for number, samples in enumerate(groups.values())]
        self.cases = sorted(filter(self.condition.concerns, cases), key=lambda case: (case.writes, case.writes and case.sample.uses_spare))
        self.cases = self.cases[share :: options.clusters]

    def run(self):
        for case in self.cases:
            case.create()
        self.condition.begin(self.cases)
        with ThreadPool(self.condition.side_by_side) as pool:
            pool.map(self.try_case, [case for case in self.cases if case.sample.at == At.REPOSITORY], chunksize=1)
        for case in self.cases:  # A fault in the catalog would reach all requests.
            if case.sample.at != At.REPOSITORY:
                self.try_case(case)
        for case, answer in self.refused:  # Background work may have finished what a refused request began.
            self.report(case.sample, check_write(case, answer, REFUSALS))
        for finding in sorted(self.cluster.undescribed):
            self.findings.add(finding)
            print(f"FAILED: {finding}")
        self.check_nodes()
        count = sum(len(case.samples) for case in self.cases)
        print(f"{self.options.condition}: {count} requests, {len(self.findings)} findings, {len(self.excused)} known limits")
        return count > 0 and not self.findings

    def check_nodes(self):
        for node in self.cluster.nodes.values():
            node.check_running()

    def try_case(self, case):
        self.check_nodes()
        began = time.monotonic()
        try:
            self.cluster.lead(case.partition or META, LEADER)
            summary = self.try_write(case) if case.writes else self.try_reads(case)
        except Failure as error:
            summary = error
            self.report(case.sample, [f"not tested: {error}"])
        if self.options.verbose:
            print(f"{time.monotonic() - began:5.1f} s {case.id} partition {case.partition} {case.sample.name}: {summary}\n", end="")

    def try_write(self, case):
        answer = self.condition.write(case)
        self.report(case.sample, check_write(case, answer, self.condition.verdicts(case.sample)))
        if answer.verdict in REFUSALS and not case.sample.uses_spare:
            self.refused.append((case, answer))
        return answer

    def try_reads(self, case):
        for sample, request in self.condition.read(case):
            self.report(sample, check_read(case, sample, request.result(), self.condition.verdicts(sample)))
        return f"the first of {len(case.samples)} reads"

    def report(self, sample, findings):
        for finding in findings:
            is_known = any(limit.covers(self.options.condition, sample.name, finding) for limit in LIMITS)
            line = f"{'known' if is_known else 'FAILED'}: {sample.name}: {finding}\n"
            if line not in self.findings | self.excused:
                (self.excused if is_known else self.findings).add(line)
                print(line, end="")


def walk(options, share):
    folder = make_folder("walk")
    cluster = Cluster(options.binary, folder, Neighbours())
    try:
        cluster.start()
        return Walk(cluster, options, share).run()
    finally:
        cluster.kill()
        if options.logs:
            options.logs.mkdir(parents=True, exist_ok=True)
            for number, node in cluster.nodes.items():
                shutil.copy(node.log, options.logs / f"{number}.log")
        shutil.rmtree(folder, ignore_errors=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("condition", choices=["tables", *CONDITIONS], help="'tables' checks only the samples and docs/openapi.yaml")
    parser.add_argument("binary", nargs="?", default="build/dev/src/server/quorate")
    parser.add_argument("--only", default="", metavar="PATTERN", help="the samples whose names match")
    parser.add_argument("--clusters", type=int, choices=range(1, 9), default=1, help="divide the samples among so many clusters, which run in turn")
    parser.add_argument("--logs", type=Path, metavar="FOLDER", help="keep the logs of the nodes there")
    parser.add_argument("--verbose", action="store_true", help="print the time and the answer of each write")
    options = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if options.condition == "tables":
        return "\n".join(check_tables()) or 0
    return 0 if all(walk(options, share) for share in range(options.clusters)) else 1


if __name__ == "__main__":
    sys.exit(main())
