"""The conditions that each request meets. Each raises Failure unless it has seen that it occurred."""

import contextlib
import functools
import time
from concurrent import futures

import clients
import facts
from case import in_background
from clients import Verdict
from launcher import Failure, wait_for
from nodes import ENTRY, LEADER, META, OTHER, OUTSIDER, Fault
from samples import At, Loser

APPEND, SNAPSHOT, HEARTBEAT, READ_INDEX = 3, 7, 8, 15  # consensus::MessageType
# A write may wait for the end of a fault, so the fault ends after so many seconds. No check depends on this time.
FAULT_LASTS = 0.5
PAUSE_LASTS = 12  # Seconds, from the leader's first notice. Longer than any timeout that is meant for quick requests.
RESERVED_IDS_MAX = 400  # Each node takes the ids of new partitions from its own range.
TRUTHFUL = {Verdict.DONE, Verdict.TRY_AGAIN, Verdict.UNKNOWN}


def await_commit(request, gate):
    wait_for("the commit", lambda: gate.passages() or request.done())
    if not gate.passages():
        raise Failure(f"it has ended without a commit: {request.result()}")


class Condition:
    """write() returns the answer, and read() a list of pairs of a sample and its future answer."""

    side_by_side = 8
    strikes = (At.REPOSITORY, At.CATALOG)

    def __init__(self, cluster):
        self.cluster, self.entry = cluster, cluster.nodes[ENTRY]
        self.voters = [cluster.nodes[number] for number in (LEADER, ENTRY, OTHER)]

    def concerns(self, case):
        return case.sample.at in self.strikes and not case.sample.is_slow

    def begin(self, cases):
        """All repositories exist, and are empty."""

    def verdicts(self, _):
        return {Verdict.DONE}

    def write(self, case):
        self.prepare(case)
        return case.sample.send(case, self.entry)

    def read(self, case):
        self.prepare(case)
        return self.send_all(case)

    def prepare(self, case):
        case.prepare()
        if case.partition == META:  # A node may use the previous users until it catches up.
            clients.http(self.entry, "GET", "/api/v1/repositories/absent.git")

    def send_all(self, case):
        """Returns when the fault may end."""
        started = [(sample, case.start(self.entry, sample)) for sample in case.samples]
        futures.wait([request for _, request in started], FAULT_LASTS if case.sample.is_job else None)
        return started

    def fault(self, case, point, holds=False):
        """On the node that runs the request."""
        return Fault(self.voters if case.writes and case.sample.relayed else [self.entry], f"{point}:{case.partition}", holds=holds)

    def has_left(self, case):
        return self.cluster.events("replica removed: its group has replaced it", partition=case.partition)

    def drop(self, case, kind, nodes=None):
        return Fault(nodes or [self.entry], f"cluster.deliver:{case.partition}:{kind}")

    @contextlib.contextmanager
    def staged(self, case):
        """Holds the write between its staging and its commit."""
        self.prepare(case)
        with contextlib.ExitStack() as gates:
            if case.sample.at == At.NEW:
                request, gate = self.start_creation(case, gates)
            else:
                gate = gates.enter_context(self.fault(case, "txn.before_commit", holds=True))
                request = case.start(self.entry)
            await_commit(request, gate)
            if case.sample.relayed:  # A rival may commit on the same node.
                gate.let_others_pass()
            yield request, gate

    def start_creation(self, case, gates):
        """Finds the new partition. The gate holds the commit that fills the repository, or else the one that creates it."""
        known = self.cluster.partitions()
        unused = set(range(META + 1, max(known, default=META) + RESERVED_IDS_MAX)) - known
        first = gates.enter_context(Fault(self.voters, *(f"txn.before_commit:{partition}" for partition in unused), holds=True))
        request = case.start(self.entry)
        await_commit(request, first)
        (case.values["new_partition"],) = self.cluster.partitions() - known
        if case.expected == ["+new with 0 references"]:
            return request, first
        first.let_others_pass()
        second = gates.enter_context(self.fault(case, "txn.before_commit", holds=True))
        first.end()
        return request, second

    def start_reads(self, case, samples):
        """Returns when each read has reached a barrier, or has ended without one."""
        started = []
        for sample in samples:
            with self.fault(case, "txn.before_barrier") as barrier:
                request = case.start(self.entry, sample)
                wait_for(f"the barrier of {sample.name}", lambda request=request: barrier.passages() or request.done())
            started.append((sample, request))
        return started

    @contextlib.contextmanager
    def behind(self, case, begin_fault):
        """The entry node lacks the whole content of the repository, or the last change of the catalog."""
        if case.partition == META:
            self.prepare(case)
        else:
            clients.http(self.entry, "GET", case.fill("/api/v1/repositories/$repository.git")).require()
        with begin_fault() as fault:
            if case.partition == META:
                self.change_catalog(case)
            else:
                self.prepare(case)
            fault.await_passage()
            yield

    def change_catalog(self, case):
        """Does not wait for the answer, which waits for the entry node."""
        name = case.id.replace("case", "other")
        in_background(self.cluster.api, "POST", "/groups", {"name": name})
        wait_for("a change of the catalog", lambda: name in str(facts.get(case, "/groups")))


