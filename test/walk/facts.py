"""Reads the state that a write can change, as short texts. An event of a history is a fact too, so a repeat shows."""

import clients
from nodes import LEADER, SPARE


def get(case, path, headers=None):
    """Returns an empty object after 401 and 404."""
    answer = clients.http(case.cluster.nodes[LEADER], "GET", case.fill("/api/v1" + path), headers=case.fill(headers))
    return {} if answer.status in (401, 404) else answer.json()


def repositories(case):
    """Comes first: a node passes a read barrier of the catalog before it reports a name as unknown."""
    get(case, "/repositories/absent.git")
    for key in ("new", "pool") if case.sample.is_rpc else ("new",):
        if found := get(case, f"/repositories/${key}.git?refs=100"):
            yield f"{key} with {len(found['refs'])} references"
    if case.has_repository and get(case, "/repositories/$repository.git").get("name") == case.values["repository"]:
        yield "repository"
        events = get(case, "/repositories/$repository.git/log")["events"]
        yield from (f"{'write' if event['new'] else 'delete'} {event['ref']}" for event in events if event["lsn"] > events[-1]["lsn"])
        yield from (f"config {variable['name']}" for variable in get(case, "/repositories/$repository.git/config")["config"])


def consumers(case):
    for consumer in get(case, "/repositories/$repository.git/consumers")["consumers"]:
        yield "consumer"
        if consumer["acknowledged"] > consumer["created"]:
            yield "acknowledged"


def transactions(case):
    """Needs a consumer, which also sees the changes of hidden references."""
    answer = clients.http(case.cluster.nodes[LEADER], "GET", case.fill("/api/v1/repositories/$repository.git/changes?consumer=$id"))
    return ["transaction"] * len(answer.require().body.splitlines())


def lfs(case):
    yield from ("lock" for _ in get(case, "/repositories/$repository.git/lfs/locks")["locks"])
    yield from ("LFS file" for _ in get(case, "/repositories/$repository.git/lfs/files")["result"]["files"])


def side_commit(case):
    return ["side commit"] if get(case, "/repositories/$repository.git/commits?rev=$side") else []


def purged(case):
    return ["purged id"] * len(get(case, "/repositories/$repository.git/purged")["objects"])


def deliveries(case):
    for webhook in get(case, "/webhooks?repository=$repository")["webhooks"]:
        yield from ["waiting push"] * webhook["waiting"] + ["skipped event"] * webhook["refused"]


def listed(case, kind):
    return [item for item in get(case, f"/{kind}")[kind] if case.id in str(item)]


def access(case):
    for user in listed(case, "users"):
        yield from ["user"] + ["administrator"] * user["administrator"] + ["member"] * len(user["groups"])
        for kind in ("token", "key"):
            yield from [kind] * len(get(case, f"/users/$id/{kind}s")[f"{kind}s"])
    for kind in ("group", "grant", "webhook", "hook"):
        yield from [kind] * len(listed(case, f"{kind}s"))
    yield from ("signing key" for key in get(case, "/signing-keys")["signing_keys"] if key["name"] == case.id)
    yield from ("webhook with a header" for webhook in listed(case, "webhooks") if webhook["has_authorization"])


def mirrors(case):
    for mirror in listed(case, "mirrors"):
        yield from ["mirror"] + ["weekly mirror"] * (mirror["every_seconds"] == 604800)


def quotas(case):
    return ["quota"] * len(listed(case, "quotas"))


def prefix_rules(case):
    return ["rule"] * len(get(case, "/rules?scope=$id/")["config"])


def sessions(case):
    """No request lists sessions, so this finds only those whose cookie has arrived."""
    return ["session" for cookie in case.values.get("cookies", []) if get(case, "/whoami", {"Cookie": cookie, "Authorization": None}).get("session")]


def spare_node(case):
    node = next(node for node in get(case, "/cluster")["nodes"] if node["id"] == SPARE)
    return [state for state in ("drained", "leaving") if node[state]]


def ordered_move(case):
    return ["move"] if case.cluster.group(case.values["partition"])["move"] else []
