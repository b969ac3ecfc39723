#!/usr/bin/env bash
# Three nodes: they form a cluster, lose a node in every way, and nobody notices but for a moment.
# Scenarios: RA-17, X-14
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

declare -A pid url_of
proxies=()
trap 'kill_own "${proxies[@]}"; cleanup' EXIT

# Others reach each node through a proxy that can cut it off.
start() {
  local name=$1 join=()
  [[ $name == a ]] || join=(--join "127.0.0.1:$(<"$work/a.proxy")")
  if [[ ! -s $work/$name.proxy ]]; then
    free_port >"$work/$name.proxy"
    free_port >"$work/$name.peer"
    python3 "$source_dir/test/e2e/cut.py" "$(<"$work/$name.proxy")" "$(<"$work/$name.peer")" &
    proxies+=($!)
    echo $! >"$work/$name.proxy.pid"
  fi
  start_node "$name" "$work/data-$name" --advertise "127.0.0.1:$(<"$work/$name.proxy")" "${join[@]}" || return
  pid[$name]=$node_pid
  url_of[$name]=$node_url
  url=$node_url
}
# leader REPOSITORY NODE: the name of the node that leads it, as NODE knows. There is none during a hand-over.
leader() { eventually present_leader "$@"; }
present_leader() {
  local id
  id=$("$QUORATE" cluster status --json --server "${url_of[$2]}" | python3 -c 'import json, sys
print(next(p["leader"] for p in json.load(sys.stdin)["partitions"] if sys.argv[1] in p["repositories"]))' "$1") &&
    case $id in 1) echo a ;; 2) echo b ;; 3) echo c ;; *) return 1 ;; esac
}
other() { case $1 in a) echo b ;; b) echo c ;; *) echo a ;; esac; }
# push_through NODE: one more commit.
push_through() { test_commit w "f$((++commits))" && git -C w push --quiet "${url_of[$1]}/group/project.git" main; }
sees() { same "$(git ls-remote "${url_of[$1]}/group/project.git" refs/heads/main | cut -f1)" "$(git -C w rev-parse main)"; }
commits=0

test_expect_success 'a node with a repository becomes a cluster of three' '
  start a && git init --quiet w && push_through a && start b && start c && eventually has_voters 3 &&
  for node in a b c; do sees $node || return 1; done'

test_expect_success 'each node takes pushes, small and large' '
  push_through b && push_through c && head -c 3000000 /dev/urandom >w/large && git -C w add large && push_through b &&
  for node in a b c; do sees $node || return 1; done'

test_expect_success 'a repository that is created through one node is usable through all' '
  "$QUORATE" repo create new --replicas 3 --server "${url_of[b]}" &&
  git -C w push --quiet "${url_of[c]}/new.git" main && git clone --quiet "${url_of[a]}/new.git" n'

test_expect_success 'the leader is killed, and the next push through another node succeeds' '
  gone=$(leader group/project a) && kill -KILL "${pid[$gone]}" &&
  push_through "$(other "$gone")" && push_through "$(other "$(other "$gone")")"'

# status_says NODE TEXT
status_says() { "$QUORATE" cluster status --server "${url_of[$1]}" >status && grep --quiet "$2" status; }
test_expect_success 'every node says what to do about it' '
  eventually status_says "$(other "$gone")" "Not reachable: node" && eventually status_says "$(other "$(other "$gone")")" "short of replicas"'

test_expect_success 'it comes back and has everything' '
  start "$gone" && eventually sees "$gone" && push_through "$gone"'

test_expect_success 'the leader stands still, and the others go on without it' '
  gone=$(leader group/project a) && kill -STOP "${pid[$gone]}" && push_through "$(other "$gone")" &&
  kill -CONT "${pid[$gone]}" && eventually sees "$gone"'

# readiness NODE: the status of GET /readyz.
readiness() { curl --silent --output /dev/null --write-out '%{http_code}' "${url_of[$1]}/readyz"; }
has_readiness() { same "$(readiness "$1")" "$2"; }
# A node whose own connections still work passes the read on. Otherwise it refuses.
lists_nothing_old() {
  local listed
  listed=$(git ls-remote "${url_of[$1]}/group/project.git" refs/heads/main) || return 0
  same "$(cut -f1 <<<"$listed")" "$(git -C w rev-parse main)"
}
omits_no_repository() { ! "$QUORATE" repo list --server "${url_of[$1]}" >listed || grep --line-regexp later listed; }
cut_off() { local node; for node in "$@"; do kill -USR1 "$(<"$work/$node.proxy.pid")"; done; }
connect() { local node; for node in "$@"; do kill -USR2 "$(<"$work/$node.proxy.pid")"; done; }

