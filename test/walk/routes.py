"""A sample for each row of src/http/routes.cc."""

import base64
import dataclasses
import functools
import hashlib
import urllib.parse

import content
import facts
from launcher import wait_for
from nodes import OTHER, SPARE
from samples import At, Loser, Read, Write, route

REASONS = {
    "PUT /api/v1/cluster/replicas": "A change needs five nodes, and gives each a replica. The simulation sends it during faults.",
    "PATCH /api/v1/lfs/bucket": "It needs a bucket, whose moves would meet the fault points. The simulation sends it during faults.",
    "POST /api/v1/cluster/recovery": "It needs a lost majority, and replaces the cluster. test/e2e/recover.sh interrupts it at each step.",
}

API = "/api/v1"
REPOSITORY = API + "/repositories/{repository}.git"
LFS = "/{repository}/info/lfs"
USER = API + "/users/{user}"
NODE = API + "/cluster/nodes/{node}"
MOVES_MAIN = ["+write refs/heads/main"]
SLOW_SIZES = {"100 kB": 100_000, "1 MB": 1_000_000, "10 MB": 10_000_000}
COPIES = [f"+new with {len(content.REFS)} references"]
PUBLIC_KEY = """-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEXArHq6/h//GYO1yLbgkgIdRrDLMd
keQt3h32KiwNalaPdj2o5/UF8EKAzuTrPEDXymW/cu5bbQiPvhBh1DI5pg==
-----END PUBLIC KEY-----
"""


def make(kind, row, expected, body, options):
    """The options are members of the sample, or else arguments of route()."""
    own = {field.name: options.pop(field.name) for field in dataclasses.fields(kind) if field.name in options}
    return kind(row, own.pop("send", None) or route(row, body, **options), expected, **own)


def read(row, shows, body=None, **options):
    return make(Read, row, shows, body, options)


def server_read(row, shows, body=None, **options):
    return read(row, shows, body, at=At.CATALOG, **options)


def write(row, changes, body=None, **options):
    return make(Write, row, changes, body, options)


def catalog_write(row, changes, body=None, **options):
    return write(row, changes, body, **{"at": At.CATALOG, "has_repository": False} | options)


def access_write(row, changes, body=None, **options):
    return catalog_write(row, changes, body, **{"observe": [facts.access], "audit": "access changed"} | options)


def node_write(row, changes, *steps, **options):
    options = {"observe": [facts.spare_node], "loser": Loser.MAY_AGREE} | options
    return catalog_write(row, changes, prepare=[reset_spare, *steps], uses_spare=True, node=str(SPARE), **options)


def slow_writes(row, changes, make_body, **options):
    def send(size, case, node):
        body = make_body(size)

        def pieces():
            yield body[:-100]
            case.values["pause"]()
            yield body[-100:]

        return route(row, pieces(), headers={"Content-Length": str(len(body))}, oid=hashlib.sha256(body).hexdigest())(case, node)

    for name, size in SLOW_SIZES.items():
        yield write(row, changes, send=functools.partial(send, size), variant=f"slow {name}", is_slow=True, **options)


def remember(name, request, *path):
    """A step that keeps a member of the answer as $NAME."""

    def step(case, node):
        value = request(case, node).json()
        for key in path:
            value = value[key]
        case.values[name] = value

    return step


def move_ref(ref, old, new, **parameters):
    return route(f"POST {REPOSITORY}/refs", {"refs": [{"ref": ref, "old": old, "new": new}]}, **parameters)


def add_key(case, node):
    key = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + hashlib.sha256(case.id.encode()).digest()
    return route(f"POST {USER}/keys", {"name": "$id", "key": "ssh-ed25519 " + base64.b64encode(key).decode()})(case, node)


def cookie_of(answer):
    return answer.headers.get_all("Set-Cookie")[-1].partition(";")[0]


def sign_in(case, node):
    answer = route(f"POST {API}/session", headers={"Authorization": "Bearer $token"})(case, node)
    if answer.is_done:
        case.values["cookie"] = cookie_of(answer)
        case.values.setdefault("cookies", []).append(cookie_of(answer))
    return answer


