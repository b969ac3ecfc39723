#!/usr/bin/env bash
# Many writers share one branch through four nodes, of which one has no replica. No write is refused for a race, lost or applied twice.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

name=team/tool round='' starter=1
quorate() { "$QUORATE" "$@" --server "${url_of[$starter]}"; }
# group EXPRESSION: of the repository's partition `p`.
group() { quorate cluster status --json | python3 -c 'import json, sys
p = next(p for p in json.load(sys.stdin)["partitions"] if "team/tool" in p["repositories"])
print(eval(sys.argv[1]))' "$1"; }
has_leader() { test "$(group 'p["leader"]')" -gt 0; }
voters() { group '" ".join(map(str, p["voters"]))'; }

# begin ROUND [faults]: with "faults" the writers repeat requests without a clear answer.
begin() {
  round=$work/$1 && mkdir "$round" && touch "$round/answers" ${2:+"$round/$2"} &&
    { python3 "$source_dir/test/e2e/shared_branch.py" write "$round" "$name" "${url_of[@]}" & } && pid[writers]=$!
}
# go_on COUNT: waits for so many more answers.
go_on() {
  local goal=$(($(wc -l <"$round/answers") + $1)) end=$((SECONDS + 120))
  while (($(wc -l <"$round/answers") < goal)); do
    kill -0 "${pid[writers]}" && ((SECONDS < end)) && sleep 0.05 || return
  done
}
finish() {
  touch "$round/stop" && wait "${pid[writers]}" && unset 'pid[writers]' && git clone --quiet --bare "${url_of[$starter]}/$name.git" "$round/clone" &&
    git -C "$round/clone" fsck && python3 "$source_dir/test/e2e/shared_branch.py" check "$round" "$round/clone" && quorate repo fsck "$name"
}
pipelined() { curl --silent "${url_of[$(group 'p["leader"]')]}/metrics" | grep '^quorate_branch_write_attempts_total{how="pipelined"} [1-9]'; }

test_expect_success 'a repository has replicas on three of four nodes' '
  for node in 1 2 3 4; do free_port >"$work/$node.http" && start_member $node || return 1; done &&
  git init --quiet w && test_commit w first && git -C w push --quiet "${url_of[1]}/$name.git" main &&
  quorate repo config set "$name" pushRule.forbiddenFile "[.]pem$" && same "$(voters | wc -w)" 3'

test_expect_success 'writers take turns at the leader' '
  begin calm && go_on 150 && finish && pipelined'

# A push succeeds only between two commits. So the writers pause, with their requests under way.
push_between() {
  local status=1
  kill -STOP "${pid[writers]}"
  for _ in $(seq 50); do
    git -C w pull --quiet --rebase "${url_of[1]}/$name.git" main && git -C w push --quiet "${url_of[1]}/$name.git" main && status=0 && break
  done
  kill -CONT "${pid[writers]}"
  return "$status"
}
test_expect_success 'pushes land between their commits' '
  begin pushes && for i in 1 2 3; do test_commit w "pushed$i" && go_on 20 && push_between || return 1; done && go_on 20 && finish &&
  same "$(git -C "$round/clone" ls-tree --name-only main | grep -c pushed)" 3'

test_expect_success 'the leader changes under them' '
  begin moves && for node in $(voters) $(voters); do
    go_on 25 && eventually quorate cluster transfer-leader "$(group "p[\"id\"]")" "$node" || return 1
  done && go_on 25 && finish'

# end_leader SIGNAL
end_leader() {
  local leader
  eventually has_leader && leader=$(group 'p["leader"]') && kill "-$1" "${pid[$leader]}" && { wait "${pid[$leader]}" || true; } && go_on 60 &&
    start_member "$leader"
}
test_expect_success 'the leader is killed or stopped under them' '
  begin kills faults && go_on 40 && end_leader KILL && go_on 40 && end_leader KILL && go_on 40 && end_leader TERM && finish'

test_done