test_expect_success 'a leader that nobody reaches answers nothing old' '
  gone=$(leader group/project a) && other=$(other "$gone") && kill -USR1 "$(<"$work/$gone.proxy.pid")" &&
  push_through "$other" && lists_nothing_old "$gone" &&
  eventually git -C w push --quiet "${url_of[$other]}/later.git" main && omits_no_repository "$gone" &&
  eventually has_readiness "$gone" 503 && has_readiness "$other" 200 &&
  kill -USR2 "$(<"$work/$gone.proxy.pid")" && eventually sees "$gone" && eventually has_readiness "$gone" 200'

test_expect_success 'nodes that are all without a majority are not ready, and recover by themselves' '
  cut_off a b c && for node in a b c; do eventually has_readiness $node 503 || return 1; done &&
  curl --silent "${url_of[a]}/readyz" | grep "cut off" && curl --silent --fail "${url_of[a]}/livez" &&
  connect a b c && for node in a b c; do eventually has_readiness $node 200 || return 1; done && push_through a'

test_expect_success 'leadership is handed over, and no push fails' '
  from=$(leader group/project a) && to=$(other "$from") && id=$(printf "abc" | grep --only-matching . | grep --line-number "$to" | cut -d: -f1) &&
  partition=$("$QUORATE" cluster status --server "${url_of[a]}" | awk "/group.project/ { print \$1 }") &&
  "$QUORATE" cluster transfer-leader "$partition" "$id" --server "${url_of[b]}" && push_through "$from" &&
  eventually eval "[[ \$(leader group/project a) == $to ]]"'

object_syncs() { url=${url_of[$1]} metric quorate_object_syncs_total; }
has_synced_since() { (($(object_syncs "$1") > $2)); }
# truncate_log NODE: a node truncates its logs after each sync of objects. The first sync may have begun before the last push.
truncate_log() {
  local syncs
  for _ in 1 2; do
    syncs=$(object_syncs "$1") && push_through "$1" && eventually has_synced_since "$1" "$syncs" || return
  done
}

test_expect_success 'a node that was away for long copies the state' '
  gone=$(other "$(leader group/project a)") && kill -TERM "${pid[$gone]}" && wait "${pid[$gone]}" &&
  via=$(leader group/project "$(other "$gone")") &&
  for i in $(seq 90); do head -c 120000 /dev/urandom >w/noise && git -C w add noise && push_through "$via" || return 1; done &&
  truncate_log "$via" && copies=$(grep --count "copying a partition" "$work/$gone.log" || true) && start "$gone" &&
  for i in $(seq 30); do push_through "$via" || return 1; done && eventually sees "$gone" &&
  now=$(grep --count "copying a partition" "$work/$gone.log") && ((now > copies && now <= copies + 2)) && git clone --quiet "${url_of[$gone]}/group/project.git" late &&
  git -C late fsck --strict'

test_expect_success 'a deleted repository is gone everywhere, and its name is free' '
  "$QUORATE" repo delete new --server "${url_of[c]}" &&
  for node in a b; do "$QUORATE" repo list --server "${url_of[$node]}" >listed && test_must_fail grep --line-regexp new listed || return 1; done &&
  for node in a b c; do test_must_fail "$QUORATE" repo info new --server "${url_of[$node]}" || return 1; done &&
  "$QUORATE" repo create new --server "${url_of[a]}"'

# members NODE: the nodes that vote on the repository, as NODE knows.
members() { "$QUORATE" cluster status --json --server "${url_of[$1]}" | python3 -c 'import json, sys
print(*next(sorted(p["voters"]) for p in json.load(sys.stdin)["partitions"] if "group/project" in p["repositories"]))'; }
has_members() { same "$(members "$1")" "$2"; }

test_expect_success 'a node whose disk is lost is replaced' '
  kill -KILL "${pid[b]}" && rm -r "$work/data-b" && timeout 60 "$QUORATE" cluster remove-node 2 --server "${url_of[c]}" &&
  push_through a && start b && eventually has_members b "1 3 4" && eventually sees b && push_through b'

test_expect_success 'a node that is removed hands everything over first' '
  start d && timeout 60 "$QUORATE" cluster remove-node 1 --server "${url_of[a]}" >removed && grep "node 1 is removed" removed &&
  eventually has_members d "3 4 5" && eventually sees d && push_through d &&
  kill -TERM "${pid[a]}" && wait "${pid[a]}" && push_through b && push_through c && sees d'

test_expect_success 'all nodes stop cleanly' '
  for node in b c d; do kill -TERM "${pid[$node]}" && wait "${pid[$node]}" || return 1; done'

test_done