def return_from_provider(case, node):
    begun = route(f"GET {API}/session/provider")(case, node).require()
    asked = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(begun.headers["Location"]).query))
    query = f"state={asked['state']}&code=$id.{asked['nonce']}"
    return route(f"GET {API}/session/callback", query=query, headers={"Cookie": cookie_of(begun)})(case, node)


def await_failed_event(case, _):
    wait_for("a failed event", lambda: facts.get(case, "/webhooks?repository=$repository")["webhooks"][0]["attempts"])


def reset_spare(case, node):
    if SPARE not in case.cluster.nodes:
        case.cluster.add_spare()
    for state in facts.spare_node(case):
        route({"drained": f"DELETE {NODE}/drain", "leaving": f"POST {NODE}/keep"}[state], node=str(SPARE))(case, node).require()


def kill_spare(case, _):
    case.cluster.nodes[SPARE].kill()
    for number, node in case.cluster.nodes.items():
        if number != SPARE:
            wait_for("the loss of the spare node", lambda node=node: not route(f"GET {API}/cluster")(case, node).json()["nodes"][SPARE - 1]["alive"])


CREATE = route(f"POST {API}/repositories", {"name": "$repository"})
FILL = route("POST /{repository}/git-receive-pack", "$first_push", headers={"Quorate-Transaction": "$transaction"})
PUSH = route("POST /{repository}/git-receive-pack", "$push")
FILL_REMOTE = route("POST /{repository}/git-receive-pack", "$first_push", repository="$remote")
PUSH_TO_REMOTE = route("POST /{repository}/git-receive-pack", "$push", repository="$remote")
ADD_TAG = move_ref("refs/tags/v2", None, "$main")
DELETE_SIDE = move_ref("refs/heads/side", "$side", None)
UPLOAD = route(f"PUT {LFS}/objects/{{oid}}", "$lfs_file", oid="$lfs_id")
LOCK = remember("lock", route(f"POST {LFS}/locks", {"path": "large"}), "lock", "id")
CONFIGURE = route(f"PUT {REPOSITORY}/config/{{variable}}", {"values": ["true"]}, variable="receive.denyDeletes")
ADD_CONSUMER = route(f"POST {REPOSITORY}/consumers", {"name": "$id"})
ARCHIVE = route(f"POST {REPOSITORY}/archive", {})
ADD_USER = remember("token", route(f"POST {API}/users", {"name": "$id", "token": "$id"}), "token")
USE_TOKEN = route(f"GET {API}/whoami", headers={"Authorization": "Bearer $token"})
ADD_ROBOT = route(f"POST {API}/users", {"name": "$id-robot", "robot": True})
ADD_SIGNING_KEY = route(f"POST {API}/signing-keys", {"name": "$id", "robot": "$id-robot", "key": PUBLIC_KEY})
ADD_GROUP = route(f"POST {API}/groups", {"name": "$id-group"})
MEMBER = API + "/groups/{group}/members/{user}"
ADD_MEMBER = route(f"PUT {MEMBER}", group="$id-group")
ADD_WEBHOOK = route(f"POST {API}/webhooks", {"name": "$id", "url": "$neighbours/webhook", "scope": "$repository"})
WEBHOOK = API + "/webhooks/{webhook}"
FROM_THE_START = {"repository": "$repository", "from": 1}
REDELIVER = route(f"POST {WEBHOOK}/redeliver", FROM_THE_START)
HOOK = {"event": "update", "query": "scope=$id/", "over_socket": True}
SET_HOOK = route(f"PUT {API}/hooks/{{event}}", {"script": "#!/bin/sh\n"}, **HOOK)
OF_REPOSITORY = "?repository={repository}"
ADD_MIRROR = route(f"POST {API}/mirrors{OF_REPOSITORY}", {"name": "$id", "direction": "pull", "url": "$remote_url", "every_seconds": 86400})
SET_MIRROR = route(f"PATCH {API}/mirrors/{{mirror}}{OF_REPOSITORY}", {"every_seconds": 604800})
SYNC = route(f"POST {API}/mirrors/{{mirror}}/sync{OF_REPOSITORY}", {})
SET_RULE = route(f"PATCH {API}/rules", {"config": [{"name": "pushRule.signed", "values": ["true"]}]}, "scope=$id/")
SET_QUOTA = route(f"PUT {API}/quotas", {"repositories": 7}, "scope=$id/")
ABSENT_ID = "1" * 40
PURGE_ABSENT = route(f"POST {REPOSITORY}/purge", {"objects": [ABSENT_ID]})
DRAIN_SPARE = route(f"POST {NODE}/drain", node=str(SPARE))

