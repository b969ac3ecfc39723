"""What the product still gets wrong. An entry excuses one symptom of some samples under some conditions."""

import dataclasses
import re


@dataclasses.dataclass
class Limit:
    cause: str
    conditions: list[str]
    samples: list[str]
    symptom: str  # A pattern for the beginning of the finding.

    def covers(self, condition, sample, finding):
        return condition in self.conditions and sample in self.samples and re.match(self.symptom, finding)


LIMITS = [
    Limit(
        "It asks each replica for its own checksum, so no other one can answer for a replica that does not serve.",
        ["stalled_apply", "lagging_replica", "leaving_replica", "removed_replica"],
        ["PraefectInfoService/RepositoryReplicas"],
        "not served: .*no checksum of node",
    ),
]
