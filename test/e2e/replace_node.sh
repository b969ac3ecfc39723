#!/usr/bin/env bash
# A node is lost for good, and a new one takes its place. Clients push while replicas move.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

number=0

cluster() { timeout 90 "$QUORATE" cluster "$@" --server "${url_of[1]}"; }
# The voters of the directory, as "1,2,3".
directory() { cluster status | awk '$1 == 1 && $3 ~ /,/ { print $3; exit }'; }
directory_has() { [[ ,$(directory), == *,$1,* ]]; }
directory_lacks() { ! directory_has "$1"; }

test_expect_success 'three nodes' '
  for node in 1 2 3; do start_member $node || return 1; done &&
  git init --quiet w && test_commit w first && git -C w push --quiet "${url_of[1]}/a.git" main &&
  eventually directory_has 3'

test_expect_success 'a node that cannot serve clients does not join' '
  test_must_fail "$QUORATE" serve --data "$work/data-x" --http "${url_of[1]#http://}" --peer "127.0.0.1:$(free_port)" \
    --join "127.0.0.1:$(<"$work/1.peer")" 2>why && grep "Address already in use" why &&
  same "$(cluster status --json | python3 -c "import json, sys; print(len(json.load(sys.stdin)[\"nodes\"]))")" 3'

test_expect_success 'a new node serves although another one is lost, and takes its replicas' '
  kill -KILL "${pid[2]}" && start_member 4 && git ls-remote "${url_of[4]}/a.git" | grep main &&
  cluster replace 2 && eventually directory_lacks 2 && directory_has 4'

test_expect_success 'the cluster then bears the loss of another node' '
  kill -KILL "${pid[3]}" && test_commit w second && git -C w push --quiet "${url_of[4]}/a.git" main &&
  "$QUORATE" repo create b --server "${url_of[1]}"'

test_expect_success 'no push fails while a node is drained and filled again' '
  start_member 3 && start_member 5 &&
  { while [[ ! -e enough ]]; do test_commit w "$((++number))" && git -C w push --quiet "${url_of[1]}/a.git" main || exit 1; done & } 2>pushes &&
  pusher=$! && cluster drain 1 && cluster status | grep "^ *1 .* drained" && cluster drain 1 --undo && cluster drain 1 && touch enough &&
  { wait "$pusher" || { cat pushes && false; }; } && git clone --quiet "${url_of[4]}/a.git" c &&
  same "$(git -C c rev-parse HEAD)" "$(git -C w rev-parse HEAD)"'

test_done