AS_DOCUMENT = {"headers": {"Accept": "application/json"}, "variant": "document"}
AGREES = {"loser": Loser.MAY_AGREE}
CONFIGURES = {"audit": "repository configured", **AGREES}
# The leader queues the writes of a branch, so only a push can overtake one.
ON_THE_TIP = {"relayed": True, "rival": PUSH, "loser": Loser.REPEATS}
REDELIVERS = {"prepare": [ADD_WEBHOOK], "observe": [facts.deliveries], **AGREES}
REMOVES_SIDE = {"prepare": [DELETE_SIDE, ARCHIVE], "observe": [facts.side_commit], "rival": move_ref("refs/heads/side", None, "$side"), **AGREES}
# A deletion commits in both partitions.
DELETION = [{"prepare": [ARCHIVE], "at": at, "variant": at.value, **AGREES} for at in (At.REPOSITORY, At.CATALOG)]
OF_MIRRORS = {"observe": [facts.mirrors], "has_repository": True}

GIT = [
    read("GET /{repository}/info/refs?service=git-upload-pack", "$main refs/heads/main"),
    read("GET /{repository}/info/refs?service=git-receive-pack", "$main refs/heads/main"),
    read("POST /{repository}/git-upload-pack", "PACK", "$fetch"),
    read("POST /{repository}/git-upload-pack", "$main", b"0013command=ls-refs0000", headers={"Git-Protocol": "version=2"}, variant="ls-refs"),
    write("POST /{repository}/git-receive-pack", MOVES_MAIN, "$push"),
    catalog_write("POST /{repository}/git-receive-pack", COPIES, "$first_push", repository="$new", variant="creates"),
    read("POST /{repository}/git-upload-archive", "second", "$archive"),
    read("GET /{repository}/raw/{rev}/{path}", "second", rev="main", path="README.md"),
    read("GET /{repository}/archive/{rev}.{format}", "README.md", rev="main", format="zip", prepare=[UPLOAD]),
    read(f"POST {LFS}/authenticate", "href", query="operation=download"),
    read(f"POST {LFS}/objects/batch", "href", {"operation": "download", "objects": [{"oid": "$lfs_id", "size": 13}]}, prepare=[UPLOAD]),
    read(f"GET {LFS}/objects/{{oid}}", "a large file", oid="$lfs_id", prepare=[UPLOAD]),
    write(f"PUT {LFS}/objects/{{oid}}", ["+LFS file"], send=UPLOAD, observe=[facts.lfs], **AGREES),
    read(f"GET {LFS}/locks", "large", prepare=[LOCK]),
    write(f"POST {LFS}/locks", ["+lock"], {"path": "large"}, observe=[facts.lfs]),
    read(f"POST {LFS}/locks/verify", "large", {}, prepare=[LOCK]),
    write(f"POST {LFS}/locks/{{id}}/unlock", ["-lock"], {}, id="$lock", prepare=[LOCK], observe=[facts.lfs], **AGREES),
]

