"""The runbooks that repair, restore, export or erase data. Each begins and ends with three healthy nodes."""

import shutil
import tempfile
import time
from pathlib import Path

import sizes
from comparison import compare_export, compare_nothing_forbidden, compare_repository, files_with
from installation import Node
from launcher import need, wait_for
from programs import git, references

FOLDER_NUMBERS = 2**40  # The folder of a replica has its partition's number plus a multiple of this.


def damage(company, node, partition, pattern):
    """Spoils the largest such file of a stopped node, and with it all its hard links."""
    folders = [one for one in (node.data / "partitions").glob("[0-9]*") if int(one.name) % FOLDER_NUMBERS == partition]
    file = max((file for folder in folders for file in folder.glob(pattern)), key=lambda file: file.stat().st_size)
    content, kind = bytearray(file.read_bytes()), company.random.choice(["flip", "cut", "delete"])
    file.chmod(0o600)
    if kind == "flip":
        content[int(company.random.random() * len(content))] ^= 0x10
        file.write_bytes(content)
    elif kind == "cut":
        file.write_bytes(content[:-100])
    else:
        file.unlink()


def partition_of(cluster, name):
    return cluster.any_node().api(f"/repositories/{name}")["partition"]


def repair_damage(company):
    cluster, node = company.cluster, company.cluster.any_node()
    with company.clients_pushing():
        cluster.follow("nodes", "quorate cluster health --wait --stop ID", {"ID": node.id()})
        node.stop()
        for pattern in ["objects/pack/*.pack", *([] if cluster.has_lfs_bucket else ["lfs/*/*"])]:
            for name in company.random.sample(["team/art", "team/tool", "bob/tool", "platform/sha256"], 2):
                damage(company, node, partition_of(cluster, name), pattern)
        node.start(takes_clients=False)  # The request that meets the damage may fail.
        for name in company.repositories:

            def is_repaired(name=name):
                return cluster.follow("disk_failures", "quorate repo fsck NAME", {"NAME": name}, statuses=(0, 1)).returncode == 0

            wait_for(f"the repair of {name}", is_repaired)
        cluster.await_health()
        node.take_clients()
    need("damaged" in node.new_log(), "the node has not reported the damage")


def restore_repository(company):
    cluster = company.cluster
    with company.clients_pushing():
        # An overwritten repository with pushes of all sizes, whose copy takes its place.
        art = company["team/art"]
        art.push(cluster.any_node(), ref="refs/heads/draft")
        lsn = cluster.any_node().api("/repositories/team/art/log")["events"][0]["lsn"]
        cluster.follow("restoring", "quorate repo log team/tool", {"team/tool": art.name}, says=str(lsn))
        before = art.copy_as("team/art-before")
        art.push_refs(cluster.any_node(), {"refs/heads/draft": ""})
        cluster.await_archive()
        cluster.follow("restoring", "quorate repo restore team/tool --lsn 41 --as team/tool-before", {"team/tool": art.name, "41": lsn})
        check_restored(company, before)
        company.delete(art.name)
        company.rename(before.name, art.name)
        cluster.shell("quorate repo consumer create team/art indexer")

        # A deleted fork, and a deleted repository that had a purge.
        deleted = {name: company[name].copy_as(f"{name}-before") for name in ("bob/tool", "site/1")}
        moment = int(time.time()) + 1
        wait_for("the next second", lambda: time.time() > moment + 1)
        for name, copy in deleted.items():
            company.delete(name)
            cluster.follow("restoring", "quorate backup list /mnt/backup/quorate", encrypted_archive(cluster), says=name)
            values = {"team/tool": name, "2026-12-18 17:00": time.strftime("%F %T", time.gmtime(moment))}
            cluster.follow("restoring", "quorate repo restore team/tool --until '2026-12-18 17:00' --as team/tool-before", values)
            check_restored(company, copy)
            company.rename(copy.name, name)


def check_restored(company, repository):
    company.cluster.follow("restoring", "quorate repo fsck team/tool-before", {"team/tool-before": repository.name})
    compare_repository(company.cluster, company.add(repository))


def encrypted_archive(cluster):
    return {"/mnt/backup/quorate": f"{cluster.archive_options()} --key-file backup.key"}


def restore_everything(company):
    cluster = company.cluster
    with company.clients_pushing():
        cluster.await_archive()
        cluster.follow("backup", "quorate backup verify /mnt/backup/quorate --scratch /var/tmp", encrypted_archive(cluster) | {"/var/tmp": "."})
    company.change_staff()
    cluster.await_archive()
    for node in cluster.nodes:
        node.lose()
    first = Node(cluster)
    values = encrypted_archive(cluster)
    cluster.begin_archive()
    values["/var/lib/quorate"] = f"{first.data}{cluster.lfs_options()}"
    cluster.follow("restoring", "sudo -u quorate quorate restore /mnt/backup/quorate --data /var/lib/quorate", values)
    first.start()
    with company.clients_pushing():
        cluster.grow_to(3)


