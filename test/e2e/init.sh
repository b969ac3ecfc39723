#!/usr/bin/env bash
# Nodes with one configuration, `cluster init`, and data directories that were never used.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

for name in a b c d; do
  free_port >"$work/$name.peer"
  url_of[$name]=http://127.0.0.1:$(free_port)
done
peer_of() { echo "127.0.0.1:$(<"$work/$1.peer")"; }
everyone=$(peer_of a),$(peer_of b),$(peer_of c)

cluster=
status_of() { same "$(curl --silent --output /dev/null --write-out '%{http_code}' "${url_of[$1]}/$2")" "$3"; }
# launch NAME [options]: does not wait until the node serves.
launch() {
  "$QUORATE" serve --data "$work/data-$1" --http "${url_of[$1]#http://}" --peer "$(peer_of "$1")" "${@:2}" >>"$work/$1.log" 2>&1 &
  pid[$1]=$!
  eventually status_of "$1" livez 200
}
end() { kill "-${2:-INT}" "${pid[$1]}" && { wait "${pid[$1]}" || [[ ${2:-} == KILL ]]; } && unset "pid[$1]"; }
at() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }
id_of() { at "$1" cluster status --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["id"])'; }
formed() { url=unix:$work/data-$1/admin.sock has_voters 3; }

test_expect_success 'nodes with the same list wait, and are alive but not ready' '
  launch a --join "$everyone" && launch b --join "$everyone" && status_of a readyz 503 &&
  test_must_fail git ls-remote "${url_of[a]}/tool.git" 2>said && grep "cluster init" said &&
  curl --silent --request POST "${url_of[a]}/api/v1/cluster/init?dry_run=true" | grep "unknown parameter" &&
  end b KILL && launch b --join "$everyone"'

test_expect_success 'init names a node that does not answer' '
  test_must_fail at a cluster init 2>said && grep "$(peer_of c) may belong to one" said'

test_expect_success 'commands on all nodes at once found one cluster' '
  launch c --join "$everyone" && inits=() &&
  for name in a b c; do { at $name cluster init >$name.said 2>&1 & } && inits+=($!) || return 1; done &&
  { wait "${inits[@]}" || :; } && eventually at a cluster init >again.said &&
  same "$(cat ./*.said | grep --count "^founded the cluster")" 1 &&
  at a cluster health --wait && formed a && same "$(id_of a)" "$(id_of b)" && same "$(id_of a)" "$(id_of c)"'

test_expect_success 'health waits for a node that restarts, and says which one may stop' '
  at a cluster health --wait >said && grep "may be stopped now: 1 (.*), 2 (.*), 3 (.*)" said && grep "($(peer_of c))" said && end c &&
  eventually test_must_fail at a cluster health &&
  own=$(at a cluster status | awk -v peer="$(peer_of a)" "\$3 == peer { print \$1 }") &&
  test_must_fail at a cluster health --stop "$own" --wait 1s 2>said &&
  grep "node $own ($(peer_of a)) may not .* the catalog would have no majority" said && launch c --join "$everyone" && at a cluster health --wait 2m'

test_expect_success 'a node that has lost its disk founds no second cluster' '
  git init --quiet w && test_commit w one && git -C w push --quiet "${url_of[a]}/tool.git" main &&
  cluster=$(id_of a) && end a && end b && end c && rm -r "$work/data-c" && launch c --join "$everyone" &&
  test_must_fail at c cluster init &&
  launch a --join "$everyone" && launch b --join "$everyone" && eventually id_of c && same "$(id_of c)" "$cluster"'

test_expect_success 'a wildcard is not advertised' '
  test_must_fail timeout 60 "$QUORATE" serve --data wild --http 127.0.0.1:0 --peer 0.0.0.0:0 --insecure --join "$everyone" 2>said &&
  grep -e --advertise said'

