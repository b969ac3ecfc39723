"""Takes a repository from a template to its deletion, and survives the loss of a node. See ../README.md."""

import os
import secrets
import sys
import time
from collections import deque
from collections.abc import Callable
from functools import partial

import httpx
from quorate_client import AuthenticatedClient, models
from quorate_client.api.access import create_token, show_caller
from quorate_client.api.browsing import show_text
from quorate_client.api.consumers import acknowledge, create_consumer, show_changes
from quorate_client.api.repositories import delete_repository, fork, repack, restore
from quorate_client.api.writing import commit_files, merge
from quorate_client.types import Response

SERVERS = deque(os.environ["QUORATE_SERVERS"].split(","))
TOKEN = os.environ["QUORATE_TOKEN"]
type Request[T] = Callable[..., Response[T | models.ErrorAnswer]]


class Refused(Exception):
    """The arguments are the code and the message of the error."""


def call[T](request: Request[T], token: str = TOKEN) -> T:
    """Sends the request to one node after the other, until the answer is final."""
    for _ in range(120):
        try:
            with AuthenticatedClient(SERVERS[0], token, headers={"Accept": "application/json"}, timeout=httpx.Timeout(600, connect=5)) as client:
                response = request(client=client)
            if not isinstance(response.parsed, models.ErrorAnswer):
                assert response.parsed is not None
                return response.parsed
            reason = response.parsed.error.message
            if response.status_code not in (408, 429, 500, 503):
                raise Refused(response.parsed.error.code, reason)
        except httpx.TransportError as error:
            reason = repr(error)
        print(f"leaving {SERVERS[0]}: {reason}", flush=True)
        SERVERS.rotate(-1)
        time.sleep(1)
    raise TimeoutError("no node has served the request")


def write[T](request: Request[T], token: str = TOKEN) -> T:
    """All attempts have the same transaction id, so the write lands once."""
    return call(partial(request, quorate_transaction=secrets.token_hex(16)), token)


def attempt[T](request: Request[T], code: str) -> bool:
    """Returns False for the refusal that an earlier attempt causes if its answer was lost."""
    try:
        call(request)
    except Refused as refusal:
        if refusal.args[0] != code:
            raise
        return False
    return True


def mint_token(repository: str) -> str:
    """Each attempt takes a new name. A token whose answer was lost expires unused."""
    user = call(show_caller.sync_detailed).user or sys.exit("the server has no users")
    body = partial(models.CreateTokenBody, scope=repository, level=models.Level.WRITE, refs=["refs/heads/agent"], expires_unix=int(time.time()) + 600)
    return call(lambda client: create_token.sync_detailed(user, client=client, body=body(f"agent-{secrets.token_hex(8)}"))).token


template, name = sys.argv[1], f"apps/{secrets.token_hex(8)}"
write(partial(fork.sync_detailed, template, body=models.ForkBody(name, history=False)))
attempt(partial(create_consumer.sync_detailed, name, body=models.CreateConsumerBody("indexer")), "already_exists")
agent = mint_token(name)
print(f"forked {template} to {name}", flush=True)

for step in range(1, 11):
    files = [models.FileAction(path="notes.md", content=f"Step {step}\n")]
    commit = models.NewCommit(branch="agent", start="main", message=f"Take step {step}", files=files)
    print("committed", write(partial(commit_files.sync_detailed, name, body=commit), agent).commit, flush=True)
print("merged", write(partial(merge.sync_detailed, name, body=models.NewMerge(branch="main", source="agent"))).commit)

changes = call(partial(show_changes.sync_detailed, name, consumer="indexer")).changes
call(partial(acknowledge.sync_detailed, name, "indexer", body=models.AcknowledgeBody(changes[-1].lsn)))
print("indexed", sum(len(change.refs) for change in changes), "updates")
print("repacked", call(partial(repack.sync_detailed, name, body=models.RepackBody())).objects, "objects")

copy = f"{name}-restored"
attempt(partial(delete_repository.sync_detailed, name), "not_found")
while not attempt(partial(restore.sync_detailed, copy, body=models.RestoreBody(name)), "already_exists"):
    attempt(partial(delete_repository.sync_detailed, copy), "not_found")  # A lost node may have left it unfinished.
print("restored", call(partial(show_text.sync_detailed, copy, path="notes.md")).text, end="")
attempt(partial(delete_repository.sync_detailed, copy), "not_found")
print("deleted", name)
