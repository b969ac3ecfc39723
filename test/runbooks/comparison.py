"""Compares a cluster, or an export, with all that was acknowledged."""

import contextlib
import hashlib
import tempfile
from pathlib import Path

import clients
from expectations import is_whole, last_line, mending_in
from launcher import need
from programs import git, references, run
from repository import MAIN, lfs_path

RESERVED_NAME, PREPARED_NAME = "team/gone", "team/planned"
# Lists of the API, and the members of their items that no runbook may change. None stands for all.
SETTINGS = {
    "/users": ("users", ["name", "administrator", "groups", "suspended"]),
    "/users/backend/tokens": ("tokens", ["name", "scope", "refs"]),
    "/signing-keys": ("signing_keys", None),
    "/events?scope=team/gone": ("events", None),
    "/repositories?prefix=empty": ("repositories", ["name", "created_unix"]),
    "/groups": ("groups", None),
    "/grants": ("grants", None),
    "/rules?scope=team/": ("config", None),
    "/quotas": ("quotas", ["scope", "total_bytes"]),
    "/webhooks": ("webhooks", ["name", "url", "scope", "feed"]),
    "/mirrors": ("mirrors", ["repository", "name", "url", "every_seconds"]),
    "/repositories/empty/config": ("config", None),
    "/repositories/team/tool/config": ("config", None),
    "/repositories/team/art/consumers": ("consumers", ["name"]),
    "/repositories/team/art.git/lfs/locks": ("locks", None),
}


def need_same(found, expected, what):
    """Of two sets or dictionaries."""
    found, expected = (set(one.items() if isinstance(one, dict) else one) for one in (found, expected))
    need(found == expected, f"{what}: {sorted(expected - found)[:5]} is missing, and {sorted(found - expected)[:5]} is unexpected")


def lfs_request(node, name, route, body):
    return clients.http(node, "POST", f"/{name}.git/info/lfs/{route}", body).json()


def read_settings(node):
    clients.http(node, "GET", "/api/v1/repositories/absent")  # Passes a read barrier of the catalog.
    return {
        path: [{key: item[key] for key in keys or item} for item in node.api(path)[kind] if item.get("type") != "feed.restored"]
        for path, (kind, keys) in SETTINGS.items()
    }


def compare_content(repository, url):
    """Uses only Git and git-lfs. The fetch checks every object, and that the history is complete."""
    with tempfile.TemporaryDirectory(dir=repository.folder.parent) as name:
        clone, visible = Path(name), repository.visible_refs()
        repository.create_empty(clone)
        hidden = [f"{oid}:{ref}" for ref, oid in repository.refs.items() if ref not in visible]
        listed = [line.split("\t") for line in git(clone, "ls-remote", "--symref", url).splitlines()]
        need_same({ref: oid for oid, ref in listed if ref != "HEAD" and not ref.endswith("^{}")}, visible, f"the references of {url}")
        if repository.refs:
            need([f"ref: {repository.head}", "HEAD"] in listed, f"{url} has another HEAD")
            git(clone, "fetch", "--quiet", url, "refs/*:refs/*", *hidden)
        if repository.lfs_files:
            git(clone, "-c", f"remote.origin.url={url}", "lfs", "fetch", "--all", "origin")
            fetched = {hashlib.sha256(file.read_bytes()).hexdigest() for file in clone.glob("lfs/objects/*/*/*")}
            need_same(fetched, repository.lfs_files.keys(), f"the LFS files of {url}")
        for oid in repository.forbidden:
            refusal = run("git", "-C", clone, "fetch", url, oid, statuses=(1, 128)).stderr
            need("not our ref" in refusal, f"{url} does not deny that it has {oid}: {refusal}")


def compare_nothing_forbidden(repository, folder):
    """For an export, whole or not."""
    stored = set(git(folder, "cat-file", "--batch-all-objects", "--batch-check=%(objectname)").split())
    leaked = (stored & repository.forbidden) | {oid for oid in repository.forbidden_lfs_files if lfs_path(folder, oid).exists()}
    need(not leaked, f"{folder} has {leaked}")


