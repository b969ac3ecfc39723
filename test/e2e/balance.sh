#!/usr/bin/env bash
# Replicas and leaderships move between nodes: when nodes are drained, are lost, or join.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
resume_tasks balance

# load NODE MEMBER: what NODE reports of a member.
load() { curl --silent --fail "${url_of[$1]}/api/v1/cluster/nodes/$2" | python3 -c 'import json, sys
print(json.load(sys.stdin)[sys.argv[1]])' "$3"; }
has_load() { same "$(load "$1" "$2" "$3")" "$4"; }
push() { test_commit w "f$((++commits))" && git -C w push --quiet "${url_of[$1]}/group/project.git" main; }
commits=0

# away MEMBER: node 2 cannot reach it.
away() {
  "$QUORATE" cluster status --json --server "${url_of[2]}" | python3 -c 'import json, sys
sys.exit(any(n["alive"] for n in json.load(sys.stdin)["nodes"] if n["id"] == int(sys.argv[1])))' "$1"
}

test_expect_success 'three nodes have three replicas, and keep them when one is drained' '
  start_member 1 && start_member 2 && start_member 3 && url=${url_of[1]} && eventually has_voters 3 && git init --quiet w && push 1 &&
  timeout 60 "$QUORATE" cluster drain 1 --server "${url_of[2]}" >drained && grep "leads no partition. Its replicas stay" drained &&
  has_load 2 1 leads 0 && push 2'

test_expect_success 'with a fourth node, the drained one has no replica' '
  start_member 4 && timeout 60 "$QUORATE" cluster drain 1 --server "${url_of[4]}" >drained && grep "node 1 is drained" drained &&
  has_load 2 1 replicas 0 && push 2 && push 4'

# voters REPOSITORY: the nodes that have it.
voters() { "$QUORATE" cluster status --json --server "${url_of[2]}" | python3 -c 'import json, sys
print(*next(sorted(p["voters"]) for p in json.load(sys.stdin)["partitions"] if sys.argv[1] in p["repositories"]))' "$1"; }
partition() { "$QUORATE" cluster status --server "${url_of[2]}" | awk -v name="$1" '$NF == name { print $1 }'; }
has_data() { (($(load 2 "$1" bytes) > 10000000)); }

test_expect_success 'one large repository and some small ones are on the other three' '
  git init --quiet l && head -c 12000000 /dev/urandom >l/noise && git -C l add noise && git -C l commit --quiet --message noise &&
  git -C l push --quiet "${url_of[2]}/large.git" main &&
  for name in small1 small2; do "$QUORATE" repo create $name --server "${url_of[2]}" || return 1; done &&
  same "$(voters large)" "2 3 4" && eventually has_data 3'

test_expect_success 'the drained node is still a member, and can be filled again' '
  "$QUORATE" cluster status --server "${url_of[1]}" && "$QUORATE" cluster drain 1 --undo --server "${url_of[1]}" &&
  test_must_fail "$QUORATE" cluster drain 1 --undo --server "${url_of[1]}" 2>error && grep "node 1 is not drained" error'

test_expect_success 'small repositories move to it, and the large one is not copied for nothing' '
  eventually has_load 2 1 replicas 3 &&
  same "$(voters large)" "2 3 4" && has_load 2 1 bytes 0'

test_expect_success 'a person moves it, and it stays there' '
  large=$(partition large) && timeout 60 "$QUORATE" cluster move-replica "$large" 3 1 --server "${url_of[4]}" >moved && grep "node 1 has the replica" moved &&
  same "$(voters large)" "1 2 4" && git clone --quiet "${url_of[1]}/large.git" copy &&
  test_must_fail "$QUORATE" cluster move-replica "$large" 2 1 --server "${url_of[4]}" 2>error && grep "node 1 has a replica of partition $large already" error &&
  test_must_fail "$QUORATE" cluster move-replica "$large" 3 1 --server "${url_of[4]}" 2>error && grep "node 3 has no replica" error &&
  test_must_fail "$QUORATE" cluster move-replica 1 2 3 --server "${url_of[4]}" && test_must_fail "$QUORATE" cluster move-replica "$large" 2 9 --server "${url_of[4]}" &&
  for name in large small1 small2; do "$QUORATE" repo delete $name --server "${url_of[2]}" || return 1; done'

test_expect_success 'only a node that is away is replaced, and its replicas move at once' '
  test_must_fail "$QUORATE" cluster replace 3 --server "${url_of[2]}" 2>error && grep "node 3 runs" error &&
  kill -KILL "${pid[3]}" && eventually away 3 &&
  timeout 60 "$QUORATE" cluster replace 3 --server "${url_of[2]}" && has_load 2 1 replicas 1 && push 2'

test_expect_success 'a node that was replaced and is removed decides nothing any more' '
  "$QUORATE" cluster remove-node 3 --server "${url_of[2]}" &&
  forgotten() { "$QUORATE" cluster status --json --server "${url_of[2]}" | python3 -c "import json, sys; sys.exit(any(3 in p[\"voters\"] for p in json.load(sys.stdin)[\"partitions\"]))"; } &&
  eventually forgotten'

test_expect_success 'a change that could cost a group its majority is refused' '
  kill -KILL "${pid[4]}" && eventually away 4 &&
  kill -KILL "${pid[1]}" && eventually away 1 &&
  test_must_fail "$QUORATE" cluster remove-node 4 --server "${url_of[2]}" 2>error && grep "has no majority" error'

test_done
