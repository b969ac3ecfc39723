#!/usr/bin/env bash
# A drain that is taken back ends, and a removed node leaves the archive to the others.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

mkdir "$work/archive"
printf '[backup]\ntarget = "%s"\n' "$work/archive" >"$work/fast.toml"
printf '[cluster]\ncopy_bytes_per_second = 1\n' | cat "$work/fast.toml" - >"$work/slow.toml"

cluster() { timeout 60 "$QUORATE" cluster "$@" --server "${url_of[2]}"; }
has_a_successor() { curl --silent --fail "${url_of[2]}/api/v1/cluster/nodes/$1" | grep '"replicas":1,.*"replicas_can_move":true'; }
is_drained() { cluster status | grep "^ *$1 .* drained"; }

test_expect_success 'a fourth node copies so slowly that no drain can finish' '
  for node in 1 2 3; do start_member $node --config "$work/fast.toml" || return 1; done && url=${url_of[1]} && eventually has_voters 3 &&
  git init --quiet w && test_commit w first && git -C w push --quiet "$url/project.git" main &&
  start_member 4 --config "$work/slow.toml" && eventually has_a_successor 1'

test_expect_success 'a drain that waits is told that it was taken back' '
  { cluster drain 1 2>error & } && drain=$! && eventually is_drained 1 && cluster drain 1 --undo &&
  test_must_fail wait $drain && grep "the drain of node 1 was cancelled" error'

test_expect_success 'a removed node stops without a warning about the archive' '
  cluster remove-node 4 && eventually grep "this node is removed from its cluster" "$work/4.log" &&
  kill -TERM "${pid[4]}" && wait "${pid[4]}" && ! grep "stopped before all was archived" "$work/4.log"'

test_done
