#!/usr/bin/env bash
# A follower passes a write to the leader, whose disk has just begun to hang.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

# start_with_disk NAME: each sync of the node waits a microsecond for each byte of $work/NAME.syncs.
start_with_disk() {
  ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$work/slow_syncs.so SLOW_SYNCS=$work/$1.syncs start_member "$1"
}
find_leader() {
  leader=$("$QUORATE" cluster status --json --server "$url" | python3 -c 'import json, sys
print(next(p["leader"] for p in json.load(sys.stdin)["partitions"] if p["repositories"]))') && ((leader > 0))
}
commit_file() {
  curl --silent --show-error --fail-with-body "$url/api/v1/repositories/tool.git/commits" \
    --json '{"branch":"main","message":"add","files":[{"path":"new","content":"text"}]}'
}

test_expect_success 'three nodes have a repository' '
  cc -shared -fPIC -o "$work/slow_syncs.so" "$source_dir/bench/slow_syncs.c" &&
  start_with_disk 1 && start_with_disk 2 && start_with_disk 3 && eventually has_voters 3 &&
  git init --quiet w && test_commit w first && git -C w push --quiet "$url/tool.git" main &&
  "$QUORATE" cluster health --wait 60 --server "$url"'

test_expect_success 'the write commits once, and does not wait until the hung node exits' '
  eventually find_leader && url=${url_of[$((leader % 3 + 1))]} && truncate --size 600M "$work/$leader.syncs" &&
  commit_file && curl --silent --show-error "${url_of[$leader]}/readyz" &&
  git clone --quiet "$url/tool.git" copy && same "$(git -C copy rev-list --count main)" 2'

test_done
