"""The sizes at which the server takes another path. They are read from its source, so the data follows a change."""

import re

from clients import ROOT
from launcher import need


def constant(file, name):
    found = re.search(rf"\b{name} = ([\d']+)(?: << (\d+))?;", (ROOT / "src" / file).read_text())
    need(found, f"src/{file} no longer defines {name}")
    return int(found[1].replace("'", "")) << int(found[2] or 0)


INLINE_BYTES = constant("objects/object_store.h", "inline_bytes_max")
SHARED_BYTES = constant("objects/internal/receive/index_pack.cc", "kSharedPackBytesMin")
PART_BYTES = constant("archive/storage/bucket.cc", "kPartBytesMin")
# Of a pack, and of an LFS file.
BYTES = {
    constant("archive/storage/cipher.cc", "kPieceBytes"),
    INLINE_BYTES,
    constant("cluster/transfer/transfer_windows.h", "kPieceBytes"),
    constant("service/push/pack_intake.cc", "kHeldPackBytesMax"),
    constant("cluster/placement/replica_sizes.cc", "kLarge"),
    SHARED_BYTES,
    constant("cluster/transfer/transfer_windows.h", "kFirstWindowBytes"),
    constant("txn/transaction_manager.h", "log_bytes_kept"),
    constant("archive/restore/replay.cc", "kBatchBytesMax"),
    PART_BYTES,
    2 * PART_BYTES,  # The first upload with two parts before its last.
    constant("cli/import/ref_sender.h", "step_bytes_"),
}
SMALL_OBJECTS = constant("objects/object_store.h", "unpack_objects_max")
INFLATED_BYTES = constant("objects/internal/receive/small_check.cc", "kMemoryBytesMax")
TRANSACTION_BYTES = constant("txn/transaction_manager.h", "small_bytes_max")
RESERVE_BYTES = constant("cluster/common/node_options.h", "free_bytes_min")
INHERITED_BYTES = 4 << 20  # By each fork of team/tool.


def pushes(random, large):
    """Yields the files and the LFS file of each push."""
    for limit in sorted(size for size in BYTES if large or size <= SHARED_BYTES):
        margin = 1000 + limit // 1000  # For the other objects of the pack, and the framing of zlib.
        sides, lfs_sides = (limit - margin, limit + margin), (limit, limit + 1)
        if limit == INLINE_BYTES:
            pairs = [(size, lfs_size) for size in sides for lfs_size in (0, *lfs_sides)]
        elif limit < SHARED_BYTES:
            pairs = [(size, 0) for size in sides] + list(zip(sides, random.sample(lfs_sides, 2), strict=True))
        else:  # These cost most of the time, so the seeds share the combinations.
            pairs = zip(sides, random.sample([0, random.choice(lfs_sides)], 2), strict=True)
        for size, lfs_size in pairs:
            yield {"file": random.randbytes(size)}, random.randbytes(lfs_size)
    for count in (SMALL_OBJECTS, SMALL_OBJECTS + 1, 10 * SMALL_OBJECTS):
        for lfs_size in (0, random.choice([1, INLINE_BYTES + 1])):
            blobs = count - 2 - bool(lfs_size)  # The others are the commit, its tree and the pointer.
            yield {str(number): random.randbytes(12) for number in range(blobs)}, random.randbytes(lfs_size)
    for size in (INFLATED_BYTES - 4096, INFLATED_BYTES + 4096) if large else ():
        yield {f"sparse-{size}": random.randbytes(8) * (size // 8)}, b""
