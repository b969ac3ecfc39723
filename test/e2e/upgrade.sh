#!/usr/bin/env bash
# Nodes of two releases work together, and one after the other is upgraded while people push.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_all_tasks  # They must keep to the formats of the former release.

# A node with this behaves like the release before.
printf '[unsafe]\ncluster_version = 6\n' >"$work/before"
declare -A pids urls
# node N [options]
node() {
  local join=()
  (($1 == 1)) || join=(--join "127.0.0.1:$(<"$work/n1.peer")")
  # Clients find it where it was.
  [[ -s $work/n$1.http ]] || free_port >"$work/n$1.http"
  start_node "n$1" "$work/d$1" --create-on-push true "${join[@]}" "${@:2}" || return
  pids[$1]=$node_pid urls[$1]=$node_url
  other_pids=("${pids[@]}")
}
end() { kill -TERM "${pids[$1]}" && wait "${pids[$1]}"; }
repo() { "$QUORATE" repo "$@" --server "${urls[1]}"; }
version() { "$QUORATE" cluster status --json --server "${urls[1]}" | python3 -c 'import json, sys; print(json.load(sys.stdin)["version"])'; }
keep_pushing() {
  while [[ ! -e $work/enough ]]; do
    test_commit w file "$(date +%s%N)" && git -C w push --quiet "${urls[1]}/tool.git" main || touch "$work/failed"
    touch "$work/pushed"
  done
}
another_push_ends() { rm -f "$work/pushed" && eventually test -e "$work/pushed"; }

for n in 1 2 3; do node "$n" --config "$work/before" || exit 1; done
url=${urls[1]}
eventually has_voters 3 || exit 1

test_expect_success 'no push fails while each node is restarted with the new release' '
  git init --quiet w && test_commit w begin && git -C w push --quiet "${urls[1]}/tool.git" main &&
  { keep_pushing & } && pusher=$! &&
  for n in 2 3; do end "$n" && node "$n" && another_push_ends && another_push_ends || return 1; done && touch "$work/enough" && wait "$pusher" && test ! -e "$work/failed" &&
  same "$(git ls-remote "${urls[3]}/tool.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"'

test_expect_success 'the version waits for the last node, and what the former release can do leaves it alone' '
  test_must_fail "$QUORATE" cluster finalize --server "${urls[2]}" 2>said && grep "node 1 runs an earlier release" said &&
  end 1 && node 1 && eventually repo fork tool copy && same "$(version)" 6 && same "$(<"$work/d1/VERSION")" "quorate data 9" &&
  eventually "$QUORATE" cluster finalize --server "${urls[3]}" && same "$(version)" 7'

test_expect_success 'from then on an old release is refused' '
  end 3 && test_must_fail node 3 --config "$work/before" 2>said && grep "install a newer one" "$work/n3.log" "$work/n3.out" said &&
  node 3 && git clone --quiet "${urls[3]}/copy.git" copy && git -C copy fsck --strict'

test_done
