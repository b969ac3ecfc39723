"""One trial: copies a template, damages it, starts it, runs the destroying steps, and calls the judges."""

import functools
import random
import signal
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import client
from archive_judge import ArchiveJudge
from cases import Case, Place, Plan, Role
from faults import Damage
from launcher import Failure
from processes import Cluster, Node, Product
from programs import GRACE, RefusedError, eventually, refusal_of, require
from replica_judge import ReplicaJudge
from steps import Steps
from subject import Subject
from template import FORK, ORIGIN, copy_tree

CONTROL = "control"


class Trial:
    def __init__(self, plan: Plan, product: Product, folder: Path, seed: int) -> None:
        self.plan, self.folder, self.seed = plan, folder, seed
        copy_tree(plan.template.now, folder)
        self.subjects = self._inflict_all()
        self.hits_archive = any(case.place is Place.ARCHIVE for case in plan.cases.values())
        victim = plan.role.node if plan.cases and not self.hits_archive else 0
        self.cluster = Cluster(product, folder, victim, copy_of=plan.template.cluster)
        content = plan.template.content
        self.steps = Steps(self.cluster, content, seed, insist=not plan.cases)
        self.replicas = ReplicaJudge(self.cluster, content, shares_cluster=plan.role is not Role.BOTH)
        self.archive = ArchiveJudge(self.cluster, content, self.subjects)

    def _note(self, text: str) -> None:
        with (self.folder / "trial.log").open("a") as log:
            print(time.strftime("%T", time.gmtime()), text, file=log)

    def _inflict(self, case: Case, repository: str) -> Damage:
        template, chance = self.plan.template, random.Random(f"{self.seed} {case}")
        targets = case.targets(template, repository)
        target = targets[int(chance.random() * len(targets))]
        self._note(f"{repository}: {case} hits {' '.join(map(str, target))}")
        return Damage(case.fault, target, self.folder, template.earlier, chance, in_place=case.place is Place.SHARED)

    def _inflict_all(self) -> list[Subject]:
        plan = self.plan

        def subject(name: str, case: Case | None, leads: bool, damage: Damage | None) -> Subject:
            return Subject(name, plan.template.partitions[name], str(case or CONTROL), list(plan.template.content.stored), leads, damage)

        if plan.role is not Role.BOTH:
            return [subject(name, case, plan.role is Role.LEADER, self._inflict(case, name)) for name, case in plan.cases.items()]
        case = plan.cases.get(ORIGIN)
        damage = self._inflict(case, ORIGIN) if case else None
        return [subject(ORIGIN, case, True, damage), subject(FORK, case, False, None)]

    def _for_each(self, action: Callable[[Subject], None], at_once: int = 0) -> None:
        with ThreadPoolExecutor(at_once or len(self.subjects)) as pool:
            list(pool.map(action, self.subjects))

    def run(self) -> list[Subject]:
        try:
            with self.cluster:
                self._play()
        except (Failure, RefusedError) as error:
            for subject in self.subjects:
                subject.failures.append(str(error))
        for subject in self.subjects:
            self._note(f"{subject.name}: {subject.failures or subject.outcome}; refused: {subject.refusals}")
        return self.subjects

    def _play(self) -> None:
        victim, idle = self.cluster.victim, self.plan.role is Role.IDLE
        if self.hits_archive:
            self.archive.judge_damaged()
        self._note("starting")
        self.cluster.start(archives=not idle, scrubs=idle)
        destroys = (victim is None or self._comes_up(victim)) and not idle
        if destroys:
            self._destroy()
        self._note("judging the replicas")
        if victim:
            if destroys:
                self._restart_to_scrub(victim)
            self._for_each(functools.partial(self.replicas.judge_victim, victim))
            if any(subject.outcome == "stopped" for subject in self.subjects):
                self.replicas.judge_cure(victim, self.subjects)
        self._for_each(self.replicas.judge_intact)
        if destroys:
            self._expire_and_restore()

    def _comes_up(self, victim: Node) -> bool:
        """False if the process ends. No step can then be misled by its files."""

        def require_decided() -> None:
            if victim.runs():
                victim.request("GET", "/readyz")
                require(self.cluster.status().node(victim)["alive"], "the others do not accept the victim")
                if self.plan.role is Role.BOTH:
                    client.read_refs(victim, ORIGIN, self.subjects[0].pushes)

        refusal_of(lambda: eventually(require_decided, seconds=GRACE))
        return victim.runs()

    def _destroy(self) -> None:
        """Scrubbing is off, so that each step must notice the damage by itself."""
        self.steps.join(self.subjects)
        moves_first = self.seed % 2 == 0
        if moves_first:
            self.steps.move(self.subjects)
        self._note("running the steps")
        self._for_each(self.steps.run_in_repository, at_once=4)
        if not moves_first:
            self._note("moving replicas")
            self.steps.move(self.subjects)

    def _restart_to_scrub(self, victim: Node) -> None:
        if victim.runs():
            victim.stop()
        if victim.exit_status() in (0, -signal.SIGTERM):
            victim.start(self.cluster.join, self.cluster.archive, scrubs=True)

    def _expire_and_restore(self) -> None:
        self._note("waiting for the archive")
        self.archive.await_writer()
        if not self.hits_archive:
            self.steps.age_archive(self.subjects)
        self.cluster.kill()
        self._note("expiring and restoring")
        if not self.hits_archive:
            self.steps.expire(self.subjects)
            self.archive.judge_intact()
        elif not self.archive.judge_damaged():
            self.subjects[0].outcome = "reported"