CONTENTS = [
    read(f"GET {REPOSITORY}/refs", "$main"),
    read(f"GET {REPOSITORY}/tree", "$readme"),
    *(read(f"GET {REPOSITORY}/{view}", "second", query="path=README.md") for view in ("file", "blame", "text", "markdown")),
    read(f"GET {REPOSITORY}/commits", "Add main"),
    read(f"GET {REPOSITORY}/refs", "subject", query="details=true", variant="details"),
    read(f"GET {REPOSITORY}/tree", "subject", query="details=true&last_commits=true", variant="details"),
    read(f"GET {REPOSITORY}/commits", "ref_count", query="path=README.md&follow=true&refs=true", variant="details"),
    read(f"GET {REPOSITORY}/diff", "second"),
    read(f"GET {REPOSITORY}/search", "README.md", query="q=second"),
    read(f"GET {REPOSITORY}/search", "README.md", query="q=%5Es.c&regex=true", variant="pattern"),
    read(f"GET {REPOSITORY}/tree", "$readme", query="recursive=true", variant="recursive"),
    read(f"GET {REPOSITORY}/commits", "Add main", query="author=ann&since_unix=1&until_unix=1700000000", variant="filters"),
    read(f"GET {REPOSITORY}/merge-preview", "<<<<<<< $main", query="base=main&rev=clash"),
    read(f"GET {REPOSITORY}/archive", "README.md", query="format=zip", prepare=[UPLOAD]),
    write(f"POST {REPOSITORY}/commits", MOVES_MAIN, {"branch": "main", "message": "m", "files": [{"path": "a", "content": "a"}]}, **ON_THE_TIP),
    write(f"POST {REPOSITORY}/merges", MOVES_MAIN, {"branch": "main", "source": "side"}, **ON_THE_TIP),
    write(
        f"POST {REPOSITORY}/merges",
        MOVES_MAIN,
        {"branch": "main", "old": "$main", "source": "$clash", "squash": True, "resolutions": [{"path": "README.md", "content": "both"}]},
        variant="resolved",
        relayed=True,
        rival=PUSH,
    ),
    write(f"POST {REPOSITORY}/cherry-picks", MOVES_MAIN, {"branch": "main", "commit": "side"}, **ON_THE_TIP),
    write(f"POST {REPOSITORY}/reverts", MOVES_MAIN, {"branch": "main", "commit": "$main"}, **ON_THE_TIP),
    write(f"POST {REPOSITORY}/patches", MOVES_MAIN, {"branch": "main", "patch": "$side_mail"}, **ON_THE_TIP),
    write(f"POST {REPOSITORY}/tags", ["+write refs/tags/v2"], {"tag": "v2", "target": "main", "message": "m"}, relayed=True, rival=ADD_TAG),
    write(f"POST {REPOSITORY}/refs", ["+write refs/tags/v2"], send=ADD_TAG),
    read(f"GET {REPOSITORY}/lfs/files", "$lfs_id", prepare=[UPLOAD]),
    read(f"GET {REPOSITORY}/lfs/files", "$lfs_id", prepare=[UPLOAD], **AS_DOCUMENT),
    read(f"GET {REPOSITORY}/lfs/without-pointers", "bytes", prepare=[UPLOAD]),
    read(f"GET {REPOSITORY}/lfs/locks", "large", prepare=[LOCK]),
    write(f"DELETE {REPOSITORY}/lfs/locks", ["-lock"], query="path=large", prepare=[LOCK], observe=[facts.lfs], **AGREES),
    read(f"GET {REPOSITORY}/import", "$main"),
    write(
        f"PUT {REPOSITORY}/import",
        ["+write HEAD", "+config quorate.import", "+config quorate.importhead"],
        {"state": "finished", "head": "ref: refs/heads/side"},
        **AGREES,
    ),
    catalog_write(f"POST {API}/imports", ["+new with 0 references"], {"name": "$new"}),
]

