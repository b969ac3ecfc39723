#!/usr/bin/env bash
# Three of five nodes are lost for good, and the survivors have damaged replicas.
# shellcheck source=test/e2e/lib.sh
source "$(dirname "$0")/lib.sh"

at() { "$QUORATE" "${@:2}" --server "unix:$work/data-$1/admin.sock"; }
kill_member() { kill -KILL "${pid[$1]}" && { wait "${pid[$1]}" || true; } && unset "pid[$1]"; }
declare -A partition_of
pack_of() { find "$work/data-$1/partitions" -path "*/${partition_of[$2]}/objects/pack/pack-*.pack" -size +200k | grep .; }
# rot NODE NAME
rot() { local pack && pack=$(pack_of "$1" "$2") && damage "$pack"; }
clones() { rm -rf copy && git clone --quiet "${url_of[$1]}/$2.git" copy; }
# chosen NAME: the node that the file "plan" names for it.
chosen() { awk -v name="$1" '$1 ~ /^[0-9]+$/ && $NF == name { print $1 }' plan | grep .; }

# The groups begin on all five nodes, so the folder of each replica is named after its partition.
test_expect_success 'five replicas, of which three are lost' '
  for node in 1 2 3 4 5; do start_member $node || return 1; done && at 1 cluster replicas 5 && eventually has_voters 5 &&
  git init --quiet w && head -c 300000 /dev/urandom >w/large && git -C w add large && test_commit w small &&
  for name in one both unnoticed; do
    git -C w push --quiet "${url_of[1]}/$name.git" main && at 1 repo fsck $name &&
    partition_of[$name]=$(at 1 repo info $name | sed -n "s/^partition *//p") || return 1
  done &&
  for node in 3 4 5; do kill_member $node || return 1; done'

test_expect_success 'a check needs no majority, and names the intact replica' '
  rot 1 one && rot 1 both && rot 2 both && { test_must_fail at 1 repo fsck both >both 2>&1 & } && child=$! &&
  test_must_fail at 1 repo fsck one >said 2>&1 && wait_for_all $child && cat said both &&
  grep "No damage was found on node 2" said && grep "repo restore" both'

test_expect_success 'the plan of stopped survivors knows the damage' '
  kill_member 1 && kill_member 2 && for node in 1 2; do "$QUORATE" recover summary "$work/data-$node" >$node.summary || return 1; done &&
  "$QUORATE" recover plan 1.summary 2.summary >plan && cat plan && same "$(chosen one)" 2 &&
  grep "^one is damaged or fenced on node 1, and has no known damage on node 2" plan &&
  grep "^both is damaged or fenced on node 1, 2, and no survivor has an intact replica" plan && grep "quorate export .* --repository both" plan'

# The other survivor can link the intact pack of its former replica. A repair from there would overtake the second recovery.
printf '[unsafe]\nfault_points = "cluster.repair_replicas=fail"\n' >"$work/no_repair.toml"

test_expect_success 'the recovery continues from the intact replica, and health reports the other repository' '
  unlucky=$(chosen unnoticed) && rot $unlucky unnoticed &&
  for node in 1 2; do "$QUORATE" recover apply --yes "$work/data-$node" 1.summary 2.summary || return 1; done &&
  first=$(chosen "repositories)") && founder=$first &&
  start_member $first --config "$work/no_repair.toml" && start_member $((3 - first)) --config "$work/no_repair.toml" &&
  eventually clones 1 one && clones 2 one && git ls-remote --exit-code "${url_of[1]}/both.git" main &&
  test_must_fail at 1 cluster health >said 2>&1 && cat said && grep "fenced or damaged" said'

test_expect_success 'a second recovery returns to the replica that the first one has passed over' '
  test_must_fail at $unlucky repo fsck unnoticed && at 1 recover --yes >plan && cat plan && same "$(chosen unnoticed)" $((3 - unlucky)) &&
  eventually at 1 repo fsck unnoticed && at 1 repo fsck one'

test_done
