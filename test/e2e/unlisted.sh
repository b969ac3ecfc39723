#!/usr/bin/env bash
# Restores from an archive that has folders which its newest manifest does not list.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

archive=$work/archive
mkdir "$archive"
printf '[backup]\ntarget = "%s"\n' "$archive" >"$work/config"

start_old() { start_node old "$work/old" --create-on-push true --config "$work/config" && other_pids+=("$node_pid"); }
stop_old() { kill "$node_pid" && wait "$node_pid"; } # A planned stop waits for the archive.
repo() { "$QUORATE" repo "$@" --server "unix:$work/old/admin.sock"; }
restore_on_new() { "$QUORATE" repo restore "$@" --archive "$archive" --server "unix:$work/new/admin.sock" 2>&1; }
push_to() { git -C w push --quiet "$node_url/$1.git" main; }
has_last_commit() { same "$(git ls-remote "$node_url/$1.git" main | cut -f1)" "$(git -C w rev-parse main)"; }

test_expect_success 'a repository is restored although its manifests are lost' '
  git init --quiet w && test_commit w one && start_old && push_to listed && push_to twice && push_to former &&
  repo rename former renamed && stop_old && cp -r "$archive/server" manifests &&
  test_commit w two && start_old && push_to unlisted && repo delete twice && push_to twice &&
  repo create former --reuse-name && push_to former && stop_old && rm -r "$archive/server" && mv manifests "$archive/server" &&
  "$QUORATE" restore "$archive" --data alone --repository unlisted | grep "newer than the newest manifest"'

test_expect_success 'another server finds it, though its own has the partition id of a listed one' '
  start_node new "$work/new" && other_pids+=("$node_pid") && "$QUORATE" repo create unlisted --server "$node_url" &&
  "$QUORATE" repo create twice --server "$node_url" &&
  restore_on_new unlisted --as back && has_last_commit back'

test_expect_success 'the restore of a listed repository fails, and points to its unlisted successor' '
  test_must_fail "$QUORATE" export "$archive" --to exported | grep "newer repository may have had the name twice" &&
  test_must_fail "$QUORATE" restore "$archive" --data first --repository twice >said && spare=$(grep -o "twice.displaced-[0-9]*" said) &&
  "$QUORATE" restore "$archive" --data second --repository "$spare" &&
  start_node second "$PWD/second" && other_pids+=("$node_pid") && has_last_commit "$spare"'

test_expect_success 'so does a server whose own repository has the same name and partition id' '
  test_must_fail restore_on_new twice --as again | grep twice.displaced'

test_expect_success 'a server that has the successor restores that one' '
  start_node old "$work/old" && other_pids+=("$node_pid") && repo restore twice --archive "$archive" --as back && has_last_commit back'

test_expect_success 'a reused former name means the unlisted repository' '
  "$QUORATE" restore "$archive" --data reused --repository former &&
  start_node reused "$PWD/reused" && other_pids+=("$node_pid") && has_last_commit former'

test_expect_success 'a folder that cannot be listed does not prevent the restore of the others' '
  ln -s 999 "$archive/repositories/999" && test_must_fail "$QUORATE" restore "$archive" --data one --repository listed | grep "^1 repositories" &&
  test_must_fail "$QUORATE" restore "$archive" --data all 2>said && grep "repositories/999.*--skip-failing" said &&
  test_must_fail "$QUORATE" restore "$archive" --data all --skip-failing >said && grep "^unnamed-999: DAMAGED" said &&
  start_node all "$PWD/all" && other_pids+=("$node_pid") && has_last_commit unlisted'

test_expect_success 'backup list shows the others, and then fails' '
  test_must_fail "$QUORATE" backup list "$archive" >names 2>said && grep -x unlisted names && grep repositories/999 said'

test_expect_success 'a server restores another repository, and fails because of that folder' '
  test_must_fail restore_on_new listed --as listed | grep "may have this name.*repositories/999" &&
  test_must_fail restore_on_new unknown --as unknown >said && grep "cannot tell.*repositories/999" said'

test_expect_success 'a damaged successor is not passed over silently' '
  rm "$archive/repositories/999" && folder=repositories/${spare##*-}/ && truncate --size 9 "$archive/$folder"* &&
  test_must_fail "$QUORATE" restore "$archive" --data damaged --repository twice | grep "may have this name.*$folder" &&
  test_must_fail repo restore twice --archive "$archive" --as damaged 2>&1 | grep "may have this name.*$folder"'

test_done
