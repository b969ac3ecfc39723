#!/usr/bin/env bash
# A full disk refuses pushes with a clear message while fetches go on; pushes work again when there is space.
# The disk is a small tmpfs that is really full. Any user but root mounts it in a user namespace. Where the mount fails, only
# the guard is tried, and the test counts as skipped.
if ((EUID != 0)) && unshare --map-root-user --mount true 2>/dev/null; then
  exec unshare --map-root-user --mount bash "$0"
fi
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_tasks choose_repack

mkdir -p "$data"
if mount -t tmpfs -o size=240m quorate-e2e "$data" 2>/dev/null; then
  really_full=yes
  trap 'umount --lazy "$data"; cleanup' EXIT
fi

start_server || exit 1

test_expect_success 'a repository with something in it' '
  git init --quiet a && test_commit a one && git -C a push --quiet "$url/r.git" main &&
  head -c 1000000 /dev/urandom >a/large && git -C a add large && git -C a commit --quiet --message large'

spare_is() {
  "$QUORATE" cluster status --json --server "$url" | python3 -c "import json, sys; sys.exit(not json.load(sys.stdin)['nodes'][0]['spare_bytes'] $1)"
}
nothing_comes_in() { [[ -z $(find "$data/partitions" -path "*/incoming/*") ]]; }

if [[ -n ${really_full:-} ]]; then
  test_expect_success 'below the limit, small and large pushes are refused and say why; fetches go on' '
    free=$(df --output=avail --block-size=1 "$data" | tail -n 1) &&
    head -c "$((free - 30000000))" /dev/zero >"$data/ballast" && eventually spare_is "== 0" &&
    test_must_fail git -C a push "$url/r.git" HEAD:refs/heads/large >out 2>&1 && grep -i "disk" out &&
    test_must_fail git -C a push "$url/r.git" main~1:refs/heads/small >out 2>&1 && grep -i "disk" out &&
    rm -rf b && git clone --quiet "$url/r.git" b && git -C b fsck --strict'

  test_expect_success 'filled to the last byte the server still serves, and ends cleanly' '
    { head -c 300000000 /dev/zero >"$data/ballast2" || true; } 2>/dev/null &&
    test_must_fail git -C a push "$url/r.git" HEAD:refs/heads/large >out 2>&1 &&
    rm -rf b && git clone --quiet "$url/r.git" b && git -C b fsck --strict'

  test_expect_success 'pushes work again when there is space' '
    rm "$data/ballast" "$data/ballast2" && eventually spare_is "> 0" && git -C a push --quiet "$url/r.git" HEAD:refs/heads/large &&
    git -C a push --quiet "$url/r.git" main~1:refs/heads/small && rm -rf b && git clone --quiet "$url/r.git" b && git -C b fsck --strict &&
    same "$(remote_ref r refs/heads/large)" "$(git -C a rev-parse HEAD)"'

  test_expect_success 'deleting a branch and pruning it frees a full disk' '
    git init --quiet f && test_commit f base && git -C f checkout --quiet -b film && head -c 12000000 /dev/urandom >f/film && git -C f add film &&
    git -C f commit --quiet --message film && git -C f push --quiet "$url/f.git" main film && git -C f checkout --quiet main && test_commit f next &&
    free=$(df --output=avail --block-size=1 "$data" | tail -n 1) && head -c "$((free - 62000000))" /dev/zero >"$data/ballast" && eventually spare_is "== 0" &&
    test_must_fail git -C f push "$url/f.git" main && git -C f push --quiet "$url/f.git" :film &&
    "$QUORATE" repo gc f --prune now --server "$url" && eventually spare_is "> 0" && git -C f push --quiet "$url/f.git" main &&
    rm "$data/ballast" && rm -rf b && git clone --quiet "$url/f.git" b && git -C b fsck --strict'

  names_shortage() { "$QUORATE" cluster status --server "$url" | grep "cannot free the space of partition .* needs [0-9]* MiB more"; }
  test_expect_success 'the status says how much room an erasure lacks' '
    head -c 9000000 /dev/urandom >f/stays && git -C f add stays && git -C f commit --quiet --message stays && git -C f checkout --quiet -b small && test_commit f small &&
    git -C f push --quiet "$url/g.git" main small && git -C f push --quiet "$url/g.git" :small &&
    free=$(df --output=avail --block-size=1 "$data" | tail -n 1) && head -c "$((free - 38000000))" /dev/zero >"$data/ballast" &&
    test_must_fail "$QUORATE" repo gc g --prune now --server "$url" 2>out && grep "MiB more" out && eventually names_shortage && rm "$data/ballast"'

  test_expect_success 'a push that would fill the disk is cut off, and leaves nothing' '
    head -c 230000000 /dev/urandom >a/huge && git -C a add huge && git -C a commit --quiet --message huge &&
    test_must_fail git -C a push "$url/r.git" HEAD:refs/heads/huge >out 2>&1 && eventually nothing_comes_in && git -C a reset --quiet --hard HEAD~1 &&
    test_commit a after && git -C a push --quiet "$url/r.git" HEAD:refs/heads/after'
fi

test_expect_success 'the guard refuses pushes, fetches go on' '
  stop_server && printf "[limits]\nfree_disk_bytes = 1099511627776\n" >guard.toml && start_server --config guard.toml &&
  test_commit a guarded && test_must_fail git -C a push "$url/r.git" HEAD:refs/heads/guarded >out 2>&1 && grep -i "disk" out &&
  rm -rf b && git clone --quiet "$url/r.git" b && stop_server && start_server && git -C a push --quiet "$url/r.git" HEAD:refs/heads/guarded'

test_expect_success 'everything is there after a restart' '
  stop_server && start_server && rm -rf b && git clone --quiet "$url/r.git" b && git -C b fsck --strict'

if [[ -z ${really_full:-} ]] && (test_done); then
  echo "the cases with a full disk need the right to mount a tmpfs, or user namespaces"
  exit 77
fi
test_done
