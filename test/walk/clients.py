"""Sends one request over HTTP or gRPC, and classifies its answer by what the manual promises for it."""

import dataclasses
import enum
import functools
import json
import os
import re
import subprocess
import sys
import urllib.parse
from pathlib import Path

import description
import launcher
from google.protobuf import descriptor_pb2, message_factory, text_format
from launcher import PATIENCE, Failure

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "test/e2e/gitlab"))
import front  # noqa: E402

GITALY_TOKEN = os.environ["GITALY_TOKEN"] = "the-token-of-the-walk"
# The members in which an RPC with the status OK reports a refusal.
REFUSING_FIELDS = {"pre_receive_error", "commit_error", "create_tree_error", "index_error", "git_error", "resolution_error"}


class Verdict(enum.Enum):
    DONE = "done"
    REFUSED = "refused"  # Nothing was done, and the request is at fault.
    TRY_AGAIN = "try again"  # Nothing was done, and the server is at fault.
    UNKNOWN = "outcome unknown"
    BROKEN = "broken"  # An internal error, or no complete answer.


OF_ERROR_CODE = {
    **dict.fromkeys(["not_leader", "unavailable", "deadline_exceeded", "resource_exhausted", "corruption", "cancelled"], Verdict.TRY_AGAIN),
    "outcome_unknown": Verdict.UNKNOWN,
    "internal": Verdict.BROKEN,
}
OF_GRPC_STATUS = {
    "0": Verdict.DONE,
    **dict.fromkeys(["3", "5", "6", "7", "9", "10", "16"], Verdict.REFUSED),
    **dict.fromkeys(["8", "14"], Verdict.TRY_AGAIN),
}


@dataclasses.dataclass
class Answer:
    verdict: Verdict
    status: int | str
    body: bytes
    headers: object = None

    @property
    def is_done(self):
        return self.verdict == Verdict.DONE

    def require(self):
        if not self.is_done:
            raise Failure(f"a request of the walk itself has failed: {self}")
        return self

    def json(self):
        return json.loads(self.require().body.splitlines()[-1])

    def __str__(self):
        return f"{self.verdict.value} ({self.status} {repr(self.body.strip()[-220:])[2:-1]})"


def judge_report(report):
    """The answer to a push. `ng` has no code, so the words decide who is at fault."""
    if b"outcome unknown" in report:
        return Verdict.UNKNOWN
    if b"ng refs/" in report:
        return Verdict.REFUSED if re.search(rb"missing|failed to update|cannot lock|no repository", report) else Verdict.TRY_AGAIN
    return Verdict.DONE if b"ok refs/" in report else Verdict.BROKEN


def judge_http(status, kind, body):
    if status in (408, 429, 503):
        return Verdict.TRY_AGAIN
    if status >= 500:
        return Verdict.BROKEN if b'"code":"internal"' in body else Verdict.UNKNOWN
    if status >= 400:
        return Verdict.REFUSED
    if kind == "application/x-git-receive-pack-result":
        return judge_report(body)
    last = json.loads(body.splitlines()[-1]) if kind == "application/x-ndjson" and body else {}
    if kind == "application/json" and b'"prune_error"' in body:
        last = {"result": json.loads(body)}
    if error := last.get("error"):
        return OF_ERROR_CODE.get(error["code"], Verdict.REFUSED)
    if last.get("result", {}).get("prune_error"):
        return Verdict.TRY_AGAIN
    return Verdict.DONE


def http(node, method, target, body=None, headers=None, over_socket=False):
    sent = {"Authorization": f"Bearer {node.cluster.token}"} if node.cluster.token and not over_socket else {}
    if isinstance(body, dict):
        body, sent["Content-Type"] = json.dumps(body).encode(), "application/vnd.git-lfs+json" if "/info/lfs/" in target else "application/json"
    elif service := re.search(r"/(git-[a-z-]+)$", target):
        sent["Content-Type"] = f"application/x-{service[1]}-request"
    sent = {name: value for name, value in (sent | (headers or {})).items() if value}
    response = launcher.request(node.http, method, target, body, sent, body_seconds=PATIENCE, unix_socket=node.socket if over_socket else None)
    if not response.status:
        return Answer(Verdict.BROKEN, "no answer", response.body)
    node.cluster.undescribed.update(list(description.check_answer(method, target, sent.get("Accept"), response)))
    return Answer(judge_http(response.status, response.headers.get_content_type(), response.body), response.status, response.body, response.headers)


@functools.cache
def message_classes():
    """The classes of the request and the response, by Service/Method."""
    command = ["protoc", "--proto_path", ROOT / "proto", "--include_imports", "-o/dev/stdout", *(ROOT / "proto/gitaly").glob("*.proto")]
    files = descriptor_pb2.FileDescriptorSet.FromString(subprocess.check_output(command)).file
    classes = message_factory.GetMessages(files)
    return {
        f"{service.name}/{method.name}": (classes[method.input_type[1:]], classes[method.output_type[1:]])
        for file in files
        for service in file.service
        for method in service.method
    }


class WholeCall(front.Call):
    def __init__(self, port, rpc):
        super().__init__(port, rpc)
        self.responses = []

    def on_message(self, message):
        self.responses.append(message)
        return message

    def on_side(self, stream, body):
        was_open, output = self.side, super().on_side(stream, body)
        if self.side and not was_open:
            self.send_side(self.side_input)
            self.send_side(b"")
        return output

    def run(self, requests, confirmation, side_input):
        self.side_input, output = side_input, b""
        for request in requests:
            if callable(request):
                request()
            else:
                self.send(request)
        if not confirmation:
            self.end_requests()
        for piece in self.receive():
            if confirmation and not output and not self.ended:
                self.send(confirmation)
                self.end_requests()
            output += piece
        return output


def grpc(node, rpc, requests, confirmation="", side_input=b""):
    """The messages are in protobuf's text format, and a function among them runs in its turn. `confirmation` follows the first response."""
    request_class, response_class = message_classes()[rpc]
    *encoded, last = (one if callable(one) else text_format.Parse(one, request_class()).SerializeToString() for one in [*requests, confirmation])
    try:
        call = WholeCall(node.grpc.number, rpc)
        output = call.run(encoded, last, side_input)
    except OSError as error:
        return Answer(Verdict.BROKEN, "no answer", repr(error).encode())
    except front.CallFailed:
        status, text = call.status.get(b"grpc-status", b"none").decode(), urllib.parse.unquote_to_bytes(call.status.get(b"grpc-message", b""))
        return Answer(OF_GRPC_STATUS.get(status, Verdict.UNKNOWN if b"outcome unknown" in text else Verdict.BROKEN), f"gRPC {status}", text)
    responses = [response_class.FromString(response) for response in call.responses]
    if not side_input:
        output = " ".join(text_format.MessageToString(response, as_one_line=True, as_utf8=False) for response in responses).encode()
    if rpc.endswith(("/PostReceivePack", "/SSHReceivePack")):
        return Answer(judge_report(output), "gRPC 0", output)
    refuses = any(field.name in REFUSING_FIELDS for response in responses for field, _ in response.ListFields())
    return Answer(Verdict.REFUSED if refuses else Verdict.DONE, "gRPC 0", output)
