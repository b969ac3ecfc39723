#!/usr/bin/env bash
# A read replica beside three voters, of which one is in the zone that should lead.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"
# shellcheck source=test/e2e/lfs_lib.sh
source "$(dirname "$0")/lfs_lib.sh"
resume_tasks balance choose_repack find_prunable  # The balancer must respect the zone that should lead.

printf '[cluster]\nleader_zones = ["zone-3"]\nhold = ["team/"]\n' >"$work/all.toml"
start() { start_member "$1" --config "$work/all.toml" --zone "zone-$1" "${@:2}"; }
lose() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } 2>/dev/null; }
on() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }
# shows NODE EXPRESSION: its status, with `nodes` by id and `groups` by name. The directory has the empty name.
shows() {
  on "$1" cluster status --json | python3 -c 'import json, sys
status = json.load(sys.stdin)
nodes = {node["id"]: node for node in status["nodes"]}
groups = {"".join(group["repositories"]): group for group in status["partitions"]}
sys.exit(not eval(sys.argv[1]))' "$2"
}
learners_of() { shows 1 "groups['$1']['learners'] == $2 and sorted(groups['$1']['voters']) == [1, 2, 3]"; }
has_secret() { grep --recursive --quiet --devices=skip --no-messages a-pushed-password "$work/data-4"; }
forwarded() { url=${url_of[4]} metric quorate_http_forwarded_total 2>/dev/null; }
clones_locally() {
  local before
  before=$(forwarded)
  lfs_clones "${url_of[4]}/$1.git" w && same "$(forwarded)" "$before"
}
refused() { test_must_fail "${@:2}" 2>said && grep -e "$1" said; }

test_expect_success 'a read replica founds no cluster, and its prefixes are checked' '
  refused "add --join" "$QUORATE" serve --data none --http 127.0.0.1:0 --peer 127.0.0.1:0 --read-replica &&
  echo "cluster.hold = [\"/team\"]" >bad.toml &&
  refused "neither a prefix" "$QUORATE" serve --data none --http 127.0.0.1:0 --config bad.toml'

test_expect_success 'the chosen zone leads' '
  start 1 && start 2 && start 3 && start 4 --read-replica && eventually learners_of "" "[4]" && on 1 repo create other/tool &&
  eventually shows 3 "all(group[\"leader\"] == 3 for group in groups.values())" &&
  shows 4 "nodes[4][\"read_replica\"] and nodes[4][\"hold\"] == [\"team/\"]"'

test_expect_success 'it takes pushes, and holds only its prefixes' '
  lfs_commit w tool.bin 200000 && lfs_push w "${url_of[4]}/team/tool.git" && eventually clones_locally team/tool &&
  eventually learners_of team/tool "[4]" && learners_of other/tool "[]" &&
  lfs_push w "${url_of[4]}/other/tool.git" && lfs_clones "${url_of[4]}/other/tool.git" w && test -n "$(forwarded)" &&
  lfs_commit w more.bin 200000 && lfs_push w "${url_of[4]}/team/tool.git" && lfs_clones "${url_of[1]}/team/tool.git" w'

test_expect_success 'its export fails, because it lacks a repository' '
  kill "${pid[4]}" && wait "${pid[4]}" && cp -a "$work/data-4" stopped-4 && start 4 --read-replica && eventually clones_locally team/tool &&
  refused "this node and the folder lack 1 of 2" "$QUORATE" export stopped-4 --to rescue'

test_expect_success 'it passes on what needs a vote, and follows renames' '
  on 4 repo gc team/tool >said 2>&1 && test_must_fail grep "read replica" said &&
  on 4 repo fork team/tool ann/fork && on 4 repo rename ann/fork team/fork && eventually clones_locally team/fork &&
  on 1 repo rename team/fork bob/fork && eventually learners_of bob/fork "[]" &&
  refused "is a read replica" on 1 cluster drain 4 && refused "no voting replica" on 1 cluster transfer-leader 1 4'

test_expect_success 'a purge names it while it is away' '
  git clone --quiet "${url_of[1]}/team/tool.git" leak && test_commit leak secret a-pushed-password &&
  git -C leak -c pack.compression=0 push --quiet origin HEAD:refs/heads/leak && eventually has_secret &&
  secret=$(git -C leak rev-parse HEAD:secret) && on 4 repo create team/gone &&
  lfs_push w "${url_of[1]}/team/gone.git" && eventually clones_locally team/gone &&
  lose 4 && git -C leak push --quiet origin :leak && on 1 repo delete team/gone &&
  refused "may still have the bytes: 4" on 3 repo purge team/tool "$secret"'

test_expect_success 'it returns as a read replica without the option, and obeys what it has missed' '
  start 4 && shows 4 "nodes[4][\"read_replica\"]" &&
  test_must_fail git ls-remote "${url_of[4]}/team/gone.git" &&
  eventually grep "missed purge erased" "$work/4.log" && test_must_fail has_secret &&
  eventually clones_locally team/tool'

test_expect_success 'the option takes no vote from a member' '
  lose 2 && test_must_fail start 2 --read-replica && grep "has not joined as a read replica" "$work/2.log"'

test_expect_success 'a recovery takes its newer data, and gives the votes to the full node' '
  lfs_commit w late.bin 1000 && lfs_push w "${url_of[1]}/team/tool.git" && on 1 repo delete bob/fork &&
  eventually clones_locally team/tool && eventually refused "" on 4 repo info bob/fork &&
  lose 1 && lose 3 && start 2 && eventually shows 4 "nodes[2][\"alive\"]" && on 4 recover --yes &&
  eventually shows 4 "all(groups[name][\"voters\"] == [2] and groups[name][\"learners\"] == [4] for name in (\"\", \"team/tool\"))"'

test_expect_success 'the export succeeds once a voter has added the other repository' '
  "$QUORATE" export "$work/data-1" --to rescue && "$QUORATE" export stopped-4 --to rescue'

test_expect_success 'as the only survivor it becomes a full node' '
  lose 2 && on 4 recover --yes >said && grep "become full nodes" said &&
  lose 4 && start 4 --read-replica && shows 4 "not nodes[4][\"read_replica\"]" &&
  lfs_clones "${url_of[4]}/team/tool.git" w && lfs_push w "${url_of[4]}/new/tool.git"'

test_done