REPOSITORIES = [
    server_read(f"GET {API}/repositories", "$id"),
    server_read(f"GET {API}/repositories", "$id", query="prefix=$repository&limit=5", variant="prefix"),
    catalog_write(f"POST {API}/repositories", ["+new with 0 references"], {"name": "$new"}),
    catalog_write(f"POST {API}/repositories", ["+new with 0 references"], {"name": "$new", "reuse_name": True}, variant="reuse_name"),
    read(f"GET {REPOSITORY}", "$main", query="refs=100"),
    write(f"PATCH {REPOSITORY}", ["+write HEAD"], {"default_branch": "side"}, **AGREES),
    *(write(f"DELETE {REPOSITORY}", ["-repository"], **step) for step in DELETION),
    read(f"GET {REPOSITORY}/log", "$main"),
    read(f"GET {REPOSITORY}/transactions/{{id}}", "committed", id="$transaction"),
    read(f"GET {REPOSITORY}/config", "denydeletes", prepare=[CONFIGURE]),
    write(f"PUT {REPOSITORY}/config/{{variable}}", ["+config receive.denydeletes"], send=CONFIGURE, **CONFIGURES),
    write(
        f"PATCH {REPOSITORY}/config", ["+config transfer.hiderefs"], {"config": [{"name": "transfer.hideRefs", "values": ["refs/a"]}]}, **CONFIGURES
    ),
    read(f"GET {REPOSITORY}/changes", "refs/tags/v2", query="consumer=$id", prepare=[ADD_CONSUMER, ADD_TAG]),
    read(f"GET {REPOSITORY}/changes", "refs/tags/v2", query="consumer=$id", prepare=[ADD_CONSUMER, ADD_TAG], **AS_DOCUMENT),
    read(f"GET {REPOSITORY}/consumers", "$id", prepare=[ADD_CONSUMER]),
    write(f"POST {REPOSITORY}/consumers", ["+consumer"], send=ADD_CONSUMER, observe=[facts.consumers]),
    write(
        f"POST {REPOSITORY}/consumers/{{consumer}}/ack",
        ["+acknowledged"],
        {"lsn": "$lsn"},
        prepare=[ADD_CONSUMER, remember("lsn", ADD_TAG, "lsn")],
        observe=[facts.consumers],
        **AGREES,
    ),
    write(f"DELETE {REPOSITORY}/consumers/{{consumer}}", ["-consumer"], prepare=[ADD_CONSUMER], observe=[facts.consumers]),
    write(f"POST {REPOSITORY}/gc", ["-side commit"], {"prune_seconds": 0, "without_archive": True}, **REMOVES_SIDE),
    write(f"POST {REPOSITORY}/gc", ["-side commit"], {"prune_seconds": 0, "without_archive": True}, **REMOVES_SIDE, **AS_DOCUMENT),
    write(f"POST {REPOSITORY}/purge", ["-side commit"], {"objects": ["$side_file"]}, **REMOVES_SIDE),
    read(f"POST {REPOSITORY}/purge/check", "$readme", {"objects": ["$readme"]}),
    read(f"GET {REPOSITORY}/purged", ABSENT_ID, early=[PURGE_ABSENT]),
    write(f"POST {REPOSITORY}/purged/lift", ["-purged id"], {"objects": [ABSENT_ID]}, early=[PURGE_ABSENT], observe=[facts.purged], **AGREES),
    read(f"POST {REPOSITORY}/fsck", '"damages":0', {}, is_job=True),
    read(f"POST {REPOSITORY}/archive", '"lsn"', {}, is_job=True),
    write(f"POST {REPOSITORY}/fork", COPIES, {"name": "$new"}, at=At.CATALOG),
    write(f"POST {REPOSITORY}/fork", ["+new with 1 references"], {"name": "$new", "history": False}, at=At.CATALOG, variant="no history"),
    write(f"POST {REPOSITORY}/rename", [*COPIES, "-repository"], {"name": "$new"}, at=At.CATALOG, audit="repository renamed"),
    write(f"POST {REPOSITORY}/restore", COPIES, {"from": "$repository"}, repository="$new", prepare=[ARCHIVE], at=At.CATALOG),
]

