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

test_expect_success 'a node that has founded a cluster does not pretend to join another one' '
  start_server && "$QUORATE" repo create own --server "$url" && stop_server &&
  test_must_fail timeout 60 "$QUORATE" serve --data "$data" --http 127.0.0.1:0 --peer 127.0.0.1:0 --join "$(peer_of a)" 2>said &&
  grep "has a cluster of its own.*cluster [0-9a-f]* got a connection from a node of cluster" said'

test_expect_success 'a copy of a node that runs ends, and the node stays' '
  kill -TERM "${pid[b]}" && wait "${pid[b]}" && cp -a "$work/data-b" twin && start_member b && eventually has_nodes "1 2 3" &&
  test_must_fail timeout 60 "$QUORATE" serve --data twin --http 127.0.0.1:0 --peer 127.0.0.1:0 2>said &&
  grep "another process runs as node 2" said && has_nodes "1 2 3"'

says_removed() { curl --silent "http://127.0.0.1:$1/readyz" | grep "was removed from its cluster"; }
test_expect_success 'a node that was removed while it was away says so' '
  kill -TERM "${pid[b]}" && wait "${pid[b]}" && url=${url_of[a]} && eventually has_nodes "1 away 3" &&
  "$QUORATE" cluster remove-node 2 --server "$url" && port=$(free_port) &&
  { "$QUORATE" serve --data "$work/data-b" --http "127.0.0.1:$port" --peer "$(peer_of b)" & pid[b]=$!; } &&
  eventually says_removed "$port"'

test_done