test_expect_success 'an unused directory gives way to --join, also after a crash' '
  launch d && end d && printf "[unsafe]\nfault_points = \"server.half_emptied=crash\"\n" >crash.toml &&
  ! "$QUORATE" serve --data "$work/data-d" --http 127.0.0.1:0 --peer 127.0.0.1:0 --join "$everyone" --config crash.toml &&
  test -e "$work/data-d/emptying" && launch d --join "$everyone" && eventually id_of d && same "$(id_of d)" "$cluster"'

test_expect_success 'a directory whose only repository was deleted has been used' '
  start_server && "$QUORATE" repo create own --server "$url" && "$QUORATE" repo delete own --server "$url" && stop_server &&
  test_must_fail timeout 60 "$QUORATE" serve --data "$data" --http 127.0.0.1:0 --peer 127.0.0.1:0 --join "$everyone" 2>said &&
  grep "has a cluster of its own" said'

test_expect_success 'the mark of an interrupted emptying removes no data that was copied over it' '
  touch "$data/emptying" && cp "$data/db/IDENTITY" identity && start_server && stop_server && cmp identity "$data/db/IDENTITY"'

test_expect_success 'an unused directory gives way to restore, but not while its server runs' '
  mkdir archive && printf "[backup]\ntarget = \"%s\"\n" "$PWD/archive" >backup.toml && data=$work/archived &&
  start_server --config backup.toml && git -C w push --quiet "$url/tool.git" main && stop_server &&
  data=$work/installed && start_server && test_must_fail "$QUORATE" restore archive --data "$data" && stop_server &&
  "$QUORATE" restore archive --data "$data" && start_server &&
  same "$(remote_ref tool main)" "$(git -C w rev-parse main)" && stop_server'

test_expect_success 'so does one that has only waited to join' '
  free_port >"$work/e.peer" && url_of[e]=http://127.0.0.1:$(free_port) && launch e --join "$(peer_of e)" &&
  test_must_fail "$QUORATE" restore archive --data "$work/data-e" && end e &&
  data=$work/data-e && "$QUORATE" restore archive --data "$data" && start_server &&
  same "$(remote_ref tool main)" "$(git -C w rev-parse main)" && stop_server'

found_with=()
# The other nodes stand still meanwhile, so that it has time to found a cluster.
found_again() {
  end d KILL && rm -r "$work/data-d" && kill -STOP "${pid[a]}" "${pid[b]}" "${pid[c]}" && launch d "${found_with[@]}" && "$@" &&
    kill -CONT "${pid[a]}" "${pid[b]}" "${pid[c]}"
}
in_cluster() { same "$(id_of d)" "$cluster"; }

test_expect_success 'a wiped node without --join joins the cluster that calls it' '
  found_again true && eventually in_cluster'

test_expect_success 'so does one that has created its administrator from a file' '
  echo 0123456789abcdef0123456789abcdef >token && found_with=(--admin-token-file token --admin-user Ann) &&
  found_again eventually status_of d api/v1/users 401 && found_with=() && eventually in_cluster'

test_expect_success 'so does one whose list names only itself' '
  end d KILL && rm -r "$work/data-d" && launch d --join "$(peer_of d)" && eventually in_cluster'

test_expect_success 'if it has taken a push by then, it keeps that and stops serving' '
  found_again git -C w push --quiet "${url_of[d]}/stray.git" main && eventually status_of d readyz 503 &&
  test_must_fail git ls-remote "${url_of[d]}/stray.git" 2>said && grep "second cluster" said &&
  end d KILL && launch d && status_of d readyz 503 && end d && "$QUORATE" inspect "$work/data-d" | grep stray'

# The resolver turns 127.1 into 127.0.0.1, as it does with a name.
test_expect_success 'a node finds itself in the list under another name' '
  free_port >"$work/alias.peer" && url_of[alias]=http://127.0.0.1:$(free_port) && launch alias --join "127.1:$(<"$work/alias.peer")" &&
  eventually at alias cluster init && eventually status_of alias readyz 200 && test_must_fail grep "two nodes use" "$work/alias.log"'

test_done
