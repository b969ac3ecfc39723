#!/usr/bin/env bash
# A node has lost its store, and rejoins with a disk that has no space for a second copy of its repository.
# The disk is a small tmpfs. Any user but root mounts it in a user namespace. Where the mount fails, the test is skipped.
if ((EUID != 0)) && unshare --map-root-user --mount true 2>/dev/null; then
  exec unshare --map-root-user --mount bash "$0"
fi
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

disk=$work/data-c
mkdir "$disk"
if ! mount -t tmpfs -o size=120m,mode=700 quorate-e2e "$disk" 2>/dev/null; then
  echo "this test needs the right to mount a tmpfs, or user namespaces"
  exit 77
fi
trap 'umount --lazy "$disk"; cleanup' EXIT
# The store takes about 22 MB, because RocksDB allocates its files in advance.
printf '[limits]\nfree_disk_bytes = 20000000\n' >"$work/small.toml"

stop_small() { kill -TERM "${pid[c]}" && wait "${pid[c]}"; }
start_small() { start_member c --config "$work/small.toml"; }
lose_store() { rm -r "$disk"/db/* && "$QUORATE" repair "$disk" && start_small; }
replicas_on_disk() { find "$disk/partitions" -path "*/lfs/*" -type f | sed "s|/objects/lfs/.*||; s|/lfs/.*||" | sort -u; }
has_one_replica() { same "$(replicas_on_disk | wc -l)" 1; }
is_healthy() { "$QUORATE" cluster health --server "${url_of[a]}"; }

test_expect_success 'one repository fills most of the disk of a node' '
  start_member a && start_member b && start_small && eventually has_voters 3 &&
  lfs_commit w packed 15000000 && lfs_commit w large.bin 40000000 && lfs_push w "${url_of[a]}/r.git" &&
  lfs_clones "${url_of[c]}/r.git" w && "$QUORATE" repo fsck r --server "${url_of[a]}"'

test_expect_success 'the node gets its replica back from its own files' '
  stop_small && lose_store && eventually is_healthy && eventually has_one_replica &&
  "$QUORATE" repo fsck r --server "${url_of[a]}" && lfs_clones "${url_of[c]}/r.git" w'

test_expect_success 'files on another file system are copied only if they fit' '
  stop_small && folder=$(replicas_on_disk) && mv "$folder" elsewhere && ln -s "$PWD/elsewhere" "$folder" &&
  head -c 39000000 /dev/zero >"$disk/ballast" && : >"$work/c.log" && lose_store &&
  eventually grep "partition not copied.*no space for" "$work/c.log" && test_must_fail is_healthy &&
  rm "$disk/ballast" && eventually is_healthy && lfs_clones "${url_of[c]}/r.git" w'

test_done
