#!/usr/bin/env bash
# Nodes stay what they are: through an interrupted join, at other addresses, and when an operator starts the wrong one.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

peer_of() { echo "127.0.0.1:$(<"$work/$1.peer")"; }
# has_nodes IDS: these are the nodes, and all are alive.
has_nodes() {
  same "$("$QUORATE" cluster status --json --server "$url" |
    python3 -c 'import json, sys; print(*(node["id"] if node["alive"] else "away" for node in json.load(sys.stdin)["nodes"]))')" "$1"
}

test_expect_success 'a node that dies while it joins gets the same id afterwards' '
  start_member a && printf "[unsafe]\nfault_points = \"cluster.join_before_identity=crash\"\n" >dies.toml &&
  test_must_fail start_member b --config dies.toml && grep "node joined" "$work/a.log" &&
  start_member b && start_member c && eventually has_nodes "1 2 3" && eventually has_voters 3'

test_expect_success 'all nodes move at once, one of them to a port that it picks' '
  git init --quiet w && test_commit w one && git -C w push --quiet "$url/project.git" main &&
  kill -KILL "${pid[@]}" && { wait || true; } && rm "$work"/[ab].peer && echo 0 >"$work/c.peer" &&
  start_member a && start_member b && start_member c && eventually has_nodes "1 2 3" &&
  test_commit w two && git -C w push --quiet "$url/project.git" main'

test_done