class StalledApply(Condition):
    strikes = tuple(At)

    def verdicts(self, _):
        return TRUTHFUL

    def write(self, case):
        # A change of the catalog would wait two seconds for other stalled nodes.
        nodes = [self.entry] if case.partition == META else self.voters
        with (
            self.staged(case) as (request, gate),
            Fault(nodes, f"txn.before_apply:{case.partition}", holds=True) as stall,
            Fault(nodes, f"txn.reader_waits:{case.partition}"),
        ):
            gate.end()
            stall.await_passage()
            futures.wait([request], FAULT_LASTS)
        return request.result()

    def read(self, case):
        with self.behind(case, lambda: self.fault(case, "txn.before_apply", holds=True)), self.fault(case, "txn.reader_waits"):
            return self.send_all(case)


class LostRace(Condition):
    def concerns(self, case):
        return case.writes and super().concerns(case)

    def verdicts(self, sample):
        return {
            Loser.FAILS: {Verdict.REFUSED},
            Loser.FAILS_AS_INTERNAL: {Verdict.BROKEN},
            Loser.MAY_AGREE: {Verdict.REFUSED, Verdict.DONE},
            Loser.REPEATS: {Verdict.DONE},
        }[sample.loser]

    def write(self, case):
        with self.staged(case) as (request, _):
            (case.sample.rival or case.sample.send)(case, self.cluster.nodes[OTHER]).require()
            if not case.changes():
                raise Failure("its rival has changed nothing")
            case.note_state()
            if case.sample.loser != Loser.REPEATS:
                case.expected = []
        return request.result()


class LeaderChange(Condition):
    strikes = tuple(At)
    READS_AT_ONCE = 16

    def write(self, case):
        """The leader changes before the commit, and again after it, before the answer has arrived."""
        with self.staged(case) as (request, gate), self.fault(case, "txn.commit_answer") as loss:
            self.cluster.change_leader(case.partition)
            gate.end()
            wait_for("the lost answer", lambda: loss.passages() or request.done())
            self.cluster.change_leader(case.partition)
        return request.result()

    def read(self, case):
        """The former leader never answers the barriers."""
        self.prepare(case)
        answers = []
        for first in range(0, len(case.samples), self.READS_AT_ONCE):
            with self.drop(case, READ_INDEX, [self.cluster.nodes[self.cluster.leader_of(case.partition)]]):
                started = self.start_reads(case, case.samples[first : first + self.READS_AT_ONCE])
                self.cluster.change_leader(case.partition)
            futures.wait([request for _, request in started])
            answers += started
        return answers


class LaggingReplica(Condition):
    def verdicts(self, _):
        return TRUTHFUL

    @contextlib.contextmanager
    def lagging(self, case):
        with self.behind(case, lambda: self.drop(case, APPEND)), Fault([self.entry], f"txn.reader_waits:{case.partition}"):
            yield

    def write(self, case):
        with self.lagging(case):
            request = case.start(self.entry)
            futures.wait([request], FAULT_LASTS)
        return request.result()

    def read(self, case):
        with self.lagging(case):
            return self.send_all(case)


