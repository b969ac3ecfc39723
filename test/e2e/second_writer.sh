#!/usr/bin/env bash
# An old copy of a server is started with the same archive.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

mkdir "$work/archive"
printf '[backup]\ntarget = "%s"\nkeep = "4s"\n' "$work/archive" >"$work/config"
run() { start_node "$1" "$work/$1" --create-on-push true --config "$work/config" && other_pids+=("$node_pid"); }
end() { kill "$1" && wait "$1"; }
status_says() { "$QUORATE" cluster status --server "$1" | grep "$2"; }
has_main() { same "$(git ls-remote "$node_url/$1.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }

test_expect_success 'a server is copied, and goes on' '
  run real && git init --quiet w && test_commit w one && git -C w push --quiet "$node_url/old.git" main && end "$node_pid" &&
  cp -a "$work/real" "$work/copy" && run real && real=$node_url && real_pid=$node_pid &&
  test_commit w two && git -C w push --quiet "$real/old.git" main && git -C w push --quiet "$real/new.git" main &&
  eventually status_says "$real" "archive is up to date"'

test_expect_success 'both servers report the second writer' '
  run copy && eventually status_says "$real" "a second writer uses the target" && eventually status_says "$node_url" "was there first" &&
  test_must_fail "$QUORATE" cluster health --server "$real" 2>said && grep "second writer" said &&
  test_must_fail "$QUORATE" repo archive old --server "$node_url" 2>said && grep "was there first" said'

test_expect_success 'the archive restores the first server' '
  test_commit w three && git -C w push --quiet "$real/old.git" main && git -C w push --quiet "$real/new.git" main &&
  end "$real_pid" && end "$node_pid" && "$QUORATE" backup verify "$work/archive" && "$QUORATE" restore "$work/archive" --data "$work/restored" &&
  start_node restored "$work/restored" && other_pids+=("$node_pid") && has_main old && has_main new'

test_done