def compare_export(company, folder):
    need_same({str(path.relative_to(folder))[:-4] for path in folder.rglob("*.git")}, company.repositories.keys(), f"the names in {folder}")
    for name, repository in company.repositories.items():
        path = folder / f"{name}.git"
        need_same(references(path), repository.refs, f"the references of {path}")
        compare_content(repository, f"file://{path}")
        compare_nothing_forbidden(repository, path)


def compare_repository(cluster, repository):
    for node in cluster.nodes:
        for name in (repository.name, *repository.former_names):
            found = node.api(f"/repositories/{name}?refs=10000")
            need((found["name"], found["head"]) == (repository.name, f"ref: {repository.head}"), f"{node.name} has another repository as {name}")
            need_same({ref["ref"]: ref["id"] for ref in found["refs"]}, repository.refs, f"the references of {name} on {node.name}")
    node = cluster.nodes[-1]  # The one that a runbook has started last.
    compare_content(repository, node.url(repository.name))
    if repository.purged:
        need_same(set(node.api(f"/repositories/{repository.name}.git/purged")["objects"]), repository.purged, f"the purge list of {repository.name}")
    for oid in repository.forbidden_lfs_files:
        status = clients.http(node, "GET", f"/{repository.name}.git/info/lfs/objects/{oid}").status
        need(status == 404, f"{node.name} answers {status} for the LFS file {oid} of {repository.name}")


def compare_access(company, node):
    for path, found in read_settings(node).items():
        need(found and found == company.settings[path], f"{node.name} answers {path} with {found} instead of {company.settings[path]}")
    for token, expected in (company.rights | {company.suspended_token: [403, 403]}).items():
        targets = (f"/team/tool.git/info/refs?service=git-{service}-pack" for service in ("upload", "receive"))
        found = [clients.http(node, "GET", target, headers={"Authorization": f"Bearer {token}"}).status for target in targets]
        need(found == expected, f"{node.name} answers a developer with {found} instead of {expected}")


def compare_free_names(node):
    """The first request of a push creates no repository."""
    reserved, prepared = (clients.http(node, "GET", f"/{name}.git/info/refs?service=git-receive-pack") for name in (RESERVED_NAME, PREPARED_NAME))
    need(b"is reserved" in reserved.body, f"{node.name} does not reserve {RESERVED_NAME}: {reserved.body[:200]}")
    need(prepared.status == 200, f"{node.name} refuses a push to {PREPARED_NAME}: {prepared.body[:200]}")


def compare_rules(tool, node):
    for commit, reason in [(f"{tool.refs[MAIN]}~", "protected"), (tool.commit(MAIN, {"key.pem": b"key"})[0], "key.pem")]:
        refusal = run("git", "-C", tool.folder, "push", "--no-verify", node.url(tool.name), f"+{commit}:{MAIN}", statuses=(1,)).stderr
        need("remote rejected" in refusal and reason in refusal, f"{node.name} does not name its rule: {refusal}")


def files_with(secrets, node):
    for path in node.files():
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            content = Path(path).read_bytes()
            if any(secret in content for secret in secrets):
                yield path


def compare_served(company):
    """Needs only a majority."""
    cluster = company.cluster
    for node in cluster.nodes:
        compare_access(company, node)
        compare_free_names(node)
        need_same({one["name"] for one in node.api("/repositories")["repositories"]}, company.repositories.keys(), f"the names on {node.name}")
    for repository in company.repositories.values():
        compare_repository(cluster, repository)
    compare_rules(company["team/tool"], cluster.any_node())


def compare(company):
    cluster = company.cluster
    compare_served(company)
    # The order decides which repositories sleep during the next runbook.
    for name in company.random.sample(list(company.repositories), len(company.repositories)):
        report = clients.http(cluster.any_node(), "POST", f"/api/v1/repositories/{name}/fsck", {}).body.decode()
        need(is_whole(report, 3), f"{name} is not whole on all nodes: {last_line(report)}")
    for node in cluster.nodes:  # Replication would hide that a runbook has left a damaged replica.
        need(not (event := mending_in(node.new_log())), f"{node.name} could not use its own data: {event}")
        need(not (paths := list(files_with(company.secrets, node))), f"a purged secret is in {paths}")
    company.use_mirrors()
    need_same(references(company.mirror_target), company["team/old"].refs, "the references of the push mirror")