ACCESS = [
    server_read(f"GET {API}/whoami", "walker"),
    access_write(
        f"POST {API}/session",
        ["+session"],
        send=sign_in,
        prepare=[ADD_USER, USE_TOKEN],
        observe=[facts.sessions],
        audit="signed in",
        loser=Loser.REPEATS,
    ),
    access_write(
        f"DELETE {API}/session",
        ["-session"],
        headers={"Cookie": "$cookie", "Authorization": None},
        prepare=[ADD_USER, sign_in],
        observe=[facts.sessions],
        audit="signed out",
        **AGREES,
    ),
    server_read(f"GET {API}/session/provider", "^$", status=303),
    access_write(f"GET {API}/session/callback", ["+user"], send=return_from_provider, **AGREES),
    server_read(f"GET {API}/users", "walker"),
    access_write(f"POST {API}/users", ["+user", "+administrator", "+token"], {"name": "$id", "administrator": True, "token": "first"}),
    access_write(f"PATCH {USER}", ["+administrator"], {"administrator": True}, prepare=[ADD_USER], **AGREES),
    access_write(f"DELETE {USER}", ["-user", "-token"], prepare=[ADD_USER]),
    server_read(f"GET {USER}/tokens", "$id", prepare=[ADD_USER]),
    access_write(f"POST {USER}/tokens", ["+token"], {"name": "second"}, prepare=[ADD_USER]),
    access_write(f"DELETE {USER}/tokens/{{token}}", ["-token"], prepare=[ADD_USER]),
    server_read(f"GET {USER}/keys", "ssh-ed25519", prepare=[ADD_USER, add_key]),
    access_write(f"POST {USER}/keys", ["+key"], send=add_key, prepare=[ADD_USER]),
    access_write(f"DELETE {USER}/keys/{{key}}", ["-key"], prepare=[ADD_USER, add_key]),
    access_write(f"POST {USER}/tokens", ["+token"], {"name": "second", "refs": ["refs/heads/a/*"]}, prepare=[ADD_USER], variant="refs"),
    server_read(f"GET {API}/signing-keys", "$id", prepare=[ADD_ROBOT, ADD_SIGNING_KEY]),
    access_write(f"POST {API}/signing-keys", ["+signing key"], send=ADD_SIGNING_KEY, prepare=[ADD_ROBOT]),
    access_write(f"DELETE {API}/signing-keys/{{key}}", ["-signing key"], prepare=[ADD_ROBOT, ADD_SIGNING_KEY]),
    server_read(f"GET {API}/events", "quota.created", query="scope=$id/", prepare=[SET_QUOTA]),
    server_read(f"GET {API}/groups", "$id-group", prepare=[ADD_GROUP]),
    access_write(f"POST {API}/groups", ["+group"], send=ADD_GROUP),
    access_write(f"DELETE {API}/groups/{{group}}", ["-group"], group="$id-group", prepare=[ADD_GROUP]),
    access_write(f"PUT {MEMBER}", ["+member"], send=ADD_MEMBER, prepare=[ADD_USER, ADD_GROUP], **AGREES),
    access_write(f"DELETE {MEMBER}", ["-member"], group="$id-group", prepare=[ADD_USER, ADD_GROUP, ADD_MEMBER]),
    server_read(f"GET {API}/grants", "remote/"),
    access_write(f"PUT {API}/grants", ["+grant"], {"subject": "authenticated", "level": "read", "scope": "$id/"}, **AGREES),
]

INTEGRATIONS = [
    read(f"GET {API}/webhooks{OF_REPOSITORY}", '"waiting":[1-9]', prepare=[ADD_WEBHOOK, REDELIVER]),
    server_read(f"GET {API}/webhooks", "$id", prepare=[ADD_WEBHOOK]),
    access_write(f"POST {API}/webhooks", ["+webhook"], send=ADD_WEBHOOK),
    write(f"POST {WEBHOOK}/redeliver{OF_REPOSITORY}", ["+waiting push"], FROM_THE_START, **REDELIVERS),
    write(f"POST {WEBHOOK}/redeliver", ["+waiting push"], FROM_THE_START, **REDELIVERS),
    write(
        f"POST {WEBHOOK}/skip{OF_REPOSITORY}", ["+skipped event"], prepare=[ADD_WEBHOOK, REDELIVER, await_failed_event], observe=[facts.deliveries]
    ),
    access_write(f"PATCH {WEBHOOK}", ["+webhook with a header"], {"authorization": "Bearer walk"}, prepare=[ADD_WEBHOOK], **AGREES),
    access_write(f"DELETE {WEBHOOK}", ["-webhook"], prepare=[ADD_WEBHOOK]),
    server_read(f"GET {API}/hooks", "$id", prepare=[SET_HOOK]),
    server_read(f"GET {API}/hooks/{{event}}", "/bin/sh", prepare=[SET_HOOK], **HOOK),
    access_write(f"PUT {API}/hooks/{{event}}", ["+hook"], send=SET_HOOK, **AGREES),
    access_write(f"DELETE {API}/hooks/{{event}}", ["-hook"], prepare=[SET_HOOK], **HOOK),
    server_read(f"GET {API}/mirrors", "$id", prepare=[FILL_REMOTE, ADD_MIRROR]),
    access_write(f"POST {API}/mirrors{OF_REPOSITORY}", ["+mirror"], send=ADD_MIRROR, prepare=[FILL_REMOTE], **OF_MIRRORS),
    write(
        f"POST {API}/mirrors/{{mirror}}/sync{OF_REPOSITORY}",
        MOVES_MAIN,
        send=SYNC,
        prepare=[FILL_REMOTE, ADD_MIRROR, SYNC, PUSH_TO_REMOTE],
        relayed=True,
        rival=CONFIGURE,
        loser=Loser.REPEATS,
    ),
    access_write(
        f"PATCH {API}/mirrors/{{mirror}}{OF_REPOSITORY}",
        ["+weekly mirror"],
        send=SET_MIRROR,
        prepare=[FILL_REMOTE, ADD_MIRROR],
        **OF_MIRRORS,
        **AGREES,
    ),
    access_write(f"DELETE {API}/mirrors/{{mirror}}{OF_REPOSITORY}", ["-mirror"], prepare=[FILL_REMOTE, ADD_MIRROR], **OF_MIRRORS, **AGREES),
    server_read(f"GET {API}/rules", "pushrule.signed", query="scope=$id/", prepare=[SET_RULE]),
    access_write(f"PATCH {API}/rules", ["+rule"], send=SET_RULE, observe=[facts.prefix_rules], **AGREES),
    server_read(f"GET {API}/quotas", "$id", prepare=[SET_QUOTA]),
    access_write(f"PUT {API}/quotas", ["+quota"], send=SET_QUOTA, observe=[facts.quotas], **AGREES),
    access_write(f"DELETE {API}/quotas", ["-quota"], query="scope=$id/", prepare=[SET_QUOTA], observe=[facts.quotas]),
    server_read(f"GET {API}/gitlab/check", '"answered":true'),
]

