#!/usr/bin/env bash
# A cluster goes from three replicas to five and back, as docs/operating/five_replicas.md describes.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

zones=(- a b c a b)
run() { start_member "$1" --zone "${zones[$1]}" "${@:2}"; }
at() { "$QUORATE" "${@:2}" --server "${url_of[$1]}"; }
kill_member() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } && unset "pid[$1]"; }
says() { at 3 cluster replicas | grep "$1"; }
# app_has EXPRESSION: about the partition `p` of the first repository.
app_has() { at 3 cluster status --json | python3 -c "import json, sys; p = json.load(sys.stdin)['partitions'][1]; assert $1, p"; }
lead_at() { at 3 cluster transfer-leader 2 "$1" && app_has "p['leader'] == $1"; }

test_expect_success 'four nodes cannot keep five replicas' '
  mkdir faults && printf "[unsafe]\nfault_points = \"cluster.deliver=files:%s\"\n" "$PWD/faults" >faults.toml &&
  run 1 && at 1 cluster replicas | grep "only 1 node that can vote: add 2 more" &&
  run 2 --config faults.toml && run 3 && git init --quiet app && test_commit app one &&
  git -C app push --quiet "${url_of[1]}/app.git" main && eventually has_voters 3 && run 4 &&
  test_must_fail at 1 cluster replicas 5 2>said && grep "need 5 nodes that can vote" said &&
  test_must_fail at 1 repo create new --replicas 5 2>said && grep "keeps 3" said && says "^Replicas wanted: 3.$"'

# Node 2 gets no entries of the catalog. Its leaders plan twice a second.
test_expect_success 'a leader that has missed the new number keeps all five replicas' '
  run 5 && at 1 cluster health --wait 60 && at 2 cluster health --wait 60 && eventually lead_at 1 &&
  touch faults/cluster.deliver:1:3 && at 1 cluster replicas 5 && eventually has_voters 5 &&
  eventually lead_at 2 && sleep 2 && has_voters 5 && rm faults/*'

test_expect_success 'new repositories and forks have five voters' '
  at 4 repo create new --replicas 5 && at 5 repo fork app copy && has_voters 5 &&
  at 3 cluster health --wait 60 | grep "any 2 nodes, or of any one zone" && says "^Replicas wanted: 5.$" &&
  curl --silent "${url_of[3]}/metrics" | grep "^quorate_replicas_wanted 5"'

test_expect_success 'a second node may stop, and a third may not' '
  kill_member 1 && at 3 cluster health --stop 4 --wait 60 && eventually says "any one node, but not of zone b" &&
  kill_member 4 && test_must_fail at 3 cluster health --stop 5 && test_commit app two &&
  git -C app push --quiet "${url_of[5]}/app.git" main'

test_expect_success 'the way back to three waits for the nodes that are down, and keeps all zones' '
  at 3 cluster replicas 3 && says "So far 0 of 3 repositories" && run 1 && run 4 &&
  eventually says "^Replicas wanted: 3.$" && at 3 cluster health --wait 60 | grep "any one node, or of any one zone" &&
  same "$(remote_ref app refs/heads/main)" "$(git -C app rev-parse HEAD)"'

test_done
