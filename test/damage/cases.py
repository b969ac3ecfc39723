"""Combines kinds, faults and roles into cases, and puts cases that can share a cluster into one trial."""

import dataclasses
import enum
import functools
from collections.abc import Iterator

from faults import Fault, can_hit
from kinds import Target, discover
from template import FOLLOWER, FORK, LEADER, ORIGIN, Template


class Place(enum.StrEnum):
    REPLICA = enum.auto()  # The folder of one repository on one node.
    FORK = enum.auto()  # What only the replica of a fork has.
    SHARED = enum.auto()  # The hard links between a fork and its origin.
    NODE = enum.auto()  # The rest of a data directory.
    ARCHIVE = enum.auto()


class Role(enum.StrEnum):
    LEADER = enum.auto()
    FOLLOWER = enum.auto()
    IDLE = enum.auto()  # No client and no step helps scrubbing to find the fault.
    BOTH = enum.auto()  # The node leads the origin and follows the fork.

    @property
    def node(self) -> int:
        return FOLLOWER if self is Role.FOLLOWER else LEADER


@functools.cache
def kinds_in(template: Template, place: Place, node: int, repository: str) -> dict[str, list[Target]]:
    """The targets are relative to the folder of the cluster."""
    prefix = {Place.ARCHIVE: "archive/", Place.NODE: f"node{node}/"}.get(place, f"node{node}/partitions/N/")
    replica = f"node{node}/partitions/{template.partitions[repository]}"

    def belongs(kind: str, target: Target) -> bool:
        if place in (Place.ARCHIVE, Place.NODE):
            return kind != prefix and "/partitions/N/" not in kind
        path = template.now / target[0]
        return target[0].is_relative_to(replica) and (place is not Place.SHARED or (path.is_file() and path.stat().st_nlink > 1))

    found = {kind: [one for one in targets if belongs(kind, one)] for kind, targets in all_kinds(template).items() if kind.startswith(prefix)}
    return {kind.removeprefix(prefix): targets for kind, targets in found.items() if targets}


@functools.cache
def all_kinds(template: Template) -> dict[str, list[Target]]:
    return discover(template.now)


@dataclasses.dataclass(frozen=True)
class Case:
    place: Place
    kind: str
    fault: Fault
    role: Role

    def __str__(self) -> str:
        return f"{self.place}/{self.kind}:{self.fault}" + ("" if self.role is Role.BOTH else f":{self.role}")

    def targets(self, template: Template, repository: str) -> list[Target]:
        if (repository == FORK) != (self.place is Place.FORK):
            return []
        found = kinds_in(template, self.place, self.role.node, repository).get(self.kind, [])
        return [target for target in found if can_hit(self.fault, target, template.now, template.earlier)]


def list_cases(template: Template) -> Iterator[Case]:
    for place in Place:
        repository = FORK if place is Place.FORK else ORIGIN
        for role in (Role.LEADER, Role.FOLLOWER, Role.IDLE) if place in (Place.REPLICA, Place.FORK) else (Role.BOTH,):
            kinds = set(kinds_in(template, place, role.node, repository))
            if place is Place.FORK:
                kinds -= set(kinds_in(template, Place.REPLICA, role.node, ORIGIN))
            faults = [Fault.FLIPPED] if place is Place.SHARED else list(Fault)
            cases = (Case(place, kind, fault, role) for kind in sorted(kinds) for fault in faults)
            yield from (case for case in cases if case.targets(template, repository))


@dataclasses.dataclass
class Plan:
    """The cases of one trial, by repository. A plan without cases is the control."""

    template: Template
    role: Role
    cases: dict[str, Case] = dataclasses.field(default_factory=dict)

    def take(self, case: Case) -> bool:
        if case.role is not self.role or (self.cases and self.role is Role.BOTH):
            return False
        for repository in self.template.repositories:
            if repository not in self.cases and case.targets(self.template, repository):
                self.cases[repository] = case
                return True
        return False


def plan_trials(cases: list[Case], small: Template, wide: Template) -> list[Plan]:
    plans: list[Plan] = []
    for case in cases:
        if not any(plan.take(case) for plan in plans):
            fresh = (Plan(template, case.role) for template in ((wide, small) if case.place is Place.REPLICA else (small,)))
            plans.append(next(plan for plan in fresh if plan.take(case)))
    return plans
