#!/usr/bin/env bash
# A node gets SIGTERM while a download or a mirror needs the repair of an LFS file.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"

mkdir "$work/faults"
printf '[webhooks]\nallow = "127.0.0.1"\n[unsafe]\nfault_points = "lfs.before_place=files:%s"\n' "$work/faults" >"$work/config"
q() { "$QUORATE" "$@" --server "${url_of[1]}"; }
stored() { grep . <(find "$work/data-$1/partitions" -name "$(lfs_id w/large.bin)"); }
refuses_connections() { curl --silent --output /dev/null "${url_of[1]}/healthz"; (($? == 7)); }

test_expect_success 'three nodes have a file' '
  start_member 1 --config "$work/config" && start_member 2 && start_member 3 && eventually has_voters 3 &&
  lfs_commit w large.bin 60000000 && lfs_push w "${url_of[1]}/art.git" && for node in 1 2 3; do eventually stored $node || return 1; done'

# The damage is further from the start than the buffers of the connection reach.
test_expect_success 'a download that meets damage during the stop is repaired' '
  damage "$(stored 1)" &&
  curl --silent --fail "${url_of[1]}/art.git/info/lfs/objects/$(lfs_id w/large.bin)" |
    { dd bs=1 count=1 status=none && kill -TERM "${pid[1]}" && eventually refuses_connections >&2 && cat; } >got &&
  cmp got w/large.bin && wait "${pid[1]}" && cmp "$(stored 1)" w/large.bin'

test_expect_success 'a mirror that waits for a repair does not keep the node serving' '
  start_member 1 --config "$work/config" &&
  partition=$(q cluster status --json | python3 -c "import json, sys
print(next(p[\"id\"] for p in json.load(sys.stdin)[\"partitions\"] if \"art\" in p[\"repositories\"]))") &&
  eventually q cluster transfer-leader "$partition" 1 && q repo create copy && damage "$(stored 1)" &&
  exec 8>>"$work/faults/lfs.before_place" && flock 8 && q mirror add art out --to "${url_of[2]}/copy.git" &&
  eventually test -s "$work/faults/lfs.before_place" && kill -TERM "${pid[1]}" && eventually refuses_connections &&
  flock --unlock 8 && wait "${pid[1]}"'

test_done
