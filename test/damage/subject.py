"""One repository during a trial: what it must contain, and what has happened to it."""

import contextlib
import dataclasses
from collections.abc import Iterator

from content import Push
from faults import Damage
from launcher import Failure
from programs import RefusedError


@dataclasses.dataclass
class Subject:
    name: str
    partition: int
    case: str
    pushes: list[Push]  # All that were acknowledged.
    victim_leads: bool
    damage: Damage | None
    outcome: str = "whole"
    failures: list[str] = dataclasses.field(default_factory=list)
    refusals: dict[str, str] = dataclasses.field(default_factory=dict)  # By step.

    @contextlib.contextmanager
    def failing_as(self, heading: str) -> Iterator[None]:
        """Records a failure and goes on, so that one trial shows every promise that the fault breaks."""
        try:
            yield
        except (Failure, RefusedError) as error:
            self.failures.append(f"{heading}: {self.name}: {error}")