class LeavingReplica(Condition):
    """The entry node is drained, and each of its replicas has been told that its group is about to remove it.

    Slow requests begin before the drain, and pause while the other cases run. Only they keep their replicas.
    """

    def concerns(self, case):
        return case.sample.at in self.strikes

    def begin(self, cases):
        self.notices = {case: Fault(self.voters, f"cluster.release_replica:{case.values['partition']}") for case in cases if case.has_repository}
        self.slow = {case: self.start_slowly(case) for case in cases if case.sample.is_slow}
        self.cluster.add(OUTSIDER)
        self.cluster.api("POST", f"/cluster/nodes/{ENTRY}/drain")

    def prepare(self, case):
        super().prepare(case)
        if case.has_repository:
            self.notices[case].await_passage()

    def start_slowly(self, case):
        case.prepare()
        case.values["pause"] = functools.partial(self.pause, case)
        request = case.start(self.entry)
        wait_for(f"the arrival of {case.sample.name}", lambda: self.is_running(case) or request.done())
        return request

    def is_running(self, case):
        usage = next(node for node in self.cluster.api("GET", "/cluster/top")["nodes"] if node["id"] == ENTRY)
        return any(one["name"] == case.values["repository"] and one["requests"] for one in usage.get("repositories", []))

    def pause(self, case):
        with self.notices[case] as notice:
            notice.await_passage()
        time.sleep(PAUSE_LASTS)
        if self.has_left(case):
            raise Failure("its replica has left during the pause")

    def write(self, case):
        if not case.sample.is_slow:
            return super().write(case)
        answer = self.slow[case].result()
        wait_for("the removal", lambda: self.has_left(case))
        return answer


class RemovedReplica(Condition):
    """The replica leaves while a read waits for entries, or a committed write for the leader's answer."""

    side_by_side = 32
    strikes = (At.REPOSITORY,)

    def verdicts(self, _):
        return TRUTHFUL

    def begin(self, cases):
        self.cluster.add(OUTSIDER)
        # A replica stays until its successor has heard of the group.
        self.delays = {case: [self.drop(case, kind, [self.cluster.nodes[OUTSIDER]]) for kind in (APPEND, SNAPSHOT, HEARTBEAT)] for case in cases}
        self.impatience = Fault(list(self.cluster.nodes.values()), "cluster.await_requests")
        self.cluster.api("POST", f"/cluster/nodes/{ENTRY}/drain")

    def remove(self, case):
        for delay in self.delays[case]:
            delay.end()
        wait_for("the removal", lambda: self.has_left(case))

    def write(self, case):
        with self.staged(case) as (request, gate), self.fault(case, "txn.commit_answer") as loss:
            if "-repository" not in case.expected:  # After a deletion no replica would be left to move.
                gate.end()
                wait_for("the lost answer", lambda: loss.passages() or request.done())
            self.remove(case)
        return request.result()

    def read(self, case):
        with self.behind(case, lambda: self.drop(case, APPEND)):
            started = self.start_reads(case, case.samples)
            self.remove(case)
        return started


class NoReplica(Condition):
    def begin(self, cases):
        self.cluster.add(OUTSIDER)
        self.entry = self.cluster.nodes[OUTSIDER]

    def prepare(self, case):
        super().prepare(case)
        if case.has_repository:
            opened = {number for number, _ in self.cluster.events("partition recovered", partition=case.values["partition"])}
            if LEADER not in opened or OUTSIDER in opened:
                raise Failure(f"the nodes {opened} have a replica")


CONDITIONS = {
    "stalled_apply": StalledApply,
    "lost_race": LostRace,
    "leader_change": LeaderChange,
    "lagging_replica": LaggingReplica,
    "leaving_replica": LeavingReplica,
    "removed_replica": RemovedReplica,
    "no_replica": NoReplica,
}
