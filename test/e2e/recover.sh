#!/usr/bin/env bash
# A cluster loses most of its nodes for good. The survivors go on, and grow again.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

declare -A pid url_of

# start NAME [PEER]: PEER is a node to join.
start() {
  local join=()
  [[ -z ${2:-} ]] || join=(--join "127.0.0.1:$(<"$work/$2.peer")")
  start_node "$1" "$work/data-$1" "${join[@]}" || return
  pid[$1]=$node_pid
  url_of[$1]=$node_url
  url=$node_url
}
lose() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } && unset "pid[$1]"; }
push_through() { test_commit w "f$((++commits))" && git -C w push --quiet "${url_of[$1]}/$2.git" main; }
sees() { same "$(git ls-remote "${url_of[$1]}/$2.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }
nodes() { "$QUORATE" cluster status --json --server "${url_of[$1]}" | python3 -c 'import json, sys
print(*[node["id"] for node in json.load(sys.stdin)["nodes"]])'; }
advises() { [[ $("$QUORATE" cluster status --server "unix:$work/data-$1/admin.sock") == *"$2"* ]]; }
commits=0

test_expect_success 'two of three nodes are lost for good, and the third refuses pushes' '
  start a && git init --quiet w && push_through a one && start b a && start c a && eventually has_voters 3 &&
  push_through b two && push_through c one && git -C w push --quiet "${url_of[a]}/two.git" main && eventually sees b one &&
  lose a && lose c && test_must_fail git -C w push "${url_of[b]}/one.git" main:other'

test_expect_success 'the survivor is not recovered while it runs, and not without a yes' '
  test_must_fail "$QUORATE" recover summary "$work/data-b" && lose b &&
  "$QUORATE" recover summary "$work/data-b" >b.summary && "$QUORATE" recover plan b.summary >plan &&
  grep "Given up for good: node 1, 3" plan && grep " two" plan &&
  echo no | test_must_fail "$QUORATE" recover apply "$work/data-b" b.summary &&
  "$QUORATE" recover summary "$work/data-b" | cmp - b.summary'

test_expect_success 'the survivor goes on alone with everything' '
  "$QUORATE" recover apply --yes "$work/data-b" b.summary && "$QUORATE" recover apply --yes "$work/data-b" b.summary >again &&
  grep already again && start b && same "$(nodes b)" 2 && sees b one && sees b two && push_through b one &&
  git -C w push --quiet "${url_of[b]}/new.git" main'

test_expect_success 'a node that was given up is refused' '
  "$QUORATE" serve --data "$work/data-a" --http 127.0.0.1:0 --peer "127.0.0.1:$(<"$work/a.peer")" >a.out 2>a.log & pid[a]=$! &&
  eventually grep "got a connection from a node of cluster" a.log &&
  eventually advises a "Another cluster answers in place of node 2." && lose a && same "$(nodes b)" 2'

test_expect_success 'new nodes join, and the groups grow again' '
  start d b && start e b && eventually has_voters 3 && push_through d one && push_through e two &&
  git -C w push --quiet "${url_of[b]}/one.git" main && git clone --quiet "${url_of[e]}/one.git" clone && git -C clone fsck --strict'

# start_both NAME NAME: neither need be ready before the other runs.
start_both() {
  "$QUORATE" serve --data "$work/data-$2" --http 127.0.0.1:0 --peer "127.0.0.1:$(<"$work/$2.peer")" >"$work/$2.out" 2>>"$work/$2.log" &
  pid[$2]=$!
  start "$1" && eventually grep --quiet serving "$work/$2.out" && url_of[$2]=$(sed -n 's/^quorate: serving \(http:[^ ]*\).*/\1/p' "$work/$2.out")
}

test_expect_success 'two survivors of three share what they have' '
  for i in 1 2 3; do git -C w push --quiet "${url_of[d]}/more$i.git" main && eventually sees d "more$i" && eventually sees e "more$i" || return 1; done && push_through e one &&
  lose b && lose d && lose e &&
  for node in d e; do "$QUORATE" recover summary "$work/data-$node" >"$node.summary" || return 1; done &&
  "$QUORATE" recover plan d.summary e.summary >plan && grep -E "^ +[0-9]+ +[0-9]+  " plan >rows && ! grep --invert-match "  none  " rows &&
  grep "^[1-6] of 6 repositories have a majority" plan &&
  for node in d e; do "$QUORATE" recover apply --yes "$work/data-$node" e.summary d.summary || return 1; done &&
  start_both d e && same "$(nodes d)" "4 5" && eventually sees d one && eventually sees e one && push_through e one && push_through d one &&
  start f e && eventually has_voters 3 && sees f one && git clone --quiet "${url_of[f]}/more2.git" more'

# start_cluster N: nodes n1 to nN of a new cluster, in order.
start_cluster() {
  local node
  start n1 && push_through n1 one || return
  for ((node = 2; node <= $1; node++)); do start "n$node" n1 || return; done
}
end_cluster() { for node in "${!pid[@]}"; do lose "$node" || return; done; rm -rf "$work"/data-n* "$work"/n*.peer; }

test_expect_success 'a cluster with a majority is not recovered' '
  for node in "${!pid[@]}"; do lose "$node" || return 1; done && start_cluster 3 && eventually has_voters 3 && push_through n2 two && git -C w push --quiet "${url_of[n3]}/one.git" main &&
  test_must_fail "$QUORATE" recover --yes --server "${url_of[n3]}" 2>refused && grep "could only lose data" refused'

test_expect_success 'the survivor of three recovers while it runs' '
  eventually sees n3 one && eventually sees n3 two && lose n1 && lose n2 && rm -r "$work/data-n1" "$work/data-n2" &&
  test_must_fail "$QUORATE" recover --server "${url_of[n3]}" </dev/null >plan 2>refused && grep "only --yes confirms" refused && grep "Given up for good: node 1, 2" plan &&
  "$QUORATE" recover --yes --server "unix:$work/data-n3/admin.sock" >recovered && grep "serves again" recovered && kill -0 "${pid[n3]}" &&
  same "$(nodes n3)" 3 && sees n3 two && push_through n3 two && git clone --quiet "${url_of[n3]}/one.git" survivor && test_must_fail test -e "$work/data-n3/recovery"'

test_expect_success 'two new nodes join the survivor' '
  start n4 n3 && start n5 n3 && eventually has_voters 3 && push_through n4 one && push_through n5 two && git -C w push --quiet "${url_of[n3]}/one.git" main'

has_nodes() { [[ $(nodes "$1") == "$2" ]]; }

# Repositories that only the lost nodes had are gone.
test_expect_success 'two survivors of five recover together' '
  end_cluster && start_cluster 5 && eventually has_nodes n4 "1 2 3 4 5" && eventually has_nodes n5 "1 2 3 4 5" && lose n1 && lose n2 && lose n3 &&
  "$QUORATE" recover --yes --server "${url_of[n5]}" >recovered && grep "Survivors: node 4, 5" recovered &&
  eventually has_nodes n4 "4 5" && push_through n4 new && push_through n5 new && start n6 n5 && push_through n6 new'

# launch NAME [CONFIGURATION]: starts it again. It need not be ready, because there is no majority.
launch() {
  printf '%s' "${2:-}" >"$work/launch.toml"
  : >"$work/$1.out"
  "$QUORATE" serve --config "$work/launch.toml" --data "$work/data-$1" --http 127.0.0.1:0 --peer "127.0.0.1:$(<"$work/$1.peer")" >"$work/$1.out" 2>>"$work/$1.log" &
  pid[$1]=$!
  eventually grep --quiet serving "$work/$1.out" && url_of[$1]=$(sed -n 's/^quorate: serving \(http:[^ ]*\).*/\1/p' "$work/$1.out")
}
# dies_at POINT: the coordinator n5 dies there, while the survivors recover.
dies_at() {
  launch n5 "[unsafe]
fault_points = \"cluster.$1=crash\"
" && reaches_n4() { [[ $("$QUORATE" recover --server "${url_of[n5]}" </dev/null) == *"Survivors: node 4, 5"* ]]; } && eventually reaches_n4 &&
  test_must_fail "$QUORATE" recover --yes --server "${url_of[n5]}" && { wait "${pid[n5]}" || true; } && unset "pid[n5]"
}

test_expect_success 'survivors recover although the one that decides dies twice' '
  end_cluster && start_cluster 5 && eventually has_nodes n4 "1 2 3 4 5" && eventually has_nodes n5 "1 2 3 4 5" && for i in 1 2 3 5; do lose "n$i" || return 1; done &&
  dies_at recover_before_decision && dies_at recover_after_decision && launch n5 &&
  eventually has_nodes n5 "4 5" && eventually has_nodes n4 "4 5" && push_through n5 new && push_through n4 new'

test_expect_success 'a recovery fails if its result cannot be compared with the plan' '
  end_cluster && start_cluster 3 && eventually has_voters 3 && eventually sees n3 one && lose n1 && lose n2 &&
  { python3 "$source_dir/test/e2e/hide.py" "${url_of[n3]}" /api/v1/cluster/recovery/result >front 2>/dev/null & } && pid[front]=$! &&
  eventually grep http front && { "$QUORATE" recover --yes --server "$(<front)" >said 2>&1; same $? 1; } && lose front && cat said &&
  grep "not compared with all of the plan" said && test_must_fail grep "agrees with the plan" said && push_through n3 new'

test_done