def export_and_import(company):
    cluster, nodes = company.cluster, company.random.sample(company.cluster.nodes, 3)
    of_archive, of_nodes = cluster.folder / "rescue-2", cluster.folder / "rescue"
    with company.clients_pushing():
        partitions = [partition_of(cluster, name) for name in ("ann/tool", "site/1")]
    cluster.await_archive()
    values = {"/mnt/backup/quorate": cluster.archive_options(), "/srv/rescue-2": of_archive, " --until 12h": ""}
    cluster.follow("exporting", "quorate export /mnt/backup/quorate --to /srv/rescue-2 --key-file backup.key --until 12h", values)
    compare_export(company, of_archive)

    # One damaged disk, and then a majority of intact ones.
    for node in nodes:
        node.kill()
    for partition in partitions:
        damage(company, nodes[0], partition, "objects/pack/*.pack")
    for node in nodes:
        values, statuses = {"/var/lib/quorate": node.data, "/srv/rescue": f"{of_nodes}{cluster.lfs_options()}"}, (0, 1) if node is nodes[0] else (0,)
        cluster.follow("exporting", "quorate export /var/lib/quorate --to /srv/rescue", values, statuses=statuses)
        for name, repository in company.repositories.items():
            for folder in of_nodes.glob(f"{name}.git%incomplete"):
                compare_nothing_forbidden(repository, folder)
                shutil.rmtree(folder)
        shutil.rmtree(node.data)
    compare_export(company, of_nodes)

    cluster.found()
    cluster.follow("exporting", "quorate repo import /srv/rescue", {"/srv/rescue": company.random.choice([of_archive, of_nodes])})
    for repository in company.repositories.values():
        repository.former_names, repository.purged = [], set()
    company.configure()


def purge(company):
    """A secret is pushed as a file and as an LFS file, archived, and inherited by a fork."""
    cluster, number = company.cluster, 1 + sum(name.startswith("site/") for name in company.repositories)
    contents = [company.random.randbytes(company.random.choice([2000, 2 * sizes.INLINE_BYTES])) for _ in range(2)]
    secrets = [content[100:132] for content in contents]  # Git stores random bytes as they are.
    with company.clients_pushing():
        site = company.create(f"site/{number}")
        site.push(cluster.any_node(), 2 * sizes.INLINE_BYTES)
        site.push_files(cluster.any_node(), {"config/secret.env": contents[0], "page": b"text"}, contents[1])
        site.push(cluster.any_node())
        fork = company.fork(site.name, f"ann/site-{number}")
        cluster.await_archive()
        if cluster.has_lfs_bucket:  # The cache has the secret then.
            compare_repository(cluster, site)
        for secret in secrets:
            need(any(list(files_with([secret], node)) for node in cluster.nodes), "the search does not find a secret before its purge")
        purge_from(cluster, site, says=fork.name)
        purge_from(cluster, fork)
    company.secrets += secrets


def purge_from(cluster, repository, says=""):
    url, name = {"https://git.example.org/team/tool.git": cluster.any_node().url(repository.name)}, {"team/tool": repository.name}
    with tempfile.TemporaryDirectory(dir=cluster.folder) as parent:
        cluster.follow("purging", "git clone --mirror https://git.example.org/team/tool.git", url, cwd=parent)
        [clone], ids = Path(parent).iterdir(), Path(parent, "ids")
        search = "git --git-dir=. log --all --full-history -m --format= --raw --no-abbrev --no-renames --diff-filter=AM -- config/secret.env"
        cluster.follow("purging", f"{search} | cut -d' ' -f4 | sort -u >../ids", cwd=clone)
        [blob], [lfs_id] = ids.read_text().split(), repository.lfs_files
        cluster.follow("purging", "quorate lfs list team/tool", name, says=lfs_id)
        ids.write_text(f"{blob}\n{lfs_id}\n")
        rewrite = "git --git-dir=. filter-repo --invert-paths --path config/secret.env --replace-refs delete-no-add"
        cluster.follow("purging", rewrite, {"config/secret.env": "config/secret.env --path cover.psd"}, cwd=clone)
        cluster.follow("purging", "git --git-dir=. push --mirror https://git.example.org/team/tool.git", url, cwd=clone)
        for expected in (says, f"{repository.name} has no such object"):
            cluster.follow("purging", "quorate repo purge team/tool $(cat ../ids)", name, says=expected, cwd=clone)
        repository.forbidden |= {blob, *repository.refs.values()}
        repository.forbidden_lfs_files.add(lfs_id)
        repository.purged |= {blob, lfs_id}
        repository.refs, repository.lfs_files = references(clone), {}
        git(repository.folder, "fetch", clone, *repository.refs)
