"""Case: the names, the repository and the state of one write, or of the reads that share a repository."""

import collections
import hashlib
import re
import threading
from concurrent.futures import Future

import content
import facts
import routes
import rpcs
from google.protobuf import text_encoding
from nodes import LEADER, META
from samples import At, Write


def in_background(function, *arguments):
    future = Future()

    def run():
        try:
            future.set_result(function(*arguments))
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future


def name_values(name, sample):
    digest = hashlib.sha256(name.encode()).hexdigest()
    paths = {"repository": name, "new": f"{name}-new", "pool": f"@pools/{digest[:2]}/{digest[2:4]}/{digest}"}
    if sample.is_pool:
        paths["repository"], paths["pool"] = paths["pool"], paths["repository"]
    values = {}
    for key, path in paths.items():  # As a name, and in capitals as a message of Gitaly.
        storage = "second" if key == "new" else "default"
        values[key] = f"gitlab/{storage}/{path}" if sample.is_rpc else path
        values[key.upper()] = f'{{storage_name: "{storage}" relative_path: "{path}.git" gl_repository: "project-1"}}'
    return values | {"id": name, "remote": f"remote/{name}", "transaction": digest[:32]}


class Case:
    def __init__(self, cluster, number, samples):
        self.cluster, self.samples, self.sample = cluster, samples, samples[0]
        self.id, self.writes = f"case{number:03}", isinstance(self.sample, Write)
        self.protocol = rpcs if self.sample.is_rpc else routes
        self.has_repository = not self.writes or self.sample.has_repository
        self.values = content.values() | name_values(self.id, self.sample)
        self.values |= {"neighbours": cluster.neighbours.url, "walker": cluster.token}
        self.values["remote_url"] = f"http://{cluster.nodes[LEADER].http}/remote/{self.id}.git"
        self.before = self.audited_before = None
        self.expected = sorted(self.sample.changes) if self.writes else []

    @property
    def partition(self):
        return {At.CATALOG: META, At.REPOSITORY: self.values.get("partition"), At.NEW: self.values.get("new_partition")}[self.sample.at]

    def fill(self, template):
        """Replaces each $NAME. Alone it keeps the type of its value, and within a text, bytes are escaped for protobuf."""
        if isinstance(template, dict):
            return {key: self.fill(value) for key, value in template.items()}
        if isinstance(template, list):
            return [self.fill(value) for value in template]
        if not isinstance(template, str):
            return template
        if re.fullmatch(r"\$\w+", template):
            return self.values[template[1:]]
        return re.sub(r"\$(\w+)", lambda found: self.text_of(found[1]), template)

    def text_of(self, name):
        value = self.values[name]
        return text_encoding.CEscape(value, False) if isinstance(value, bytes) else str(value)

    def do(self, *steps):
        """Runs each step once, through the leader."""
        for step in dict.fromkeys(steps):
            if answer := step(self, self.cluster.nodes[LEADER]):
                answer.require()

    def create(self):
        if self.has_repository:
            self.do(self.protocol.CREATE)
            self.values["partition"] = self.cluster.api("GET", self.fill("/repositories/$repository.git"))["partition"]
        self.do(*(step for sample in self.samples for step in sample.early))

    def prepare(self):
        if self.has_repository:
            self.do(self.protocol.FILL)
        self.do(*(step for sample in self.samples for step in sample.prepare))
        if self.writes:
            self.note_state()

    def start(self, node, sample=None):
        return in_background((sample or self.sample).send, self, node)

    def observe(self):
        observers = [facts.repositories, *self.sample.observe]
        return collections.Counter(fact for observer in observers for fact in observer(self))

    def audited(self):
        return sum(self.id in str(event) for _, event in self.cluster.events(self.sample.audit))

    def note_state(self):
        self.before, self.audited_before = self.observe(), self.audited()

    def changes(self):
        now = self.observe()
        return sorted([f"+{fact}" for fact in (now - self.before).elements()] + [f"-{fact}" for fact in (self.before - now).elements()])
