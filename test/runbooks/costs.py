"""What a runbook may cost, in copies of all the objects and LFS files that one node had before it."""

import dataclasses

import sizes
from installation import Installation
from launcher import Failure, need, wait_for

SLACK_BYTES = sizes.INHERITED_BYTES * 3 // 8  # Commits, indexes and the runbook's own pushes. Less than one inherited pack or LFS file.
IDLE_BYTES_PER_SECOND = 100_000  # Heartbeats, the status, and the listings of the bucket.
OVERHEAD = 1.3


@dataclasses.dataclass
class Budget:
    between_nodes: float = 0
    to_bucket: float = 0
    from_bucket: float = 0
    added: float = 0  # To each node, while the runbook runs.
    unshared: int = 0  # The forks that become repositories of their own.


BUDGETS = {
    "replace_node": Budget(between_nodes=1),
    "replace_disk": Budget(between_nodes=1),
    "add_and_remove_node": Budget(between_nodes=3),
    "change_replicas": Budget(between_nodes=5),
    "repair_damage": Budget(between_nodes=1, added=1),
    "recover": Budget(between_nodes=2, to_bucket=1),
    "restore_repository": Budget(between_nodes=2, to_bucket=1, from_bucket=1, added=1, unshared=1),
    "restore_everything": Budget(between_nodes=2, to_bucket=1, from_bucket=3),
    "purge": Budget(),
    "export_and_import": Budget(between_nodes=3, to_bucket=1.5, from_bucket=1.5, unshared=2),
}


def object_bytes(cluster):
    """Of the node that has most."""
    return max(sum(size for path, size in node.files().items() if "/partitions/" in path) for node in cluster.nodes)


def check_costs(cluster, budget, data, in_lfs_bucket, moved, seconds, pushed):
    for kind, count in moved.items():
        # The archive has the files of the LFS bucket too, but only an import sends them between nodes.
        copied = data + (0 if kind == "between_nodes" and budget is not BUDGETS["export_and_import"] else in_lfs_bucket)
        limit = OVERHEAD * getattr(budget, kind) * copied + 2 * (pushed + SLACK_BYTES) + seconds * IDLE_BYTES_PER_SECOND
        need(count <= limit, f"{count} bytes have moved {kind.replace('_', ' ')}, and {limit:.0f} are allowed")
    limit = data + pushed + SLACK_BYTES + OVERHEAD * budget.unshared * sizes.INHERITED_BYTES
    # A replaced replica, and the packs before a repack, go a little later.
    try:
        wait_for(f"the objects of each node to take at most {limit:.0f} bytes", lambda: object_bytes(cluster) <= limit)
    except Failure as failure:
        raise Failure(f"{failure} instead of {object_bytes(cluster)}\n{describe_objects(cluster)}") from None


def describe_objects(cluster: Installation) -> str:
    """The files that may explain a surplus. Each has one of its names."""
    return "\n".join(
        f"{node.name} {size:10} {path.split('/partitions/', 1)[1]}"
        for node in cluster.nodes
        for path, size in sorted(node.files().items())
        if "/partitions/" in path and sizes.INLINE_BYTES < size < 2 * sizes.INHERITED_BYTES
    )
