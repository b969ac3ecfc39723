#!/usr/bin/env bash
# Restores from an archive that has folders which its newest manifest does not list.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

archive=$work/archive
mkdir "$archive"
printf '[backup]\ntarget = "%s"\n' "$archive" >"$work/config"

# archive_push NAME: a planned stop waits for the archive.
archive_push() {
  start_node old "$work/old" --create-on-push true --config "$work/config" && other_pids+=("$node_pid") &&
    git -C w push --quiet "$node_url/$1.git" main && kill "$node_pid" && wait "$node_pid"
}

test_expect_success 'a repository is restored although its manifests are lost' '
  git init --quiet w && test_commit w one && archive_push listed && cp -r "$archive/server" manifests &&
  test_commit w two && archive_push unlisted && rm -r "$archive/server" && mv manifests "$archive/server" &&
  "$QUORATE" restore "$archive" --data alone --repository unlisted | grep "newer than the newest manifest"'

test_expect_success 'another server finds it, though its own has the partition id of a listed one' '
  start_node new "$work/new" && other_pids+=("$node_pid") && "$QUORATE" repo create unlisted --server "$node_url" &&
  "$QUORATE" repo restore unlisted --archive "$archive" --as back --server "unix:$work/new/admin.sock" &&
  same "$(git ls-remote "$node_url/back.git" main | cut -f1)" "$(git -C w rev-parse main)"'

test_expect_success 'a folder that cannot be listed does not prevent the restore of the others' '
  ln -s 999 "$archive/repositories/999" && "$QUORATE" restore "$archive" --data one --repository listed &&
  test_must_fail "$QUORATE" restore "$archive" --data all 2>said && grep "repositories/999.*--skip-failing" said &&
  test_must_fail "$QUORATE" restore "$archive" --data all --skip-failing >said && grep "^unnamed-999: DAMAGED" said &&
  start_node all "$PWD/all" && other_pids+=("$node_pid") &&
  same "$(git ls-remote "$node_url/unlisted.git" main | cut -f1)" "$(git -C w rev-parse main)"'

test_done