SERVER = [
    *(server_read(f"GET {path}", r"\w") for path in ("/readyz", "/livez", "/", "/-/page.css")),
    *(server_read(f"GET /-/{script}.js", "function") for script in ("page", "browse", "account", "highlight")),
    server_read("GET /metrics", "quorate_transactions_total"),
    server_read(f"GET {API}/openapi.yaml", "operationId: showOpenApi"),
    server_read(f"GET {API}/server", '"has_users":true'),
    server_read(f"GET {API}/cluster", "$id"),
    server_read(f"GET {API}/cluster", "tolerance", query="summary=true&health=true", variant="health"),
    server_read(f"GET {API}/cluster/top", "callers"),
    server_read(f"POST {API}/cluster/init", '"founded":false'),
    server_read(f"POST {API}/cluster/leader", f'"leader":{OTHER}', {"partition": "$partition", "node": OTHER}, is_job=True),
    server_read(f"GET {API}/cluster/room", '"missing_bytes":0'),
    server_read(f"GET {API}/lfs/bucket", '"files_in_bucket":0'),
    server_read(f"POST {API}/lfs/bucket/adopt", "lfs.target is not set", status=400),
    server_read(f"POST {API}/cluster/finalize", "version"),
    server_read(f"GET {API}/cluster/recovery", "majority", status=409),
    server_read(f"GET {API}/cluster/recovery/result", "set_aside"),
    server_read(f"GET {NODE}", '"replicas":[1-9]', node=str(OTHER)),
    server_read(f"POST {NODE}/discard", '"replicas":0', node=str(OTHER)),
    node_write(
        f"POST {API}/cluster/move",
        ["+move"],
        body={"partition": "$partition", "from": OTHER, "to": SPARE},
        observe=[facts.ordered_move],
        has_repository=True,
    ),
    node_write(f"POST {NODE}/drain", ["+drained"]),
    node_write(f"DELETE {NODE}/drain", ["-drained"], DRAIN_SPARE),
    node_write(f"DELETE {NODE}", ["+leaving"]),
    node_write(f"POST {NODE}/keep", ["-leaving"], route(f"DELETE {NODE}", node=str(SPARE))),
    # The status does not show that a node is replaced, but that state ends a drain.
    node_write(f"POST {NODE}/replace", ["-drained"], DRAIN_SPARE, kill_spare),
]

SLOW = [
    *slow_writes("POST /{repository}/git-receive-pack", MOVES_MAIN, content.padded_push),
    *slow_writes(f"PUT {LFS}/objects/{{oid}}", ["+LFS file"], content.noise, observe=[facts.lfs]),
]

SAMPLES = GIT + CONTENTS + REPOSITORIES + ACCESS + INTEGRATIONS + SERVER + SLOW
